package doccheck

import (
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// neededProgram finds the programs that code looks for, or runs by name.
var neededProgram = regexp.MustCompile(`(?:command -v |exec\.LookPath\("|exec\.Command\("|exec\.CommandContext\([\w.()]+, ")(\w[\w.-]*)[" )]`)

func TestTheWorkflowsHaveEveryProgramThatTestsNeed(t *testing.T) {
	known := []string{
		"kubectl", "promtool", "php", "myloader", // The tests install these.
		"sysbench", "zstd", "javac", "java", "qemu-system-x86_64", // No workflow runs the targets that need these.
		"kubectl-cnmsql", // make up installs it.
	}
	workflow := read(t, "../.github/workflows/debian.yaml")
	for provider, programs := range map[string][]string{
		`golang:\S+-bookworm`:          {"go", "gcc", "git", "make", "bash", "sh", "sleep", "dd", "mount", "umount", "apt-get", "dpkg-query"},
		`:/usr/local/bin/micromamba`:   {"micromamba"},
		`(?s)setup-node.*:/opt/node:`:  {"node", "npm"},
		`apt-get install .* e2fsprogs`: {"mkfs.ext4"},
		`apt-get install .* xfsprogs`:  {"mkfs.xfs"},
		`apt-get install .* kmod`:      {"modprobe"},
		`apt-get install .* nftables`:  {"nft"},
	} {
		if regexp.MustCompile(provider).MatchString(workflow) {
			known = append(known, programs...)
		}
	}
	found := 0
	for _, root := range []string{"Makefile", ".ci", "cmd", "config", "controllers", "e2e", "instance", "internal", "plugin"} {
		must(t, filepath.WalkDir("../../"+root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || !slices.Contains([]string{"", ".go", ".mk", ".sh"}, filepath.Ext(path)) {
				return err
			}
			for line := range strings.Lines(read(t, strings.TrimPrefix(path, "../"))) {
				if !strings.Contains(line, "exec.") && !strings.Contains(line, "command -v") {
					continue
				}
				for _, m := range neededProgram.FindAllStringSubmatch(line, -1) {
					if found++; !slices.Contains(known, m[1]) {
						t.Errorf("%s needs %s: provide it in .github/workflows/debian.yaml, and list it in this test", path, m[1])
					}
				}
			}
			return nil
		}))
	}
	if found < 20 {
		t.Errorf("only %d uses of programs were found", found)
	}
}

func TestTheKindScriptsManifestsAreValid(t *testing.T) {
	jobs := regexp.MustCompile(`flavor: (\w+), image: "(.+)"`).FindAllStringSubmatch(read(t, "../.github/workflows/kind.yaml"), -1)
	if len(jobs) == 0 {
		t.Fatal("kind.yaml has no images")
	}
	for _, job := range jobs {
		flavor, image, dir := job[1], job[2], t.TempDir()
		if out, err := exec.CommandContext(t.Context(), "../../.ci/kind-manifests", flavor, image, dir).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		checkManifest(t, read(t, dir+"/claim.yaml"), nil)
		shop := decode(t, read(t, dir+"/cluster.yaml"), &api.Cluster{})
		clusters := []*api.Cluster{shop, decode(t, read(t, dir+"/store.yaml"), shop.DeepCopy())}
		if flavor == "mysql" {
			clusters = append(clusters, decode(t, read(t, dir+"/group.yaml"), &api.Cluster{}))
		}
		for _, c := range clusters {
			c.DefaultStored(nil)
			if errs := validate.Cluster(c); len(errs) > 0 || c.Spec.ImageName != image {
				t.Errorf("%s has the image %s, want %s: %v", c.Name, c.Spec.ImageName, image, errs)
			}
		}
	}
}
