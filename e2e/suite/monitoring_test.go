package suite

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol/pki"
)

const monitoringQueries = `
rows:
  query: SELECT 'all' AS part, COUNT(*) AS total FROM monitored
  database: app
  metrics: [{part: {usage: LABEL}}, {total: {usage: GAUGE}}]
primary:
  query: SELECT 1 AS v
  primary: true
  metrics: [{v: {usage: GAUGE}}]
`

const monitoringBadQueries = `
slow: {query: SELECT SLEEP(60) AS v, metrics: [{v: {usage: GAUGE}}]}
hashes: {query: SELECT COUNT(*) AS v FROM mysql.user, metrics: [{v: {usage: GAUGE}}]}
writes: {query: DELETE FROM monitored, database: app, metrics: [{v: {usage: GAUGE}}]}
`

// monitoringShipper follows the slow log and ignores SIGTERM. It crashes when the file /logs/crash appears.
const monitoringShipper = `trap '' TERM; echo shipper started; busybox tail -F /logs/slow.log &
until rm /logs/crash 2>/dev/null; do sleep 1; done; exit 1`

type monitoringCase struct {
	e       *framework.Environment
	key     client.ObjectKey
	queries *corev1.ConfigMap
}

func TestMonitoringAndSidecars(t *testing.T) {
	extended(featureOperations).parallel(t)
	e, c := environment(t), newCluster("monitored", 2)
	c.Spec.MinReadySeconds = new(int32(0))
	c.Spec.MySQL.Parameters["slow_query_log"], c.Spec.MySQL.Parameters["slow_query_log_file"] = "ON", "/var/log/shipped/slow.log"
	c.Spec.MySQL.Parameters["long_query_time"] = "1"
	c.Spec.Volumes = []corev1.Volume{{Name: "logs", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}}
	c.Spec.VolumeMounts = []corev1.VolumeMount{{Name: "logs", MountPath: "/var/log/shipped"}}
	c.Spec.Sidecars = []corev1.Container{{
		Name: "shipper", Image: "lab.local/busybox:1", Command: []string{"sh", "-c", monitoringShipper},
		VolumeMounts: []corev1.VolumeMount{{Name: "logs", MountPath: "/logs"}, {Name: "data", MountPath: "/data", ReadOnly: true}},
	}}
	m := monitoringCase{e: e, key: create(t, e, c), queries: &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, GenerateName: "queries-"}, Data: map[string]string{"k": monitoringQueries},
	}}
	explainFailure(t, e, m.key)
	must(t, e.Client.Create(t.Context(), m.queries))
	t.Cleanup(func() { _ = e.Client.Delete(context.Background(), m.queries) })
	ready(t, e, m.key)

	before := m.containers(t)
	t.Run("custom queries", m.customQueries)
	t.Run("bad queries", m.badQueries)
	t.Run("a sidecar reads the log, and crashes", m.sidecarCrashes)
	t.Run("switchover", m.switchover)
	t.Run("TLS", m.tls)
	NewWithT(t).Expect(m.containers(t)).To(Equal(before), "no container was restarted")
	t.Run("a sidecar that ignores SIGTERM", m.restartByAlias)
	t.Run("a sidecar without an image", m.missingImage)
}

func TestMissingSidecarImageIsReportedAndCorrectable(t *testing.T) {
	extended(featureOperations).parallel(t)
	e, g, c := environment(t), NewWithT(t), newCluster("sidecar", 2)
	c.Spec.MinReadySeconds, c.Spec.MaxStopDelay, c.Spec.EnableSwitchoverOnDrain = new(int32(0)), 60, new(false)
	c.Spec.Sidecars = []corev1.Container{{Name: "agent", Image: "lab.local/missing:1", ImagePullPolicy: corev1.PullNever, Command: []string{"sleep", "1d"}}}
	m := monitoringCase{e: e, key: create(t, e, c)}
	explainFailure(t, e, m.key)
	g.Eventually(m.condition(t, api.ConditionReady), readyWithin, "1s").Should(
		And(HaveField("Reason", api.ReasonSidecarNotReady), HaveField("Message", ContainSubstring("sidecar agent cannot pull the image"))))
	patch(`{"spec":{"sidecars":[{"name":"agent","image":"lab.local/busybox:1","args":["-c","trap '' TERM; sleep 1d"]}]}}`)(t, e, m.key)
	ready(t, e, m.key)

	// This sidecar has no command, so it is not supervised and keeps a deleted Pod for maxStopDelay.
	old := pod(t, e, m.key, status(t, e, m.key).Status.CurrentPrimary)
	whileWriting(t, e, m.key, func() {
		must(t, e.Client.Delete(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: old.Namespace, Name: old.Name}}))
		g.Expect(e.AwaitPrimary(t.Context(), m.key, old.Name, readyWithin)).Error().NotTo(HaveOccurred())
		g.Expect(pod(t, e, m.key, old.Name).UID).To(Equal(old.UID), "the failover did not wait for the Pod to go")
	})
}

