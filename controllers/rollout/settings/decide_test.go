package settings

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

func cluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}
	c.Spec.Instances, c.Spec.Storage.Size = 3, resource.MustParse("1Gi")
	c.Status = api.ClusterStatus{CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1, InstanceNames: []string{"c-1", "c-2", "c-3"}}
	return c
}

func TestTheStatusSaysThatOutdatedManagersLoadNoTimeZones(t *testing.T) {
	c, g := cluster(), NewWithT(t)
	c.Status.EstablishedAt = new(metav1.Now())
	message := func() string { return decide(c, []server{{name: "c-1"}})[0].Message }
	g.Expect(message()).To(ContainSubstring("set spec.mysql.loadTimeZones: true"))
	c.Status.ManagerProtocol = api.ProtocolSafeDefaults
	g.Expect(message()).NotTo(ContainSubstring("time zones"))
}

func TestEachProblemIsReportedWithItsInstancesAndRemedy(t *testing.T) {
	socket := []string{"auth_socket"}
	deviate := func(d protocol.Deviation) func(*api.Cluster, []server) {
		return func(_ *api.Cluster, s []server) { s[1].Deviations = []protocol.Deviation{d} }
	}
	for name, tc := range map[string]struct {
		change       func(*api.Cluster, []server)
		reason, says string
	}{
		"nothing": {change: func(*api.Cluster, []server) {}},
		"a declared plugin that is loaded": {change: func(c *api.Cluster, s []server) {
			c.Spec.MySQL.Plugins, s[0].Plugins, s[1].Plugins, s[2].Plugins = []string{"auth_socket.so"}, socket, socket, socket
		}},
		"a component that Percona Server installs by itself": {change: func(_ *api.Cluster, s []server) {
			s[0].Components = []string{"component_percona_telemetry"}
		}},
		"INSTALL PLUGIN on the primary": {
			func(_ *api.Cluster, s []server) { s[0].Plugins = socket },
			api.ReasonExtensionsDiffer, `^c-2, c-3: plugin auth_socket is loaded on the primary but not here.*spec.mysql.plugins and run kubectl cnmsql restart c$`,
		},
		"a component of a former primary": {
			func(_ *api.Cluster, s []server) { s[2].Components = []string{"component_x"} },
			api.ReasonExtensionsDiffer, `^c-3: component component_x is loaded here but not on the primary.*spec.mysql.components`,
		},
		"a declared plugin before the restart": {
			func(c *api.Cluster, s []server) {
				c.Spec.MySQL.Plugins, s[0].outdated, s[1].Plugins, s[2].Plugins = socket, true, socket, socket
			},
			api.ReasonExtensionNotLoaded, `^c-1: plugin auth_socket is declared but not loaded yet; run kubectl cnmsql restart c$`,
		},
		"a plugin that the image lacks": {
			func(c *api.Cluster, _ []server) { c.Spec.MySQL.Plugins = socket },
			api.ReasonExtensionNotLoaded, `^c-1, c-2, c-3: .*the image has auth_socket.so`,
		},
		"time zones that are not loaded": {
			deviate(protocol.Deviation{Variable: "time_zone", Kind: protocol.DeviationTimeZonesMissing}),
			api.ReasonSettingNotInEffect, `^c-2: the time zone tables are not loaded`,
		},
		"a slow log that is off": {
			deviate(protocol.Deviation{Variable: "slow_query_log", Kind: protocol.DeviationAdjusted, Expected: "ON", Actual: "OFF"}),
			api.ReasonSettingNotInEffect, `^c-2: slow_query_log is OFF, not ON .*slow_query_log_file.*/var/lib/mysql/slow.log`,
		},
		"an unknown loose option": {
			deviate(protocol.Deviation{Variable: "x", Kind: protocol.DeviationIgnored}), api.ReasonSettingNotInEffect, `^c-2: x is ignored`,
		},
		"SET GLOBAL": {
			deviate(protocol.Deviation{Variable: "max_connections", Kind: protocol.DeviationChanged, Expected: "151", Actual: "500"}),
			api.ReasonSettingNotPersistent, `^c-2: max_connections was changed from 151 to 500 .*spec.mysql.parameters`,
		},
		"SET PERSIST_ONLY": {
			deviate(protocol.Deviation{Variable: "back_log", Kind: protocol.DeviationPersisted}), api.ReasonSettingNotPersistent, `^c-2: back_log .*RESET PERSIST`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, c, servers := NewWithT(t), cluster(), []server{{name: "c-1"}, {name: "c-2"}, {name: "c-3"}}
			tc.change(c, servers)
			healthy := HaveField("Status", metav1.ConditionTrue)
			other := healthy
			if tc.reason != "" {
				other = And(HaveField("Status", metav1.ConditionFalse), HaveField("Reason", tc.reason), HaveField("Message", MatchRegexp(tc.says)))
			}
			g.Expect(decide(c, servers)).To(ConsistOf(healthy, other))
		})
	}
}

func TestMissingReportsChangeNoCondition(t *testing.T) {
	g, c := NewWithT(t), cluster()
	g.Expect(decide(c, nil)).To(BeEmpty(), "older instance managers report no settings")
	g.Expect(decide(c, []server{{name: "c-2"}})).To(BeEmpty())
	c.Status.Conditions = decide(c, []server{{name: "c-1"}, {name: "c-2"}, {name: "c-3", Settings: protocol.Settings{Plugins: []string{"x"}}}})
	g.Expect(decide(c, []server{{name: "c-1"}, {name: "c-2"}})).To(Equal(c.Status.Conditions))
}

// reports has one plugin on the primary, and on the replicas once they are restarted.
type reports struct{ restarted atomic.Bool }

func (r *reports) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	s := &protocol.Settings{}
	if instance == "c-1" || r.restarted.Load() {
		s.Plugins = []string{"auth_socket"}
	}
	return protocol.Report{Settings: s}, 0, true
}

func TestADifferenceReachesTheStatusAndClears(t *testing.T) {
	tier.Slow(t)
	s, g, c := apitest.Start(t), NewWithT(t), cluster()
	g.SetDefaultEventuallyTimeout(time.Minute)
	c.Namespace = s.Namespace(t)
	s.Create(t, c)
	c.Status = cluster().Status
	g.Expect(s.Client.Status().Update(t.Context(), c)).To(Succeed())
	instances, queues := &reports{}, make(chan workqueue.TypedRateLimitingInterface[ctrl.Request], 1)
	changes := source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
		queues <- q
		return nil
	})
	s.Run(t, func(mgr ctrl.Manager) error {
		return SetupWithManager(mgr, Options{Instances: instances, Changes: changes})
	}, c.Namespace)
	key := client.ObjectKeyFromObject(c)
	condition := func(g Gomega) *metav1.Condition {
		g.Expect(s.Client.Get(t.Context(), key, c)).To(Succeed())
		found := meta.FindStatusCondition(c.Status.Conditions, api.ConditionExtensionsReady)
		g.Expect(found).NotTo(BeNil())
		return found
	}
	g.Eventually(condition).Should(HaveField("Reason", api.ReasonExtensionsDiffer))
	g.Eventually(func(g Gomega) []eventsv1.Event {
		var list eventsv1.EventList
		g.Expect(s.Client.List(t.Context(), &list, client.InNamespace(c.Namespace))).To(Succeed())
		return list.Items
	}).Should(ContainElement(HaveField("Reason", api.ReasonExtensionsDiffer)))

	instances.restarted.Store(true)
	(<-queues).Add(ctrl.Request{NamespacedName: key})
	g.Eventually(condition).Should(HaveField("Status", metav1.ConditionTrue))
}
