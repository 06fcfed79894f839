package admission

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/testing/tier"
	"cnmsql.co/operator/webhooks/v1alpha1"
)

const configDir = "../../../config"

// The subtests share one API server, which takes seconds to start.
func TestAdmission(t *testing.T) {
	tier.Slow(t)
	s := apitest.Start(t)
	installPolicies(t, s)
	t.Run("without webhooks, only strings are stored", func(t *testing.T) { theSchemaAloneStoresOnlyStrings(t, s) })
	t.Run("without an operator, a label prevents deletion", func(t *testing.T) { aLabelPreventsDeletion(t, s) })
	t.Run("the operator only annotates terminating namespaces", func(t *testing.T) { theOperatorOnlyAnnotatesTerminatingNamespaces(t, s) })
	earlier := createEarlierCluster(t, s)
	serveWebhooks(t, s)
	t.Run("an earlier Cluster only gets warnings", func(t *testing.T) { anEarlierClusterOnlyGetsWarnings(t, earlier) })
	for _, test := range []struct {
		name string
		run  func(*testing.T, *apitest.Server)
	}{
		{"invalid specs are rejected", invalidSpecsAreRejected},
		{"status rules are enforced", statusRulesAreEnforced},
		{"policies limit instances", policiesLimitInstances},
		{"shorthand is stored in the released form", shorthandIsExpanded},
		{"a group scales to nine instances", groupsScaleToNine},
		{"a refused scaling names the remedy", refusedScalingNamesTheRemedy},
		{"a failover calls no webhook", failoverCallsNoWebhook},
		{"deleting the primary waits for a switchover", deletingThePrimaryWaitsForASwitchover},
		{"deletions need no switchover", deletionsNeedNoSwitchover},
		{"references need permission", referencesNeedPermission},
		{"the label injects the sidecar", theLabelInjectsTheSidecar},
		{"an unusable label refuses the Pod", anUnusableLabelRefusesThePod},
		{"stored defaults survive the manifest", storedDefaultsSurviveTheManifest},
		{"the default CPU request passes LimitRanges", theDefaultCPURequestPassesLimitRanges},
		{"weak settings get a warning", weakSettingsGetAWarning},
		{"a store alone gets no warning", aStoreAloneGetsNoWarning},
		{"earlier volumes get a warning", earlierVolumesGetAWarning},
		{"server-side apply takes unquoted values", serverSideApplyTakesUnquotedValues},
		{"a manifest that undoes a resize is recognized", anUndoneResizeIsRecognized},
		{"a partial block keeps the profile's protection", aPartialBlockKeepsTheProfile},
		{"remedies work", remediesWork},
		{"topology specs are accepted", topologySpecsAreAccepted},
		{"topology mistakes are rejected", topologyMistakesAreRejected},
		{"the topology is operated through the status", topologyIsOperatedThroughTheStatus},
		{"recreate gets a warning", recreateGetsAWarning},
		{"durations and quantities stay as written", valuesStayAsWritten},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, s) })
	}
}

func installPolicies(t *testing.T, s *apitest.Server) {
	t.Helper()
	files, err := filepath.Glob(configDir + "/admission/instance_*.yaml")
	must(t, err)
	files = append(files, configDir+"/admission/deletion_protection.yaml", configDir+"/operator/namespace_teardown_policy.yaml")
	for _, name := range files {
		file, err := os.Open(name)
		must(t, err)
		for decoder := utilyaml.NewYAMLToJSONDecoder(file); ; {
			o := &unstructured.Unstructured{}
			err := decoder.Decode(o)
			if errors.Is(err, io.EOF) {
				break
			}
			must(t, err)
			s.Create(t, o)
		}
		must(t, file.Close())
	}
}

