package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

func TestServicesRouteByRole(t *testing.T) {
	quick(featureCluster).require(t)
	e, key := shared(t)
	c := status(t, e, key)
	for service, want := range map[string][]string{
		c.ServiceName("rw"): {c.Status.CurrentPrimary}, c.ServiceName("ro"): replicasOf(c), c.ServiceName("r"): c.Status.InstanceNames,
		c.Status.InstanceNames[0]: {c.Status.InstanceNames[0]},
	} {
		NewWithT(t).Eventually(func() []string { return endpoints(t, e, named(key, service)) }, "10s", "100ms").Should(Equal(want), "Service %s", service)
	}
}

func servicesAreAddedDisabledAndReverted(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	c := status(t, e, key)
	managed := func(content string) { patch(`{"spec":{"managed":`+content+`}}`)(t, e, key) }
	exists := func(name string) func() bool {
		return func() bool {
			return e.Client.Get(t.Context(), named(key, c.ServiceName(name)), &corev1.Service{}) == nil
		}
	}
	db, err := e.Database(t.Context(), key)
	must(t, err)
	logIn := func(as *framework.Database, instance string) error {
		server, err := as.Open(instance)
		must(t, err)
		defer func() { must(t, server.Close()) }()
		return server.PingContext(t.Context())
	}
	// The TLS requirement reaches one instance at a time, and each must stay healthy for minReadySeconds.
	const rolledOut = "3m"
	clearTextIsAccepted := func() {
		for _, instance := range c.Status.InstanceNames {
			g.Eventually(logIn, rolledOut, "200ms").WithArguments(db.WithoutTLS(), instance).Should(Succeed(), "clear text to %s", instance)
		}
	}
	clearTextIsAccepted()
	managed(`{"services":{"disabledDefaultServices":["r"],"additional":[{"name":"reporting","selectorType":"ro","serviceTemplate":{"spec":{"type":"NodePort"}}}]}}`)
	defer managed("null")
	g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName("reporting"))) }, "20s", "200ms").Should(Equal(replicasOf(c)))
	g.Eventually(exists("r"), "20s", "200ms").Should(BeFalse(), "the disabled Service")
	g.Eventually(func() (corev1.ServiceType, error) {
		s := &corev1.Service{}
		err := e.Client.Get(t.Context(), named(key, c.ServiceName("reporting")), s)
		return s.Spec.Type, err
	}, rolledOut, "50ms").Should(Equal(corev1.ServiceTypeNodePort))
	for _, instance := range c.Status.InstanceNames {
		// MariaDB before 11.4 reports error 1045.
		g.Expect(sqlconn.Errno(logIn(db.WithoutTLS(), instance))).To(BeElementOf(errno.InsecureTransport, errno.AccessDenied), "clear text to %s", instance)
		g.Expect(logIn(db, instance)).To(Succeed(), "TLS to %s", instance)
	}
	for _, instance := range c.Status.InstanceNames {
		// A client that verifies the host name: the certificate has the new name, and the server uses it.
		g.Eventually(func() (string, error) {
			return e.Kubectl(t.Context(), "cnmsql", "mysql", key.Name, instance, "-n", key.Namespace, "--account", "app", "--", "--protocol=TCP", "--host="+c.ServiceName("reporting"),
				tested.VerifyIdentity, "--ssl-ca=/etc/cnmsql/server-tls/ca.crt", "--skip-column-names", "--execute", "SELECT CURRENT_USER() <> ''")
		}, "2m", "1s").Should(ContainSubstring("1"), "from %s", instance)
	}
	managed("null")
	g.Eventually(exists("reporting"), "20s", "200ms").Should(BeFalse(), "the Service that was removed from the spec")
	g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName("r"))) }, "20s", "200ms").Should(HaveLen(3))
	clearTextIsAccepted()
}

func aWriteThroughRWIsReadThroughRO(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	whileWriting(t, e, key, func() {
		db, err := e.Database(t.Context(), key)
		must(t, err)
		ro, err := db.Open(key.Name + "-ro")
		must(t, err)
		defer func() { must(t, ro.Close()) }()
		NewWithT(t).Eventually(func() (n int, err error) {
			err = ro.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM "+tableName(t)).Scan(&n)
			return n, err
		}, "20s", "100ms").Should(BeNumerically(">", 0))
		_, err = ro.ExecContext(t.Context(), "INSERT INTO "+tableName(t)+" (id) VALUES (0)")
		NewWithT(t).Expect(err).To(MatchError(ContainSubstring("read-only")))
	})
}
