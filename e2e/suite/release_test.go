package suite

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

const (
	releaseVersion    = "v0.1.0"
	releaseChart      = "0.1.0"
	releaseRepository = "https://repository.invalid/team/cnmsql"
	releasePlugin     = "kubectl-cnmsql-linux-" + runtime.GOARCH + ".tar.gz"
)

// A release is built for this machine's platform and pushed to a registry on loopback. From a directory outside the
// checkout, Helm installs the chart from that registry, the nodes pull the image, and the unpacked plugin creates a
// Cluster that becomes Ready. Without a lab, the test checks the release and then skips the installation.
func TestReleaseInstallsFromARegistry(t *testing.T) {
	extended(featureOperator).require(t)
	if testing.Short() {
		t.Skip("builds a release")
	}
	r := startRegistry(t)
	u := releaseUser{
		dir:   filepath.Join(t.TempDir(), releaseVersion),
		image: r.address + "/team/cnmsql-operator:" + releaseVersion,
		chart: "oci://" + r.address + "/team/charts/cnmsql",
	}
	for _, target := range []string{"release", "release-push"} {
		begin := time.Now()
		output(t, "make", "-C", "../..", target, "VERSION="+releaseVersion, "REGISTRY="+r.address+"/team",
			"REPOSITORY="+releaseRepository, "PLATFORMS=linux/"+runtime.GOARCH, "DIST="+filepath.Dir(u.dir))
		t.Logf("%.1f s: make %s", time.Since(begin).Seconds(), target)
	}
	u.setUp(t)
	u.checkFiles(t)
	u.checkRegistry(t)
	manifest := u.run(t, "kubectl-cnmsql cluster create released --namespace "+namespace+
		" --instances 1 --storage 1Gi --flavor "+string(tested.Name)+" --image "+tested.Image)
	must(t, os.WriteFile(filepath.Join(u.dir, "cluster.yaml"), []byte(manifest), 0o600))

	e, g := environment(t), NewWithT(t)
	u.env = append(u.env, "KUBECONFIG="+e.Kubeconfig)
	must(t, os.Symlink(filepath.Join(e.Bin, "kubectl"), filepath.Join(u.dir, "bin", "kubectl")))
	r.serveOnNodes(t, e)
	u.installChart(t, e)

	key := client.ObjectKey{Namespace: namespace, Name: "released"}
	t.Cleanup(func() { remove(t, e, key) })
	u.run(t, "kubectl apply --namespace "+namespace+" -f cluster.yaml")
	ready(t, e, key)
	g.Expect(managerImages(t, e, key)).To(And(HaveLen(1), HaveEach(u.image)))
	g.Expect(u.run(t, "kubectl cnmsql version")).To(ContainSubstring(" " + releaseVersion + ","))
	g.Expect(u.run(t, "kubectl cnmsql status released -n "+namespace)).To(ContainSubstring("released-1"))
	g.Expect(u.run(t, "kubectl cnmsql mysql released -n "+namespace+" -- --execute 'SELECT 6 * 7'")).To(ContainSubstring("42"))
}

// releaseUser has the release's files in dir, access to the registry, and no checkout.
type releaseUser struct {
	dir, image, chart string
	env               []string
}

// run returns the output of a shell command in the user's directory. It also works in a cleanup.
func (u *releaseUser) run(t *testing.T, line string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 5*time.Minute)
	defer cancel()
	var stderr strings.Builder
	c := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)
	c.Dir, c.Env, c.Stderr = u.dir, append(os.Environ(), u.env...), &stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", line, err, out, stderr.String())
	}
	return string(out)
}