func (m monitoringCase) containers(t *testing.T) map[string]string {
	t.Helper()
	ids := map[string]string{}
	for _, name := range status(t, m.e, m.key).Status.InstanceNames {
		for _, s := range pod(t, m.e, m.key, name).Status.ContainerStatuses {
			ids[name+"/"+s.Name] = s.ContainerID
		}
	}
	return ids
}

func (m monitoringCase) condition(t *testing.T, kind string) func() metav1.Condition {
	t.Helper()
	return func() metav1.Condition {
		if c := meta.FindStatusCondition(status(t, m.e, m.key).Status.Conditions, kind); c != nil {
			return *c
		}
		return metav1.Condition{}
	}
}

func (m monitoringCase) metrics(t *testing.T, instance string) func() string {
	t.Helper()
	return func() string { return ask(t, m.e, m.key, instance, api.PortMetrics, "/metrics") }
}

func (m monitoringCase) kubectl(t *testing.T, args ...string) (string, error) {
	t.Helper()
	return m.e.Kubectl(t.Context(), append([]string{"-n", m.key.Namespace}, args...)...)
}

func (m monitoringCase) setQueries(t *testing.T, text string) {
	t.Helper()
	m.queries.Data["k"] = text
	must(t, m.e.Client.Update(t.Context(), m.queries))
}

func (m monitoringCase) customQueries(t *testing.T) {
	g, primary, other := NewWithT(t), status(t, m.e, m.key).Status.CurrentPrimary, replica(t, m.e, m.key)
	must(t, m.e.SQL(t.Context(), named(m.key, primary), m.key.Name, "CREATE TABLE app.monitored (id INT PRIMARY KEY); INSERT INTO app.monitored VALUES (1), (2)"))
	patch(fmt.Sprintf(`{"spec":{"monitoring":{"metricsQueriesTTL":"2s","customQueriesConfigMap":[{"name":%q,"key":"k"}]}}}`, m.queries.Name))(t, m.e, m.key)
	rows := ContainSubstring(`cnmsql_custom_rows_total{part="all"} 2`)
	g.Eventually(m.metrics(t, primary), readyWithin, "1s").Should(And(rows, ContainSubstring("cnmsql_custom_primary_v 1")))
	g.Eventually(m.metrics(t, other), readyWithin, "1s").Should(And(rows, Not(ContainSubstring("cnmsql_custom_primary_v"))))
	g.Eventually(m.condition(t, api.ConditionMonitoringReady), readyWithin, "1s").Should(HaveField("Status", metav1.ConditionTrue))
}

func (m monitoringCase) badQueries(t *testing.T) {
	g := NewWithT(t)
	m.setQueries(t, monitoringQueries+monitoringBadQueries)
	g.Eventually(m.condition(t, api.ConditionMonitoringReady), readyWithin, "1s").Should(And(HaveField("Reason", api.ReasonQueryInvalid),
		HaveField("Message", And(ContainSubstring("query writes:"), ContainSubstring("takes longer than 5s"), ContainSubstring("error 1142")))))
	g.Eventually(m.metrics(t, replica(t, m.e, m.key)), readyWithin, "1s").Should(And(ContainSubstring("mysql_up 1"),
		ContainSubstring(`cnmsql_custom_rows_total{part="all"} 2`), ContainSubstring(`cnmsql_instance_custom_query_success{query="slow"} 0`)))
}

func (m monitoringCase) sidecarCrashes(t *testing.T) {
	g, primary := NewWithT(t), status(t, m.e, m.key).Status.CurrentPrimary
	logs := func() (string, error) { return m.kubectl(t, "logs", primary, "-c", "shipper") }
	must(t, m.e.SQL(t.Context(), named(m.key, primary), m.key.Name, "SELECT SLEEP(1.5) AS shipped"))
	g.Eventually(logs, readyWithin, "1s").Should(ContainSubstring("AS shipped"))
	g.Expect(m.kubectl(t, "exec", primary, "-c", "shipper", "--", "ls", "/data", "/var/run/secrets/kubernetes.io/serviceaccount")).To(
		And(ContainSubstring("cnmsql"), Not(ContainSubstring("token"))))
	g.Expect(m.kubectl(t, "exec", primary, "-c", "shipper", "--", "touch", "/logs/crash")).Error().NotTo(HaveOccurred())
	g.Eventually(logs, readyWithin, "1s").Should(MatchRegexp(`(?s)exited with status 1; restarting.*shipper started`))
	g.Expect(pod(t, m.e, m.key, primary).Status.ContainerStatuses).To(HaveEach(HaveField("RestartCount", BeZero())))
}

