package helm

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

// objects are keyed by kind, namespace and name.
type objects map[string]map[string]any

func (o objects) add(t *testing.T, raw []byte) {
	t.Helper()
	var object map[string]any
	if err := yaml.Unmarshal(raw, &object); err != nil {
		t.Fatalf("%v in:\n%s", err, raw)
	}
	if object == nil {
		return
	}
	meta, _ := object["metadata"].(map[string]any)
	namespace, _ := meta["namespace"].(string)
	name, _ := meta["name"].(string)
	kind, _ := object["kind"].(string)
	key := kind + " " + namespace + "/" + name
	if o[key] != nil {
		t.Errorf("twice: %s", key)
	}
	o[key] = object
}

// chartWith loads the chart and merges the given values into its defaults.
func chartWith(t *testing.T, values, namespace string) (*chart.Chart, chartutil.Values, error) {
	t.Helper()
	c, err := loader.LoadDir("cnmsql")
	if err != nil {
		t.Fatal(err)
	}
	given, err := chartutil.ReadValues([]byte(values))
	if err != nil {
		t.Fatal(err)
	}
	all, err := chartutil.ToRenderValues(c, given, chartutil.ReleaseOptions{Name: "some-release", Namespace: namespace, IsInstall: true}, nil)
	return c, all, err
}

// document matches the separator of YAML documents.
var document = regexp.MustCompile(`(?m)^---\n`)

// rendered returns the objects that helm install creates.
func rendered(t *testing.T, values, namespace string) objects {
	t.Helper()
	c, all, err := chartWith(t, values, namespace)
	if err != nil {
		t.Fatal(err)
	}
	files, err := engine.Render(c, all)
	if err != nil {
		t.Fatal(err)
	}
	out := objects{}
	for name, text := range files {
		if filepath.Ext(name) == ".yaml" {
			for _, raw := range document.Split(text, -1) {
				out.add(t, []byte(raw))
			}
		}
	}
	return out
}

// kustomized returns the objects that kubectl apply -k creates for the given overlays and components.
func kustomized(t *testing.T, resources, components []string) objects {
	t.Helper()
	disk := filesys.MakeFsInMemory()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(path) != ".yaml" && filepath.Ext(path) != ".json" {
			return err
		}
		raw, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return disk.WriteFile("/config/"+strings.TrimPrefix(path, "../"), raw)
	})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := yaml.Marshal(map[string][]string{"resources": resources, "components": components})
	if err != nil {
		t.Fatal(err)
	}
	if err := disk.WriteFile("/config/composed/kustomization.yaml", raw); err != nil {
		t.Fatal(err)
	}
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(disk, "/config/composed")
	if err != nil {
		t.Fatal(err)
	}
	out := objects{}
	for _, r := range built.Resources() {
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		out.add(t, raw)
	}
	return out
}

// normalized removes the expected differences between Helm and kustomize: labels, the annotation that keeps the CRDs, and
// the Namespace, which Helm creates with --create-namespace.
func (o objects) normalized() objects {
	for key, object := range o {
		if object["kind"] == "Namespace" {
			delete(o, key)
			continue
		}
		meta, _ := object["metadata"].(map[string]any)
		for field, names := range map[string][]string{
			"labels":      {"app.kubernetes.io/managed-by", "app.kubernetes.io/part-of", "helm.sh/chart"},
			"annotations": {"helm.sh/resource-policy"},
		} {
			of, _ := meta[field].(map[string]any)
			for _, name := range names {
				delete(of, name)
			}
			if len(of) == 0 {
				delete(meta, field)
			}
		}
	}
	return o
}

