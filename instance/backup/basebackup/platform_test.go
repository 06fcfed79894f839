package basebackup

import (
	"errors"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
)

func TestACloneAcrossArchitecturesFailsAtOnceWithTheRemedy(t *testing.T) {
	err := (&taker{}).giveUp(errors.New("Clone Donor platform: x86_64 is different from Recipient platform: aarch64"), errno.ClonePlatform, 1)
	if protocol.CauseOf(err) != protocol.CauseIncompatibleServer || !strings.Contains(err.Error(), "kubernetes.io/arch in jobTemplate.nodeSelector") {
		t.Errorf("got %v", err)
	}
}