// serveWebhooks installs config/webhook, pointed at a server on loopback, and waits until the API server calls it.
func serveWebhooks(t *testing.T, s *apitest.Server) {
	t.Helper()
	o := &envtest.WebhookInstallOptions{Paths: []string{configDir + "/webhook/webhooks.yaml"}, LocalServingHost: "127.0.0.1", MaxTime: time.Minute}
	must(t, o.Install(s.Config))
	// Every webhook must work while the reconcilers have used up their rate limit.
	exhausted := rest.CopyConfig(s.Operator)
	exhausted.RateLimiter = flowcontrol.NewFakeNeverRateLimiter()
	mgr, err := ctrl.NewManager(exhausted, ctrl.Options{
		MapperProvider: func(*rest.Config, *http.Client) (meta.RESTMapper, error) { return s.Client.RESTMapper(), nil },
		Scheme:         s.Scheme, Metrics: metrics.Options{BindAddress: "0"},
		WebhookServer: webhook.NewServer(webhook.Options{Host: o.LocalServingHost, Port: o.LocalServingPort, CertDir: o.LocalServingCertDir}),
	})
	must(t, err)
	v1alpha1.SetupWithManager(mgr)
	v1alpha1.SetupProxyInjection(mgr, operatorImage)
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	t.Cleanup(func() {
		stop()
		must(t, errors.Join(<-done, o.Cleanup()))
	})
	u := newUser(t, s)
	NewWithT(t).Eventually(func() error {
		return u.Create(t.Context(), u.cluster(`{mysql: {parameters: {server_id: 7}}}`), client.DryRunAll)
	}, time.Minute, "50ms").Should(MatchError(ContainSubstring("identifies the instance")))
}

// user is a client with a namespace of its own that records warnings.
type user struct {
	client.Client
	t         *testing.T
	namespace string

	mu       sync.Mutex
	warnings []string
}

func newUser(t *testing.T, s *apitest.Server) *user {
	t.Helper()
	u := &user{t: t, namespace: s.Namespace(t)}
	config := rest.CopyConfig(s.Config)
	config.WarningHandlerWithContext = u
	c, err := client.New(config, client.Options{Scheme: s.Scheme})
	must(t, err)
	u.Client = client.WithFieldValidation(c, client.FieldValidation("Strict"))
	return u
}

func (u *user) HandleWarningHeaderWithContext(_ context.Context, _ int, _, text string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.warnings = append(u.warnings, text)
}

// warned returns the warnings since the last call.
func (u *user) warned() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	warnings := u.warnings
	u.warnings = nil
	return warnings
}

// object is named shop and has this spec, given in YAML.
func (u *user) object(kind, spec string) *unstructured.Unstructured {
	u.t.Helper()
	raw, err := yaml.YAMLToJSON([]byte("{apiVersion: mysql.cnmsql.co/v1alpha1, kind: " + kind + ", metadata: {name: shop}, spec: " + spec + "}"))
	must(u.t, err)
	o := &unstructured.Unstructured{}
	must(u.t, o.UnmarshalJSON(raw))
	o.SetNamespace(u.namespace)
	return o
}

// cluster has a volume and a memory limit, unless the spec sets storage or resources.
func (u *user) cluster(spec string) *unstructured.Unstructured {
	u.t.Helper()
	o := u.object("Cluster", spec)
	if fields := o.Object["spec"].(map[string]any); fields["storage"] == nil {
		fields["storage"] = map[string]any{"size": "1Gi"}
	}
	if fields := o.Object["spec"].(map[string]any); fields["resources"] == nil {
		fields["resources"] = map[string]any{"limits": map[string]any{"memory": "4Gi"}}
	}
	return o
}

// patch sends a merge patch, given in YAML.
func (u *user) patch(o client.Object, patch string, options ...client.PatchOption) error {
	return u.Patch(u.t.Context(), o, mergePatch(u.t, patch), options...)
}

// establish gives a Cluster its first primary.
func (u *user) establish(c client.Object) {
	u.t.Helper()
	must(u.t, u.Status().Patch(u.t.Context(), c, mergePatch(u.t, `{status: {currentPrimary: shop-1, currentPrimaryGeneration: 1}}`)))
}

func mergePatch(t *testing.T, text string) client.Patch {
	t.Helper()
	raw, err := yaml.YAMLToJSON([]byte(text))
	must(t, err)
	return client.RawPatch(client.Merge.Type(), raw)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