func TestTheChartInstallsWhatTheOverlaysInstall(t *testing.T) {
	for _, tc := range []struct {
		name, values, namespace string
		resources, components   []string
	}{
		{name: "defaults", resources: []string{"../default"}},
		{name: "without the CRD", values: "crds: {install: false}", resources: []string{"../operator"}},
		{name: "two operators", values: "replicas: 2", resources: []string{"../default"}, components: []string{"../components/high-availability"}},
		{name: "a network policy", values: "networkPolicy: {enabled: true}", resources: []string{"../default"}, components: []string{"../components/network-policy"}},
		{name: "monitoring", values: "monitoring: {enabled: true}", resources: []string{"../default", "../monitoring"}},
		{
			name: "for some namespaces", namespace: "cnmsql-shop", values: "{watchNamespaces: [shop, till], crds: {install: false}}",
			resources: []string{"../namespaced"},
		},
		{
			name: "for some namespaces, with components", namespace: "cnmsql-shop",
			values:    "{watchNamespaces: [shop, till], crds: {install: false}, replicas: 2, networkPolicy: {enabled: true}}",
			resources: []string{"../namespaced"}, components: []string{"../components/high-availability", "../components/network-policy"},
		},
		{
			name: "for development", values: "{replicas: 1, logLevel: debug, image: {pullPolicy: Never}, webhook: {failurePolicy: Ignore}, resources: {limits: null, requests: {cpu: 1m, memory: 32Mi}}}",
			resources: []string{"../development"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if tc.namespace == "" {
				tc.namespace = "cnmsql-system"
			}
			want, got := kustomized(t, tc.resources, tc.components).normalized(), rendered(t, tc.values, tc.namespace).normalized()
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("kustomize (-) and helm (+):\n%s", diff)
			}
		})
	}
}

// Uninstalling a release must keep the CRD: Clusters and other releases depend on it.
func TestTheCRDStaysAndIsUpgraded(t *testing.T) {
	crd := rendered(t, "", "cnmsql-system")["CustomResourceDefinition /clusters.mysql.cnmsql.co"]
	meta, _ := crd["metadata"].(map[string]any)
	annotations, _ := meta["annotations"].(map[string]any)
	if annotations["helm.sh/resource-policy"] != "keep" {
		t.Errorf("annotations %v", annotations)
	}
	if c, _, err := chartWith(t, "", "x"); err != nil || len(c.CRDObjects()) > 0 {
		t.Errorf("Helm never upgrades the files in crds/: %v", err)
	}
}

func TestEachValueHasAnEffect(t *testing.T) {
	for _, tc := range []struct{ values, object, want string }{
		{"image: {repository: r.example.com/x, tag: v7}", "Deployment cnmsql-system/cnmsql-operator", "image: r.example.com/x:v7"},
		{"imagePullSecrets: [{name: secret}]", "Deployment cnmsql-system/cnmsql-operator", "imagePullSecrets:\n      - name: secret"},
		{"maxConcurrentCatalogUpdates: 9", "Deployment cnmsql-system/cnmsql-operator", "--max-concurrent-catalog-updates=9"},
		{"maxConcurrentReconciles: 3", "Deployment cnmsql-system/cnmsql-operator", "--max-concurrent-reconciles=3"},
		{"webhook: {port: 9443}", "Deployment cnmsql-system/cnmsql-operator", "--webhook-port=9443"},
		{"webhook: {port: 9443}", "Deployment cnmsql-system/cnmsql-operator", "containerPort: 9443"},
		{"webhook: {clientCAConfigMap: ca}", "Deployment cnmsql-system/cnmsql-operator", "--webhook-client-ca=/certificates/webhook-clients/ca.crt"},
		{"webhook: {clientCAConfigMap: ca}", "Deployment cnmsql-system/cnmsql-operator", "mountPath: /certificates/webhook-clients"},
		{"webhook: {clientCAConfigMap: ca}", "Deployment cnmsql-system/cnmsql-operator", "configMap:\n          name: ca"},
		{"goMemoryLimit: 1GiB", "Deployment cnmsql-system/cnmsql-operator", "value: 1GiB"},
		{"resources: {limits: {memory: 1Gi}}", "Deployment cnmsql-system/cnmsql-operator", "memory: 1Gi"},
		{"resources: {limits: {cpu: 50m}}", "Deployment cnmsql-system/cnmsql-operator", "requests:\n            cpu: 50m"},
		{"resources: {limits: {cpu: 0.05}}", "Deployment cnmsql-system/cnmsql-operator", "requests:\n            cpu: 0.05"},
		{"resources: {limits: {cpu: 1}}", "Deployment cnmsql-system/cnmsql-operator", "requests:\n            cpu: 100m"},
		{"resources: {limits: null}", "Deployment cnmsql-system/cnmsql-operator", "requests:\n            cpu: 100m"},
		{"resources: {limits: {cpu: 50m}, requests: {cpu: 20m}}", "Deployment cnmsql-system/cnmsql-operator", "requests:\n            cpu: 20m"},
		{"nodeSelector: {disk: ssd}", "Deployment cnmsql-system/cnmsql-operator", "nodeSelector:\n        disk: ssd"},
		{"tolerations: [{key: k, operator: Exists}]", "Deployment cnmsql-system/cnmsql-operator", "tolerationSeconds: 120\n      - key: k"},
		{"affinity: {nodeAffinity: {}}", "Deployment cnmsql-system/cnmsql-operator", "affinity:\n        nodeAffinity: {}"},
		{"priorityClassName: high", "Deployment cnmsql-system/cnmsql-operator", "priorityClassName: high"},
		{"podAnnotations: {a: b}", "Deployment cnmsql-system/cnmsql-operator", "annotations:\n        a: b"},
		{"podLabels: {a: b, app.kubernetes.io/component: other}", "Deployment cnmsql-system/cnmsql-operator", "labels:\n        a: b\n        app.kubernetes.io/component: operator"},
		{"serviceAccountAnnotations: {a: b}", "ServiceAccount cnmsql-system/cnmsql-operator", "annotations:\n    a: b"},
		{"networkPolicy: {enabled: true, monitoringNamespaces: [m]}", "NetworkPolicy cnmsql-system/cnmsql-operator", "kubernetes.io/metadata.name: m"},
		{"monitoring: {enabled: true, labels: {release: kps}}", "PodMonitor cnmsql-system/cnmsql-instances", "release: kps"},
		{
			"monitoring: {enabled: true, runbookBaseURL: 'https://example.com/v1/'}", "PrometheusRule cnmsql-system/cnmsql-alerts",
			"runbook_url: https://example.com/v1/docs/troubleshooting.md#cnmsqlserverdown",
		},
		{"{monitoring: {enabled: true}, watchNamespaces: [shop]}", "PodMonitor cnmsql-system/cnmsql-instances", "matchNames:\n    - shop"},
	} {
		raw, err := yaml.Marshal(rendered(t, tc.values, "cnmsql-system")[tc.object])
		if err != nil || !strings.Contains(string(raw), tc.want) {
			t.Errorf("with %s, %s is\n%s", tc.values, tc.object, raw)
		}
	}
}