// setUp puts Helm, crane and the unpacked plugin first on the user's PATH, and gives Helm empty settings.
func (u *releaseUser) setUp(t *testing.T) {
	t.Helper()
	bin, home := filepath.Join(u.dir, "bin"), t.TempDir()
	must(t, os.Mkdir(bin, 0o700))
	for _, name := range []string{"helm", "crane"} {
		must(t, os.Symlink(installedTool(t, name), filepath.Join(bin, name)))
	}
	u.env = []string{
		"PATH=" + bin + string(os.PathListSeparator) + os.Getenv("PATH"), "KUBECONFIG=" + filepath.Join(home, "none"),
		"HELM_CACHE_HOME=" + home, "HELM_CONFIG_HOME=" + home, "HELM_DATA_HOME=" + home,
	}
	u.run(t, "tar -xzf "+releasePlugin+" -C bin")
}

func (u *releaseUser) checkFiles(t *testing.T) {
	t.Helper()
	g := NewWithT(t)
	sbom := "cnmsql-" + releaseVersion + ".spdx.json"
	g.Expect(strings.Fields(u.run(t, "sha256sum --check --quiet checksums.txt && awk '{print $2}' checksums.txt"))).To(ConsistOf(
		"cnmsql-operator-"+releaseVersion+".oci.tar", "cnmsql-"+releaseChart+".tgz", "install.yaml", releasePlugin, "cnmsql.yaml", sbom))
	g.Expect(u.run(t, "cat install.yaml")).To(And(ContainSubstring("image: "+u.image), MatchRegexp(`name: OPERATOR_IMAGE\s+value: ""`)))
	g.Expect(u.run(t, "cat cnmsql.yaml")).To(ContainSubstring("uri: " + releaseRepository + "/releases/download/" + releaseVersion + "/" + releasePlugin))

	var document struct{ Packages []struct{ Name string } }
	must(t, json.Unmarshal([]byte(u.run(t, "cat "+sbom)), &document))
	modules := map[string]int{}
	for _, p := range document.Packages {
		modules[p.Name]++
	}
	g.Expect(modules).To(HaveKeyWithValue("k8s.io/client-go", 3), "the SBOM covers the operator, the instance manager and the plugin")
	g.Expect(modules).NotTo(Or(HaveKey("github.com/google/go-containerregistry"), HaveKey("helm.sh/helm/v3")), "release tools are not shipped")
}

func (u *releaseUser) checkRegistry(t *testing.T) {
	t.Helper()
	g := NewWithT(t)
	u.run(t, "mkdir image && crane export --platform linux/"+runtime.GOARCH+" "+u.image+" - | tar -x -C image")
	g.Expect(u.run(t, "image/instance version")).To(ContainSubstring(releaseVersion))
	g.Expect(u.run(t, "helm template cnmsql "+u.chart+" --version "+releaseChart+" --plain-http --set monitoring.enabled=true")).To(And(
		ContainSubstring(`image: "`+u.image+`"`),
		ContainSubstring("runbook_url: "+releaseRepository+"/blob/"+releaseVersion+"/docs/troubleshooting.md#")))
}

// installChart replaces the checkout's operator with the released chart until the test ends. Other Clusters keep running,
// so Helm has to adopt their CRD.
func (u *releaseUser) installChart(t *testing.T, e *framework.Environment) {
	t.Helper()
	t.Cleanup(func() {
		if err := installCheckout(context.Background(), e); err != nil {
			t.Errorf("restoring the operator: %v", err)
		}
	})
	uninstall(t, e)
	const in = " --namespace " + framework.OperatorNamespace
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := e.Kubectl(context.Background(), "-n", framework.OperatorNamespace, "describe", "pods")
			t.Log(out)
		}
		// First, so that no operator runs without its permissions.
		if err := e.ScaleOperator(context.Background(), 0); err != nil {
			t.Error(err)
		}
		u.run(t, "helm uninstall cnmsql --ignore-not-found"+in)
	})
	u.run(t, "helm install cnmsql "+u.chart+" --version "+releaseChart+" --plain-http --create-namespace --take-ownership --force-conflicts"+in)
	must(t, e.OperatorReady(t.Context()))
}
