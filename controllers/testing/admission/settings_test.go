package admission

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/apitest"
)

func shorthandIsExpanded(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	const spec = `{logLevel: warning, storage: {pvcTemplate: {resources: {requests: {storage: 3Gi}}}},
  mysql: {parameters: {max_connections: 500, long_query_time: 0.5, slow_query_log: ON, general_log: off, max_heap_table_size: 1e9}},
  certificates: {serverCASecret: my-ca, serverTLSSecret: my-tls, clientCASecret: {name: clients}, replicationTLSSecret: my-replication}}`
	manifest := u.cluster(spec)
	must(t, u.Create(t.Context(), manifest))
	c := &api.Cluster{}
	must(t, u.Get(t.Context(), client.ObjectKeyFromObject(manifest), c))
	g.Expect(c.Spec.MySQL.Parameters).To(Equal(map[string]string{
		"max_connections": "500", "long_query_time": "0.5", "slow_query_log": "ON", "general_log": "OFF", "max_heap_table_size": "1000000000",
	}))
	g.Expect(c.Spec.Storage.Size.String()).To(Equal("3Gi"))
	g.Expect(c.Spec.LogLevel).To(Equal(api.LogLevelWarning))
	g.Expect(c.Spec.Certificates).To(Equal(&api.CertificatesConfiguration{
		ServerCASecret: &corev1.LocalObjectReference{Name: "my-ca"}, ServerTLSSecret: &corev1.LocalObjectReference{Name: "my-tls"},
		ClientCASecret: &corev1.LocalObjectReference{Name: "clients"}, ReplicationTLSSecret: &corev1.LocalObjectReference{Name: "my-replication"},
	}))

	// kubectl apply sends the shorthand again each time.
	must(t, u.patch(manifest, "{spec: "+spec+"}"))
	g.Expect(manifest.GetGeneration()).To(BeEquivalentTo(1))
	must(t, u.patch(manifest, `{spec: {certificates: {clientCASecret: other}}}`))
	g.Expect(manifest.Object["spec"]).To(HaveKeyWithValue("certificates", HaveKeyWithValue("clientCASecret", HaveKeyWithValue("name", "other"))))

	c.Default()
	for level, want := range map[api.LogLevel]string{api.LogLevelWarning: "error", api.LogLevelTrace: "debug"} {
		must(t, u.patch(manifest, "{spec: {logLevel: "+string(level)+"}}"))
		c.Spec.LogLevel = level
		pod := objects.Pod(c, "shop-1", objects.Options{})
		g.Expect(pod.Spec.Containers[0].Env).To(ContainElement(corev1.EnvVar{Name: "CNMSQL_LOG_LEVEL", Value: want}))
		for _, secret := range []string{"my-tls", "my-replication"} {
			g.Expect(pod.Spec.Volumes).To(ContainElement(Satisfy(func(v corev1.Volume) bool { return v.Secret != nil && v.Secret.SecretName == secret })))
		}
	}

	for _, value := range []string{"18446744073709551615", "[a, b]"} {
		g.Expect(u.patch(manifest, `{spec: {mysql: {parameters: {max_binlog_cache_size: `+value+`}}}}`)).To(
			MatchError(And(ContainSubstring("spec.mysql.parameters[max_binlog_cache_size]"), ContainSubstring("put it in quotes"))))
	}
}

