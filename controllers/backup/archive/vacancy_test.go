package archive

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyANewClusterThatHasNotChosenIsAskedToCheckItsStore(t *testing.T) {
	choose := func(enabled bool) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Spec.Bootstrap = &api.BootstrapConfiguration{RecoverIfExists: &api.RecoverIfExists{Enabled: enabled}}
		}
	}
	recovers := func(c *api.Cluster) {
		c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "other"}}
	}
	for name, tc := range map[string]struct {
		change func(*api.Cluster)
		source file
		asked  bool
	}{
		"initdb":                  {change: func(*api.Cluster) {}, asked: true},
		"a recovery":              {change: recovers, asked: true},
		"a recovery of its name":  {change: recovers, source: file{continues: true}, asked: true},
		"an unresolved recovery":  {change: recovers, source: file{err: waiting("for the Backup")}},
		"recoverIfExists enabled": {change: choose(true)},
		"starting anew":           {change: choose(false)},
		"established":             {change: func(c *api.Cluster) { establish(&c.Status) }},
	} {
		c := archivingCluster()
		tc.change(c)
		p := &pass{facts: &facts{cluster: c}}
		request, asked := p.vacancyFile(file{store: &protocol.Store{}}, tc.source).content.(protocol.Vacancy)
		if asked != tc.asked || request.Continues != tc.source.continues {
			t.Errorf("%s: asked %t with %+v, want %t", name, asked, request, tc.asked)
		}
	}
}
