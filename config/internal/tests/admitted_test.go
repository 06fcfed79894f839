package tests

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"pgregory.net/rapid"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// Every input gets a verdict, and an admitted Cluster works: every object is built with a valid name, the server
// configuration is rendered, and the rules reach a decision.
func TestAdmittedClustersCanBeBuilt(t *testing.T) {
	var table refusals
	if err := yaml.UnmarshalStrict(read(t, "testdata/refused.yaml"), &table); err != nil {
		t.Fatal(err)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.UnmarshalStrict(read(t, "crd/bases/mysql.cnmsql.co_clusters.yaml"), crd); err != nil {
		t.Fatal(err)
	}
	spec := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
	spec.Required = nil // the test supplies these
	door := loadCRD(t)
	ctx, admitted, refused := t.Context(), 0, 0
	try := func(t *rapid.T) {
		change, err := json.Marshal(map[string]any{"metadata": map[string]any{"name": clusterNames.Draw(t, "name")}, "spec": some(t, spec, 6)})
		if err != nil {
			t.Fatal(err)
		}
		raw, err := jsonpatch.MergePatch(table.Works, change)
		if err != nil {
			t.Fatal(err)
		}
		if chance(t, "group", 25) {
			if raw, err = jsonpatch.MergePatch(raw, []byte(`{"spec":{"replication":{"mode":"groupReplication"}}}`)); err != nil {
				t.Fatal(err)
			}
		}
		if len(door.admit(ctx, nil, raw)) > 0 {
			refused++
			return
		}
		admitted++
		c := &api.Cluster{}
		if err := json.Unmarshal(raw, c); err != nil {
			t.Fatal(err)
		}
		c.Namespace = strings.Repeat("n", 63)
		carryOut(t, c)
	}
	// Most draws are refused, so a short round may admit none.
	for round := 0; round < 20 && admitted == 0; round++ {
		rapid.Check(t, try)
	}
	if admitted == 0 || refused == 0 {
		t.Errorf("%d admitted, %d refused: too few for a meaningful test", admitted, refused)
	}
}

// failer is either kind of test.
type failer interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// carryOut builds everything that the reconcilers would.
func carryOut(t failer, c *api.Cluster) {
	t.Helper()
	decide.Run(snapshot.Snapshot{Cluster: c.DeepCopy(), Now: time.Now()})
	c.Default()
	c.Status.InstanceNames = nil
	for n := range min(c.Spec.Instances, 3) {
		c.Status.InstanceNames = append(c.Status.InstanceNames, c.InstanceName(n+1))
	}
	// The highest possible ordinal has the longest name.
	c.Status.InstanceNames = append(c.Status.InstanceNames, c.InstanceName(99_999))
	made := []client.Object{objects.Lease(c, "", time.Now())}
	for _, service := range objects.RoleServices(c) {
		made = append(made, service)
	}
	for _, issuer := range objects.Issuers(c) {
		made = append(made, issuer)
	}
	for _, certificate := range objects.Certificates(c, c.Status.InstanceNames) {
		made = append(made, certificate)
	}
	for _, instance := range c.Status.InstanceNames {
		made = append(made, objects.Pod(c, instance, objects.Options{OperatorImage: "operator:1"}), objects.InstanceService(c, instance),
			objects.ServiceAccount(c, instance), objects.Role(c, instance), objects.RoleBinding(c, instance))
		for _, claim := range objects.PVCs(c, instance) {
			made = append(made, claim)
		}
	}
	if pdb := objects.PDB(c); pdb != nil {
		made = append(made, pdb)
	}
	for _, object := range made {
		acceptable(t, object)
	}
	if _, err := mycnf.Render(options(t, c)); err != nil {
		t.Errorf("no my.cnf: %v", err)
	}
}

// acceptable checks that the API server would accept an object, as far as that depends on a Cluster's spec.
func acceptable(t failer, o client.Object) {
	t.Helper()
	problems := validation.IsDNS1123Subdomain(o.GetName())
	if strings.Contains(strings.ToLower(typeOf(o)), "service") && !strings.Contains(typeOf(o), "Account") {
		problems = validation.IsDNS1035Label(o.GetName())
	}
	if strings.HasSuffix(typeOf(o), "Pod") {
		problems = append(problems, validation.IsDNS1123Label(o.GetName())...) // it is also the hostname
	}
	for _, key := range slices.Sorted(maps.Keys(o.GetLabels())) {
		problems = append(problems, validation.IsQualifiedName(key)...)
		problems = append(problems, validation.IsValidLabelValue(o.GetLabels()[key])...)
	}
	problems = append(problems, objections(o)...)
	if len(problems) > 0 {
		t.Errorf("%s %q: %v", typeOf(o), o.GetName(), problems)
	}
}

func typeOf(o client.Object) string { return fmt.Sprintf("%T", o) }

// options are those that an instance manager renders.
func options(t failer, c *api.Cluster) mycnf.Input {
	server, err := flavor.Detect("9.7.4")
	if err != nil {
		t.Fatalf("%v", err)
	}
	g := c.GroupSettings()
	return mycnf.Input{
		Mode: mycnf.Mode(c.Spec.Replication.Mode), Group: mycnf.Group{
			Name: cmp.Or(g.GroupName, nameA), Consistency: string(g.Consistency), ExitStateAction: string(g.ExitStateAction), AutoRejoinTries: *g.AutoRejoinTries,
			TLS: mycnf.TLS{CA: "/ca.crt", Cert: "/tls.crt", Key: "/tls.key"},
		},
		Server: server, InstanceName: c.InstanceName(1), ServerID: 1, ReportHost: c.InstanceHost(c.InstanceName(1)), Port: 3306,
		DataDir: podlayout.PathData, BinlogDir: podlayout.PathData + "/log", SocketPath: podlayout.PathRun + "/mysql.sock", PidFile: podlayout.PathRun + "/pid", TmpDir: podlayout.PathTmp,
		SemiSync:     mycnf.SemiSync{Enabled: c.SemiSyncEnabled(), TimeoutMillis: c.Spec.MySQL.SemiSync.TimeoutMillis, WaitForReplicaCount: max(int(c.Spec.MinSyncReplicas), 1)},
		BinlogFormat: c.Spec.MySQL.BinlogFormat, Parameters: c.Spec.MySQL.Parameters, AdditionalFiles: c.Spec.MySQL.AdditionalConfigFiles,
	}
}

var clusterNames = rapid.OneOf(
	rapid.Just("shop"),
	rapid.Just("shop"),
	rapid.SampledFrom([]string{"shop", "a", strings.Repeat("x", 46), strings.Repeat("x", 47), "a.b", "a-", "-a", "1a", "A", "ä", "a--b", "x1-1", ""}),
	rapid.StringMatching(`[a-z]([-a-z0-9]{0,44}[a-z0-9])?`),
)

// texts are strings that caused failures before, or have a special meaning somewhere.
var texts = rapid.OneOf(
	rapid.SampledFrom([]string{
		"", " ", "a", "shop-1", "rw", "ro", "0", "-1", "1", "10Gi", "1e3", "1h", "1m30s", "500ms", "true", "OFF", "max_connections", "Server-ID", "[mysqld]", "a.cnf", "x\ny", "\x00",
		"ä", "日本", "../x", "a b", "10.0.0.0/8", "db.example.com", "ClusterIP", "LoadBalancer", "ROW", strings.Repeat("x", 300), "topology.kubernetes.io/zone", "mysql.cnmsql.co/role",
		"memory", "cpu", "storage", "example.com/disk", "Exists", "Equal", "NoSchedule", "NoExecute", "DoNotSchedule", "ReadWriteOnce", "ReadOnlyMany", "Filesystem", "https://example.com/mysql",
	}),
	rapid.String(),
)

// chance is true with the given percentage. Small numbers are drawn more often than others.
func chance(t *rapid.T, label string, percent int) bool {
	return rapid.IntRange(0, 99).Draw(t, label) >= 100-percent
}

// some draws a value for a schema. Each optional part is present with the given percentage. Occasionally the value has
// the wrong type.
func some(t *rapid.T, s apiextensionsv1.JSONSchemaProps, often int) any {
	if chance(t, "strange", 1) {
		return rapid.SampledFrom([]any{"", 7, -1, true, []any{}, map[string]any{}, nil}).Draw(t, "value")
	}
	if len(s.Enum) > 0 && rapid.IntRange(0, 9).Draw(t, "listed") > 0 {
		var v any
		_ = json.Unmarshal(rapid.SampledFrom(s.Enum).Draw(t, "enum").Raw, &v)
		return v
	}
	switch {
	case s.Type == "object" && len(s.Properties) > 0:
		out := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
			if slices.Contains(s.Required, name) || chance(t, name, often) {
				out[name] = some(t, s.Properties[name], 30)
			}
		}
		return out
	case s.Type == "object" && s.AdditionalProperties != nil && s.AdditionalProperties.Schema != nil:
		out := map[string]any{}
		for range rapid.IntRange(0, 2).Draw(t, "keys") {
			out[texts.Draw(t, "key")] = some(t, *s.AdditionalProperties.Schema, 30)
		}
		return out
	case s.Type == "array" && s.Items != nil && s.Items.Schema != nil:
		out := []any{}
		for range rapid.IntRange(0, 2).Draw(t, "items") {
			out = append(out, some(t, *s.Items.Schema, 30))
		}
		return out
	case s.Type == "integer" || s.Type == "number":
		return rapid.SampledFrom([]int64{-1, 0, 1, 2, 3, 5, 10, 60, 99, 100, 101, 3306, 65535, 65536, 1<<31 - 1, 1 << 31, 1 << 53}).Draw(t, "number")
	case s.Type == "boolean":
		return rapid.Bool().Draw(t, "flag")
	case s.XIntOrString:
		return rapid.SampledFrom([]any{1, "1Gi", "500m", "x", "80%", 0}).Draw(t, "quantity")
	}
	return texts.Draw(t, "text")
}