// Each input is refused or warned about. Doing what the message says is admitted without a warning.
func remediesWork(t *testing.T, s *apitest.Server) {
	const semiSync = `instances: 3, minSyncReplicas: 1, mysql: {semiSync: {enabled: true}, `
	const archiving = `backup: {volumeStore: {claimName: nfs}, continuousArchiving: {enabled: true, maxBinlogSizeMB: 64}}, `
	for _, tc := range []struct{ input, says, followed string }{
		{`mysql: {parameters: {plugin_load_add: auth_socket.so}}`, "spec.mysql.plugins", `mysql: {plugins: [auth_socket.so]}`},
		{`mysql: {plugins: [component_validate_password]}`, "spec.mysql.components", `mysql: {components: [component_validate_password]}`},
		{
			`mysql: {components: [component_validate_password], parameters: {validate_password.length: 12}}`, "loose_",
			`mysql: {components: [component_validate_password], parameters: {loose_validate_password.length: 12}}`,
		},
		{
			`mysql: {parameters: {slow_query_log: ON, slow_query_log_file: /var/log/mysql/slow.log}}`, "Use /var/lib/mysql/slow.log",
			`mysql: {parameters: {slow_query_log: ON, slow_query_log_file: /var/lib/mysql/slow.log}}`,
		},
		{
			`mysql: {additionalConfigFiles: {a.cnf: "general-log-file = logs/all.log"}}`, "Use /var/lib/mysql/general.log",
			`mysql: {additionalConfigFiles: {a.cnf: "general-log-file = /var/lib/mysql/general.log"}}`,
		},
		{`mysql: {parameters: {innodb_tmpdir: /scratch}}`, "Use /var/lib/mysql", `mysql: {parameters: {innodb_tmpdir: /var/lib/mysql}}`},
		{semiSync + `parameters: {sync_binlog: "0"}}`, "set it to 1", semiSync + `parameters: {sync_binlog: "1", innodb_flush_log_at_trx_commit: 1}}`},
		{`mysql: {parameters: {binlog_format: MIXED}}`, "spec.mysql.binlogFormat", `mysql: {binlogFormat: MIXED, parameters: {binlog_format: MIXED}}`},
		{archiving + `mysql: {parameters: {max_binlog_size: 1G}}`, "maxBinlogSizeMB", archiving + `mysql: {parameters: {max_binlog_size: 64M}}`},
		{`mysql: {parameters: {default_time_zone: Berlin}}`, "such as Europe/Berlin", `mysql: {parameters: {default_time_zone: Europe/Berlin}}`},
		{`mysql: {parameters: {init_file: /a.sql}}`, "postInitSQL", `bootstrap: {initdb: {postInitSQL: [DO 1]}}`},
		{`mysql: {parameters: {rpl_semi_sync_source_enabled: ON}}`, "spec.mysql.semiSync and minSyncReplicas", semiSync + `}`},
		{`mysql: {parameters: {expire_logs_days: 7}}`, "use binlog_expire_logs_seconds", `mysql: {parameters: {binlog_expire_logs_seconds: 604800}}`},
		{`mysql: {parameters: {skip_host_cache: ""}}`, "host_cache_size = 0", `mysql: {parameters: {host_cache_size: 0}}`},
		{`mysql: {parameters: {innodb_log_file_size: 1G}}`, "innodb_redo_log_capacity", `mysql: {parameters: {innodb_redo_log_capacity: 256M}}`},
		{`mysql: {parameters: {performance_schema: OFF}}`, "performance_schema_*", `mysql: {parameters: {performance_schema_digests_size: 100}}`},
		{`storage: {size: 1Gi, pvcTemplate: {resources: {requests: {storage: 2Gi}}}}`, "Set size", `storage: {size: 2Gi, pvcTemplate: {resources: {requests: {storage: 2Gi}}}}`},
	} {
		t.Run(tc.says, func(t *testing.T) {
			u, g := newUser(t, s), NewWithT(t)
			must(t, u.Create(t.Context(), u.object("ScheduledBackup", `{cluster: {name: shop}, schedule: "0 0 3 * * *"}`)))
			err := u.Create(t.Context(), u.cluster("{"+tc.input+"}"), client.DryRunAll)
			answer := strings.Join(u.warned(), "\n")
			if err != nil {
				answer = err.Error()
			}
			g.Expect(answer).To(And(ContainSubstring(tc.says), Not(ContainSubstring("INSTALL"))))
			g.Expect(u.Create(t.Context(), u.cluster("{"+tc.followed+"}"), client.DryRunAll)).To(Succeed())
			g.Expect(u.warned()).To(BeEmpty())
		})
	}
	t.Run("removing extensions", func(t *testing.T) {
		u := newUser(t, s)
		c := u.cluster(`{mysql: {plugins: [auth_socket, other.so], components: [component_x]}}`)
		must(t, u.Create(t.Context(), c))
		u.establish(c)
		must(t, u.patch(c, `{spec: {mysql: {plugins: [other], components: null}}}`))
		NewWithT(t).Expect(u.warned()).To(ConsistOf(ContainSubstring("keep auth_socket until they restart"), ContainSubstring("component_x stays installed")))
	})
}

