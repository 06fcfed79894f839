package sweeps

import (
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestADeletedNamespaceIsGoneWithinTwoMinutes(t *testing.T) {
	extended(featureCluster).Parallel(t)
	for _, s := range []sweep{
		{name: "async", flavor: api.FlavorMariaDB, instances: 3},
		{name: "group", flavor: api.FlavorMySQL, instances: 3, group: true},
	} {
		t.Run(s.name, func(t *testing.T) {
			r := s.create(t, environment(t), "deleted-"+s.name, func(spec *api.ClusterSpec) { spec.SmartShutdownTimeout = nil })
			r.settles(t)
			_, w := startWriter(t, r.e, r.cluster, "ledger")
			writeMore(t, w)
			begun := time.Now()
			r.types(t, "for n in 1 2 3; do kubectl logs demo-$n -c mysql --follow --tail=0 > $n.log & done",
				"kubectl delete namespace "+r.cluster.Namespace+" --timeout=2m", "wait")
			t.Logf("gone after %.0f s", time.Since(begun).Seconds())
			for n := 1; n <= 3; n++ {
				must(t, r.run(t, fmt.Sprintf("cat %d.log", n)))
				NewWithT(t).Expect(r.output).To(ContainSubstring("Shutdown complete"), "the server log of demo-%d", n)
			}
		})
	}
}