// Disabling a feature also removes everything that refers to it.
func TestDisabledFeaturesAreNotRendered(t *testing.T) {
	for values, gone := range map[string]string{
		"webhook: {enabled: false}":                      "webhook",
		"priorityClassName: high":                        "PriorityClass",
		"{policies: {enabled: false}}":                   "namespace-teardown",
		"policies: {enabled: false}":                     "ValidatingAdmissionPolicy",
		"{watchNamespaces: [shop], clusterReads: false}": "ClusterRoleBinding",
	} {
		for key, object := range rendered(t, values, "cnmsql-system") {
			raw, err := yaml.Marshal(object)
			if err != nil || strings.Contains(key, gone) || object["kind"] == "Deployment" && strings.Contains(string(raw), gone) {
				t.Errorf("with %s there is %s", values, key)
			}
		}
	}
}

func TestInvalidValuesAreRejected(t *testing.T) {
	for _, values := range []string{
		"watchNamespace: [shop]", "watchNamespaces: shop", "watchNamespaces: [Shop]", "replicas: two", "logLevel: loud", "image: {name: x}",
		"webhook: {failurePolicy: fail}", "crds: false", "goMemoryLimit: 256Mi", "networkPolicy: {enabled: true, monitoringNamespaces: []}",
	} {
		if _, _, err := chartWith(t, values, "cnmsql-system"); err == nil {
			t.Errorf("accepted: %s", values)
		}
	}
}

func TestChartPassesHelmLint(t *testing.T) {
	for _, m := range lint.All("cnmsql", nil, "cnmsql-system", false).Messages {
		if m.Severity > support.InfoSev {
			t.Error(m)
		}
	}
}

func TestSchemaCoversEveryValue(t *testing.T) {
	c, _, err := chartWith(t, "", "x")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct{ Properties map[string]any }
	if err := yaml.Unmarshal(c.Schema, &schema); err != nil {
		t.Fatal(err)
	}
	var known, has []string
	for name := range schema.Properties {
		if name != "global" {
			known = append(known, name)
		}
	}
	for name := range c.Values {
		has = append(has, name)
	}
	slices.Sort(known)
	slices.Sort(has)
	if diff := cmp.Diff(known, has); diff != "" {
		t.Errorf("schema (-) and values (+):\n%s", diff)
	}
}