// written reports every value of the manifest that the stored object lacks or spells differently.
func written(g Gomega, path string, manifest, stored any) {
	fields, isObject := manifest.(map[string]any)
	if !isObject {
		g.Expect(stored).To(Equal(manifest), path)
		return
	}
	storedFields, _ := stored.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		written(g, path+"."+key, fields[key], storedFields[key])
	}
}

// Neither the webhooks nor the controllers rewrite a value, on creation or later.
func valuesStayAsWritten(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	const job = `jobTemplate: {ttl: 1440m, deadline: 7200s, scratch: {size: 2048Mi}, resources: {limits: {cpu: "0.5", memory: 1024Mi}}}`
	manifests := []*unstructured.Unstructured{
		u.cluster(`{instances: 3, storage: {size: 1024Mi}, binlogStorage: {size: 0.5Gi}, resources: {requests: {cpu: 1000m}, limits: {cpu: 2, memory: 2048Mi}},
  replication: {maxReadyLag: 90s, heartbeat: {interval: 1000ms}}, enableSuperuserAccess: false,
  failoverPolicy: {maxReplicationLag: 1m, minTimeBetweenFailovers: 600s, primaryStabilityWindow: 0.5m},
  backup: {volumeStore: {claimName: nfs}, reclaimPolicy: Delete, ` + job + `}}`),
		u.object("Backup", `{cluster: {name: shop}, reclaimPolicy: Delete, `+job+`}`),
		u.object("ScheduledBackup", `{cluster: {name: shop}, schedule: "0 0 3 * * *", `+job+`}`),
	}
	for _, m := range manifests {
		must(t, u.Create(t.Context(), m.DeepCopy()))
	}
	// An update that leaves out the stored defaults makes the webhook add them again.
	replaced := manifests[0].DeepCopy()
	stored := replaced.DeepCopy()
	must(t, u.Get(t.Context(), client.ObjectKeyFromObject(stored), stored))
	replaced.SetResourceVersion(stored.GetResourceVersion())
	must(t, u.Update(t.Context(), replaced))
	g.Expect(replaced.Object["spec"]).To(HaveKeyWithValue("imageName", "docker.io/library/"+api.DefaultImageName))
	must(t, u.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(manifests[0].DeepCopy()), client.FieldOwner("gitops")))

	s.Run(t, func(mgr ctrl.Manager) error {
		rights, err := scope.RightsIn(t.Context(), mgr.GetAPIReader(), u.namespace)
		must(t, err)
		return controllers.SetupWithManager(t.Context(), mgr, controllers.Options{Rights: rights, OperatorImage: "operator"})
	}, u.namespace)
	for i, m := range manifests {
		stored := m.DeepCopy()
		g.Eventually(func(g Gomega) {
			g.Expect(u.Get(t.Context(), client.ObjectKeyFromObject(m), stored)).To(Succeed())
			g.Expect(stored.Object["status"]).To(And(Not(BeNil()), Not(BeEmpty())))
			if i == 0 {
				g.Expect(stored.GetFinalizers()).NotTo(BeEmpty(), "the operator has written to the object itself")
			}
		}, time.Minute, "50ms").Should(Succeed(), m.GetKind())
		written(g, m.GetKind(), m.Object["spec"], stored.Object["spec"])
		g.Expect(stored.GetGeneration()).To(BeEquivalentTo(1), m.GetKind())
	}
}
