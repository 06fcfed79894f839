package build

import (
	"fmt"
	"strings"
)

// part is a Go module under components/ and the programs made from it.
type part struct {
	name     string
	programs []program
	// packaged is set if conda-forge has a replacement.
	packaged bool
}

// program is one go build.
type program struct {
	out, pkg string
	// names are those by which a multi-call program is run; empty means out.
	names   []string
	ldflags string
	minutes int // approximate cold build time on two cores, if it is long
}

// Versions stamped into the programs. They follow the requirements in the
// modules' go.mod, which a test compares.
const (
	kubernetesVersion  = "1.36.3"
	certManagerVersion = "1.21.2"
)

const (
	stripped   = "-s -w"
	k8sVersion = "k8s.io/component-base/version"
)

// kubernetesPrograms are the programs of a Kubernetes release that the lab runs.
var kubernetesPrograms = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "kubectl"}

// The parts that are always compiled: there are no packages of them.
var (
	apps = part{name: "apps", programs: []program{
		{out: "pause", pkg: "./pause", ldflags: stripped},
		{out: "testapp", pkg: "./testapp", ldflags: stripped},
	}}
	addons = part{name: "certmanager", programs: []program{
		{out: "cert-manager", pkg: ".", ldflags: stripped + " -X github.com/cert-manager/cert-manager/pkg/util.AppVersion=v" + certManagerVersion},
		{out: "local-path-provisioner", pkg: "github.com/rancher/local-path-provisioner", ldflags: stripped},
	}}
)

// The parts that are compiled without micromamba.
var (
	compiledKubernetes = part{name: "kubernetes", packaged: true, programs: []program{{
		out: "k8s", names: append([]string{"etcd"}, kubernetesPrograms...), minutes: 12, pkg: ".",
		ldflags: fmt.Sprintf("%[1]s -X %[2]s.gitVersion=v%[3]s -X %[2]s.gitMajor=1 -X %[2]s.gitMinor=36 -X %[2]s.gitTreeState=clean -X %[2]s.buildDate=1970-01-01T00:00:00Z", stripped, k8sVersion, kubernetesVersion),
	}}}
	compiledCoreDNS = part{name: "coredns", packaged: true, programs: []program{{out: "coredns", minutes: 2, pkg: ".", ldflags: stripped}}}
)

// files maps the name of each program in the lab to the file that go build writes.
func (p part) files() map[string]string {
	files := map[string]string{}
	for _, g := range p.programs {
		if len(g.names) == 0 {
			files[g.out] = g.out
		}
		for _, name := range g.names {
			files[name] = g.out
		}
	}
	return files
}

// what describes the program in progress messages.
func (p program) what(part string) string {
	if p.minutes == 0 {
		return part + ": " + p.out
	}
	return fmt.Sprintf("%s: %s (about %d min without a build cache)", part, p.out, p.minutes)
}

// args are the arguments of go for one program.
func (p program) args(dir string) []string {
	return []string{"build", "-o", dir + "/" + p.out, "-ldflags", p.ldflags, p.pkg}
}

// goEnv is the build environment. It matches the Makefile, so that both use the same entries of Go's build cache.
var goEnv = []string{"CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false -gcflags=all=-dwarf=false", "GOWORK=off"}

// text returns the recipe for the cache key.
func (p part) text() string {
	lines := append([]string{p.name}, goEnv...)
	for _, g := range p.programs {
		lines = append(lines, strings.Join(g.args(""), " "))
	}
	return strings.Join(lines, "\n")
}
