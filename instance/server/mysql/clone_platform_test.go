package mysql

import (
	"errors"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestOnlyACloneAcrossArchitecturesGetsThatRemedy(t *testing.T) {
	for errno, want := range map[uint16]bool{3864: false, 3866: true, 3868: false} {
		refused := &driver.MySQLError{Number: errno}
		err := withPlatformRemedy(flavor.Default(), refused)
		if !errors.Is(err, refused) || strings.Contains(err.Error(), "kubernetes.io/arch in spec.affinity.nodeSelector") != want {
			t.Errorf("%d: %v", errno, err)
		}
	}
}
