package objects_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
)

func withSpec(t *testing.T, text string) *api.Cluster {
	t.Helper()
	c := minimal()
	if err := yaml.UnmarshalStrict([]byte(text), &c.Spec); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestPodWithSidecarsMatchesGoldenFile(t *testing.T) {
	c := withSpec(t, `
volumes:
- {name: logs, emptyDir: {}}
- {name: ca, secret: {secretName: c1-ca, items: [{key: ca.crt, path: ca.crt}]}}
- {name: token, projected: {sources: [{serviceAccountToken: {audience: vault, path: token}}]}}
volumeMounts: [{name: logs, mountPath: /var/log/mysql}, {name: ca, mountPath: /var/lib/mysql-ca}]
sidecars:
- name: shipper
  image: busybox
  command: [tail]
  args: [-F, /logs/slow.log]
  volumeMounts: [{name: logs, mountPath: /logs}, {name: data, mountPath: /data, readOnly: true}]
- name: agent
  image: vault
  restartPolicy: Always
  securityContext: {runAsUser: 100}
  volumeMounts: [{name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]
- {name: privileged, image: busybox, securityContext: {runAsUser: 0, privileged: true}}
`)
	before := c.DeepCopy()
	golden(t, "sidecars_pod.yaml", []any{objects.Pod(c, "c1-2", options)})
	if diff := cmp.Diff(before, c); diff != "" {
		t.Errorf("building the Pod changed the Cluster:\n%s", diff)
	}
}

func TestMonitoringObjectsMatchGoldenFile(t *testing.T) {
	c := withSpec(t, `{monitoring: {tls: {enabled: true}}, inheritedMetadata: {labels: {release: prometheus}}}`)
	certificates := objects.Certificates(c, nil)
	golden(t, "monitoring.yaml", []any{objects.PodMonitor(c), certificates[len(certificates)-1]})
	if objects.TemplateHash(c, "c1-1", options) != objects.TemplateHash(minimal(), "c1-1", options) {
		t.Error("spec.monitoring changes the Pod")
	}
}

func TestExtrasThatConflictWithTheOperatorAreRejected(t *testing.T) {
	const volume = "volumes: [{name: v, emptyDir: {}}]\n"
	sidecar := func(fields string) string { return volume + "sidecars: [{name: s, image: i, " + fields + "}]" }
	mount := func(path string) string { return volume + "volumeMounts: [{name: v, mountPath: '" + path + "'}]" }
	cases := map[string]string{
		`sidecars: [{name: mysql, image: i}]`:                                             "spec.sidecars[0].name",
		`sidecars: [{name: bootstrap-controller, image: i}]`:                              "spec.sidecars[0].name",
		`sidecars: [{name: S, image: i}]`:                                                 "spec.sidecars[0].name",
		`sidecars: [{name: s, image: i}, {name: s, image: i}]`:                            "spec.sidecars[1].name",
		`sidecars: [{name: s}]`:                                                           "spec.sidecars[0].image",
		sidecar(`ports: [{containerPort: 3306}]`):                                         "spec.sidecars[0].ports[0].containerPort",
		sidecar(`ports: [{containerPort: 9104, name: metrics}]`):                          "spec.sidecars[0].ports[0].name",
		sidecar(`readinessProbe: {}`):                                                     "spec.sidecars[0].readinessProbe",
		sidecar(`restartPolicy: Never`):                                                   "spec.sidecars[0].restartPolicy",
		sidecar(`restartPolicyRules: [{action: RestartAllContainers}]`):                   "spec.sidecars[0].restartPolicyRules",
		sidecar(`volumeMounts: [{name: data, mountPath: /d}]`):                            "spec.sidecars[0].volumeMounts[0].readOnly",
		sidecar(`volumeMounts: [{name: binlog, mountPath: /d, readOnly: true}]`):          "spec.sidecars[0].volumeMounts[0].name",
		sidecar(`volumeMounts: [{name: other, mountPath: /d}]`):                           "spec.sidecars[0].volumeMounts[0].name",
		sidecar(`volumeMounts: [{name: v, mountPath: /.cnmsql}]`):                         "spec.sidecars[0].volumeMounts[0].mountPath",
		sidecar(`volumeMounts: [{name: v, mountPath: /d}, {name: v, mountPath: /d/}]`):    "spec.sidecars[0].volumeMounts[1].mountPath",
		sidecar(`volumeDevices: [{name: data, devicePath: /dev/d}]`):                      "spec.sidecars[0].volumeDevices[0].name",
		`volumeMounts: [{name: data, mountPath: /d, readOnly: true}]`:                     "spec.volumeMounts[0].name",
		`volumes: [{name: v, emptyDir: {}, configMap: {name: c}}]`:                        "spec.volumes[0]",
		`volumes: [{name: v, persistentVolumeClaim: {claimName: c1-2-binlog}}]`:           "spec.volumes[0].persistentVolumeClaim.claimName",
		`volumes: [{name: v, secret: {secretName: c1-control}}]`:                          "spec.volumes[0].secret.secretName",
		`volumes: [{name: v, secret: {secretName: c1-ca, items: [{key: tls.key}]}}]`:      "spec.volumes[0].secret.secretName",
		`volumes: [{name: v, projected: {sources: [{secret: {name: c1-1-server-tls}}]}}]`: "spec.volumes[0].projected.sources[0].secret.name",
		mount("relative"): "spec.volumeMounts[0].mountPath",
	}
	for _, path := range []string{"/", "/var/lib", "/var/lib/mysql/data", "/x/../etc/cnmsql/", "/var/run/cnmsql", "/run/secrets"} {
		cases[mount(path)] = "spec.volumeMounts[0].mountPath"
	}
	// These follow the Pod, so that a volume or mount that is added to it later is covered too.
	own := objects.Pod(full(), "c1-1", options).Spec
	for _, v := range own.Volumes {
		cases["volumes: [{name: "+v.Name+"}]"] = "spec.volumes[0].name"
		if v.PersistentVolumeClaim == nil {
			cases[sidecar("volumeMounts: [{name: "+v.Name+", mountPath: /d, readOnly: true}]")] = "spec.sidecars[0].volumeMounts[0].name"
		}
	}
	for _, m := range own.Containers[0].VolumeMounts {
		cases[mount(m.MountPath)] = "spec.volumeMounts[0].mountPath"
	}
	delete(cases, mount("/etc/hosts")) // see TestTheUsersHostsFileReplacesTheManagers
	plain := objects.TemplateHash(minimal(), "c1-1", options)
	for text, want := range cases {
		c := withSpec(t, text)
		if errs := podlayout.CheckExtras(c); len(errs) != 1 || errs[0].Field != want {
			t.Errorf("%s: %v, want one error at %s", strings.TrimPrefix(text, volume), errs, want)
		}
		if objects.TemplateHash(c, "c1-1", options) != plain {
			t.Errorf("%s reaches the Pod", text)
		}
	}
}
