package doccheck

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/cel-go/cel"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// healthCase is a Cluster of generation 2. flux is the first expression that is true; with none, Flux waits.
type healthCase struct {
	observed   int64
	phase      api.Phase
	rollout    api.RolloutState
	argo, flux string
}

var healthCases = []healthCase{
	{0, "", "", "Progressing", "inProgress"},
	{1, api.PhaseReady, "", "Progressing", "inProgress"},
	{1, api.PhaseBlocked, api.RolloutHalted, "Progressing", "inProgress"},
	{2, "", "", "Progressing", ""},
	{2, api.PhaseProvisioning, "", "Progressing", ""},
	{2, api.PhaseFailingOver, "", "Progressing", ""},
	{2, api.PhaseReady, "", "Healthy", "current"},
	{2, api.PhaseReady, api.RolloutComplete, "Healthy", "current"},
	{2, api.PhaseReady, api.RolloutPaused, "Healthy", "current"},
	{2, api.PhaseReady, api.RolloutWaiting, "Healthy", "current"},
	{2, api.PhaseReady, api.RolloutChecking, "Progressing", "inProgress"},
	{2, api.PhaseReady, api.RolloutHalted, "Degraded", "failed"},
	{2, api.PhaseReady, api.RolloutBlocked, "Degraded", "failed"},
	{2, api.PhaseUpgrading, api.RolloutProgressing, "Progressing", ""},
	{2, api.PhaseWaitingForUser, api.RolloutWaitingForUser, "Suspended", "current"},
	{2, api.PhaseHibernated, "", "Suspended", "current"},
	{2, api.PhaseDegraded, "", "Degraded", ""},
	{2, api.PhaseBlocked, "", "Degraded", "failed"},
}

func (h healthCase) object(t *testing.T) map[string]any {
	t.Helper()
	c := &api.Cluster{}
	c.Generation, c.Status.ObservedGeneration, c.Status.Phase = 2, h.observed, h.phase
	if h.rollout != "" {
		c.Status.Rollout = &api.RolloutStatus{State: h.rollout}
	}
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c)
	must(t, err)
	return object
}

func platformRecipe(t *testing.T, title string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "topics/platforms.md"), "\n## "+title)
	block := yamlBlock.FindStringSubmatch(section)
	if block == nil {
		t.Fatalf("platforms.md has no recipe for %s", title)
	}
	return block[1]
}

func TestPlatformSettingsPassValidation(t *testing.T) {
	for _, title := range []string{"Karpenter", "GKE Autopilot"} {
		checkManifest(t, platformRecipe(t, title), decode(t, read(t, "../config/samples/mysql_v1alpha1_cluster.yaml"), &api.Cluster{}))
	}
}

func TestTheFluxHealthCheckFollowsTheStatus(t *testing.T) {
	var kustomization struct {
		Spec struct{ HealthCheckExprs [1]map[string]string }
	}
	must(t, yaml.Unmarshal([]byte(platformRecipe(t, "Flux")), &kustomization))
	env, err := cel.NewEnv(cel.OptionalTypes())
	must(t, err)
	for _, h := range healthCases {
		got := ""
		for _, name := range []string{"inProgress", "failed", "current"} {
			parsed, issues := env.Parse(kustomization.Spec.HealthCheckExprs[0][name])
			must(t, issues.Err())
			program, err := env.Program(parsed)
			must(t, err)
			result, _, err := program.Eval(h.object(t))
			must(t, err)
			if holds, _ := result.Value().(bool); holds {
				got = name
				break
			}
		}
		if got != h.flux {
			t.Errorf("%+v: %q", h, got)
		}
	}
}

func TestTheArgoCDHealthCheckFollowsTheStatus(t *testing.T) {
	if os.Getenv("CNMSQL_TEST_ALL") == "" {
		t.Skip("runs in make slice: it installs Lua, and CNMSQL_TEST_ALL is not set")
	}
	install := exec.CommandContext(t.Context(), "../../.ci/tool", "lua5.1")
	install.Stderr = t.Output()
	lua, err := install.Output()
	must(t, err)
	config := decode(t, platformRecipe(t, "Argo CD"), &struct{ Data map[string]string }{})
	for _, h := range healthCases {
		// The script sees only obj, because Argo CD withholds Lua's libraries.
		script := fmt.Sprintf("io.write(setfenv(function() %s end, {obj = %s})().status)",
			config.Data["resource.customizations.health.mysql.cnmsql.co_Cluster"], luaValue(h.object(t)))
		if got, err := exec.CommandContext(t.Context(), strings.TrimSpace(string(lua)), "-e", script).CombinedOutput(); string(got) != h.argo {
			t.Errorf("%+v: %s, %v", h, got, err)
		}
	}
}

func luaValue(value any) string {
	switch value := value.(type) {
	case nil:
		return "nil"
	case map[string]any:
		var fields []string
		for name, field := range value {
			fields = append(fields, fmt.Sprintf("[%q] = %s", name, luaValue(field)))
		}
		return "{" + strings.Join(fields, ", ") + "}"
	}
	return fmt.Sprintf("%#v", value)
}
