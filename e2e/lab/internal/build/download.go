package build

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// download is a group of packaged programs.
type download struct {
	name string
	// script is a file in packages/. It is called with a directory to create, and args.
	script string
	args   []string
	// files maps the name of each program in the lab to its path in the packages.
	files map[string]string
}

const (
	conda  = "conda.sh"
	debian = "debian.sh"
)

// containerRuntime comes from the machine's own suite: these programs are linked against its C library.
var containerRuntime = download{
	name: "containerd", script: debian, args: []string{"local", "containerd", "runc", "containernetworking-plugins"},
	files: map[string]string{
		"containerd": "usr/bin/containerd", "containerd-shim-runc-v2": "usr/bin/containerd-shim-runc-v2", "ctr": "usr/bin/ctr",
		"runc":       "usr/sbin/runc",
		"cni/bridge": "usr/lib/cni/bridge", "cni/loopback": "usr/lib/cni/loopback", "cni/host-local": "usr/lib/cni/host-local",
	},
}

// packagedEtcd comes from Debian 13: with the etcd 3.4 of Debian 12, the API server cannot serve consistent reads from
// its cache.
var packagedEtcd = download{
	name: "etcd", script: debian, args: []string{"trixie", "etcd-server"}, files: map[string]string{"etcd": "usr/bin/etcd"},
}

var packagedCoreDNS = download{
	name: "coredns-1.8.4", script: conda, args: []string{"coredns=1.8.4"}, files: map[string]string{"coredns": "bin/coredns"},
}

func packagedKubernetes(version string) download {
	d := download{name: "kubernetes-" + version, script: conda, files: map[string]string{}}
	for _, p := range []string{"server", "node", "client"} {
		d.args = append(d.args, "kubernetes-"+p+"="+version)
	}
	for _, p := range kubernetesPrograms {
		d.files[p] = "bin/" + p
	}
	return d
}

// place is the kind and key of a download in the cache.
func (b *builder) place(d download) (kind, k string, err error) {
	k, err = key(os.DirFS(filepath.Join(b.Source, "packages")), fmt.Sprintf("%+v", d))
	return "parts/" + d.name, k, err
}

// downloadAll fetches what the cache lacks.
func (b *builder) downloadAll(ctx context.Context, all []download) ([]output, error) {
	var outputs []output
	for _, d := range all {
		kind, k, err := b.place(d)
		if err != nil {
			return nil, err
		}
		if !b.cache.has(kind, k) {
			err = b.timed(d.name+" from packages", func() error {
				return b.cache.put(kind, k, func(dir string) error { return b.unpack(ctx, d, dir) })
			})
		}
		if err != nil {
			return nil, fmt.Errorf("download %s: %w", d.name, err)
		}
		o := output{dir: b.cache.path(kind, k), files: map[string]string{}}
		for name := range d.files {
			o.files[name] = name
		}
		outputs = append(outputs, o)
	}
	return outputs, nil
}

// unpack puts the programs of a download into dir, and nothing else of their packages.
func (b *builder) unpack(ctx context.Context, d download, dir string) error {
	all := filepath.Join(dir, "packages")
	c := exec.CommandContext(ctx, filepath.Join(b.Source, "packages", d.script), append([]string{all}, d.args...)...)
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", d.script, strings.Join(d.args, " "), err, out)
	}
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		if err := link(filepath.Join(all, d.files[name]), filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return os.RemoveAll(all)
}

// linkAll links the programs of the outputs into dir.
func linkAll(outputs []output, dir string) error {
	for _, o := range outputs {
		for name, file := range o.files {
			if err := link(filepath.Join(o.dir, file), filepath.Join(dir, name)); err != nil {
				return fmt.Errorf("link %s: %w", name, err)
			}
		}
	}
	return nil
}

// link creates a hard link, and the directories above it.
func link(source, dest string) error {
	source, err := filepath.EvalSymlinks(source)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(dest), 0o755); err != nil {
		return err
	}
	return os.Link(source, dest)
}