// The slow query is still configured, so one is running most of the time.
func (m monitoringCase) switchover(t *testing.T) {
	g, former, next := NewWithT(t), status(t, m.e, m.key).Status.CurrentPrimary, replica(t, m.e, m.key)
	gap := whileWritingWithoutDivergence(t, m.e, m.key, func() { plugin(t, m.e, m.key, "promote", m.key.Name, next, "--wait") })
	t.Logf("writes stopped for %s", gap.Round(time.Millisecond))
	m.setQueries(t, monitoringQueries)
	g.Eventually(m.metrics(t, next), readyWithin, "1s").Should(ContainSubstring("cnmsql_custom_primary_v 1"))
	g.Eventually(m.metrics(t, former), readyWithin, "1s").Should(And(ContainSubstring("cnmsql_custom_rows_total"), Not(ContainSubstring("cnmsql_custom_primary_v"))))
	g.Eventually(m.condition(t, api.ConditionMonitoringReady), readyWithin, "1s").Should(HaveField("Status", metav1.ConditionTrue))
}

func (m monitoringCase) tls(t *testing.T) {
	g, c := NewWithT(t), status(t, m.e, m.key)
	patch(`{"spec":{"monitoring":{"tls":{"enabled":true},"disableDefaultQueries":true,"enablePodMonitor":true}}}`)(t, m.e, m.key)
	secret := &corev1.Secret{}
	g.Eventually(func() error { return m.e.Client.Get(t.Context(), named(m.key, c.MetricsTLSSecretName()), secret) }, readyWithin, "1s").Should(Succeed())
	config, err := pki.Identity{CA: secret.Data[api.SecretKeyCA], Certificate: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey]}.Client()
	must(t, err)
	config.ServerName = c.ServiceName("rw")
	ip := pod(t, m.e, m.key, c.Status.CurrentPrimary).Status.PodIP
	metrics := fmt.Sprintf("https://%s:%d/metrics", ip, api.PortMetrics)
	g.Eventually(func() (string, error) { return m.get(t, config, metrics) }, readyWithin, "1s").Should(
		And(ContainSubstring("mysql_up 1"), ContainSubstring("cnmsql_custom_rows_total"), Not(ContainSubstring("mysql_global_status"))))
	g.Expect(m.get(t, config, fmt.Sprintf("https://%s:%d/v1/status", ip, api.PortControl))).Error().To(HaveOccurred())
	anonymous := config.Clone()
	anonymous.Certificates, anonymous.GetClientCertificate = nil, nil
	g.Expect(m.get(t, anonymous, metrics)).Error().To(HaveOccurred())
	g.Expect(m.metrics(t, c.Status.CurrentPrimary)()).NotTo(ContainSubstring("mysql_up"))
	g.Expect(plugin(t, m.e, m.key, "metrics", m.key.Name)).To(ContainSubstring("mysql_up 1"))
	// The lab has no Prometheus operator.
	g.Eventually(m.condition(t, api.ConditionMonitoringReady), readyWithin, "1s").Should(HaveField("Reason", api.ReasonPodMonitorUnavailable))
	patch(`{"spec":{"monitoring":{"tls":null,"enablePodMonitor":null}}}`)(t, m.e, m.key)
	g.Eventually(m.metrics(t, c.Status.CurrentPrimary), readyWithin, "1s").Should(ContainSubstring("mysql_up 1"))
}

func (m monitoringCase) get(t *testing.T, config *tls.Config, url string) (string, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	must(t, err)
	response, err := (&http.Client{Transport: &http.Transport{DialContext: m.e.Dial, TLSClientConfig: config, DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// Without the supervisor, the old Pod would stay for maxStopDelay, 30 minutes.
func (m monitoringCase) restartByAlias(t *testing.T) {
	g, name := NewWithT(t), replica(t, m.e, m.key)
	old := pod(t, m.e, m.key, name).UID
	g.Expect(m.kubectl(t, "annotate", "mysql", m.key.Name, "cnmsql.cnmsql.co/restart="+name+"@1")).Error().NotTo(HaveOccurred())
	g.Eventually(func() (types.UID, error) {
		now := &corev1.Pod{}
		err := m.e.Client.Get(t.Context(), named(m.key, name), now)
		return now.UID, err
	}, readyWithin, "1s").ShouldNot(Equal(old))
	ready(t, m.e, m.key)
	g.Eventually(m.metrics(t, name), readyWithin, "1s").Should(ContainSubstring("cnmsql_custom_rows_total"), "the new manager gets the queries")
}

func (m monitoringCase) missingImage(t *testing.T) {
	g, primary := NewWithT(t), status(t, m.e, m.key).Status.CurrentPrimary
	old := pod(t, m.e, m.key, primary).UID
	patch(`{"spec":{"sidecars":[{"name":"missing","image":"lab.local/missing:1","imagePullPolicy":"Never","command":["run"]}]}}`)(t, m.e, m.key)
	g.Eventually(m.condition(t, api.ConditionUpToDate), readyWithin, "1s").Should(
		And(HaveField("Reason", api.ReasonRolloutBlocked), HaveField("Message", ContainSubstring("sidecar missing cannot pull the image"))))
	g.Expect(status(t, m.e, m.key).Status.CurrentPrimary).To(Equal(primary))
	g.Expect(pod(t, m.e, m.key, primary).UID).To(Equal(old))
	ready(t, m.e, m.key)
}
