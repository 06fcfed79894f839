package build

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// condaEtcd replaces packagedEtcd on other distributions than Debian.
var condaEtcd = download{name: "etcd-3.4.16", script: conda, args: []string{"etcd=3.4.16"}, files: map[string]string{"etcd": "bin/etcd"}}

// Envtest returns a directory with the lab's etcd and API server. It builds nothing else, and needs no root.
func Envtest(ctx context.Context, o Options) (string, error) {
	b, unlock, err := open(ctx, o)
	if err != nil {
		return "", err
	}
	defer unlock()
	p, err := choose(b.Kubernetes, b.available)
	if err != nil {
		return "", err
	}
	p = p.controlPlane(onDebian())
	downloaded, err := b.downloadAll(ctx, p.downloads)
	if err != nil {
		return "", err
	}
	compiled, err := b.compileAll(ctx, p.parts)
	if err != nil {
		return "", err
	}
	outputs, k := slices.Concat(downloaded, compiled), p.kubernetes
	for _, out := range outputs {
		k += "-" + filepath.Base(out.dir)
	}
	if !b.cache.has("envtest", k) {
		err = b.cache.put("envtest", k, func(dir string) error { return linkAll(outputs, dir) })
	}
	return b.cache.path("envtest", k), err
}

// controlPlane returns the part of the plan that provides etcd and the API server.
func (p plan) controlPlane(debian bool) plan {
	only := plan{kubernetes: p.kubernetes}
	switch {
	case p.kubernetes == kubernetesVersion:
		only.parts = []part{compiledKubernetes}
	case debian:
		only.downloads = []download{packagedKubernetes(p.kubernetes), packagedEtcd}
	default:
		only.downloads = []download{packagedKubernetes(p.kubernetes), condaEtcd}
	}
	return only
}

func onDebian() bool {
	release, _ := os.ReadFile("/etc/os-release")
	return slices.Contains(strings.Fields(string(release)), "ID=debian")
}
