package proxies

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

func TestOnlyAWritablePrimaryServes(t *testing.T) {
	elected := func(o *observation) {
		o.group, o.report.Lease.Held, o.cluster.Status.CurrentPrimary = true, false, "c-2"
		o.report.MySQL.Group = &protocol.Group{
			State: api.MemberOnline, View: "a:4", Members: []protocol.GroupMember{{Instance: "c-1", State: api.MemberOnline, Primary: true}},
		}
	}
	noAcker := func(o *observation) {
		o.report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
	}
	busy := func(o *observation) { o.last = o.state(); o.report.MySQL = nil }
	for want, cases := range map[rolestream.Phase]map[string]func(*observation){
		rolestream.Serving: {
			"healthy": func(*observation) {}, "busy": busy, "elected ahead of the status": elected,
			"its acker is down": func(o *observation) { noAcker(o); o.cluster.Status.SemiSync = &api.SemiSyncStatus{Effective: 1} },
			"busy in a group":   func(o *observation) { elected(o); busy(o) },
		},
		rolestream.Draining: {"draining": func(o *observation) { o.hold = rolestream.Drain }},
		rolestream.Standby: {
			"no replica yet":   noAcker,
			"being demoted":    func(o *observation) { o.hold = rolestream.Withdraw },
			"read-only":        func(o *observation) { o.report.MySQL.ReadOnly = true },
			"refusing clients": func(o *observation) { o.report.MySQL.Offline = true },
			"self-fencing":     func(o *observation) { busy(o); o.report.Lease.Held = false },
			"restarting":       func(o *observation) { busy(o); o.report.Server.State = protocol.ServerStarting },
			"never read":       func(o *observation) { o.report.MySQL = nil },
			"replaced":         func(o *observation) { o.cluster.Status.CurrentPrimary = "c-2" },
			"outside a group":  func(o *observation) { o.group = true },
		},
	} {
		for name, change := range cases {
			o := observation{cluster: &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1"}}, report: protocol.Report{
				Instance: "c-1", MySQL: &protocol.MySQL{}, Lease: protocol.Lease{Held: true}, Server: protocol.Server{State: protocol.ServerRunning},
			}}
			if change(&o); o.state().Phase != want {
				t.Errorf("%s: got %s, want %s", name, o.state().Phase, want)
			}
		}
	}
}

func TestAUsersContainerKeepsThePort(t *testing.T) {
	for port, want := range map[corev1.ContainerPort]bool{
		{ContainerPort: 13366}: true, {ContainerPort: 80}: false, {ContainerPort: 13366, Protocol: corev1.ProtocolUDP}: false,
	} {
		c := &api.Cluster{Spec: api.ClusterSpec{Sidecars: []corev1.Container{{Ports: []corev1.ContainerPort{port}}}}}
		if portDeclared(c) != want {
			t.Errorf("%v: want %t", port, want)
		}
	}
}

func TestTheStateListsWherePeersConnectFrom(t *testing.T) {
	s := &Subsystem{addresses: map[string]netip.Addr{}}
	s.ClusterName, s.Namespace = "c", "ns"
	for _, host := range []string{"c-1.elsewhere.svc", "c-2.ns.svc"} {
		peer := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{DNSNames: []string{"c-rw.ns.svc", host}}}}
		s.NotePeers(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), &http.Request{RemoteAddr: "192.0.2.9:1", TLS: peer})
	}
	o := observation{cluster: &api.Cluster{Status: api.ClusterStatus{InstanceNames: []string{"c-1", "c-2"}}}, addresses: s.peerAddresses()}
	want := []rolestream.Instance{{Name: "c-1"}, {Name: "c-2", Address: netip.MustParseAddr("192.0.2.9")}}
	if got := o.state().Instances; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
