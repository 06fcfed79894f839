package view

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestPrimaryThatTookTheRoleBackIsNotShownAsASwitchover(t *testing.T) {
	c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 2, PrimaryResumedAt: new(metav1.NowMicro())}}
	if why := primary(c).Why; !strings.Contains(why, "took the role back") {
		t.Errorf("the primary is shown as %q, want that it took the role back", why)
	}
}
