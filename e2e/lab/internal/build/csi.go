package build

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// csiPackages have the programs that the CSI driver calls.
var csiPackages = []string{"xfsprogs", "e2fsprogs"}

var (
	csiDriver = part{name: "csi", programs: []program{{out: "driver", pkg: ".", ldflags: stripped}}}
	// The pattern "tool" selects the four programs in the module's go.mod.
	csiSidecars = part{name: "csisidecars", programs: []program{{out: ".", pkg: "tool", ldflags: stripped, minutes: 2}}}
)

// CSIBuild has the directories of the CSI driver, of its sidecars and the snapshot controller, and of the snapshot CRDs.
type CSIBuild struct{ Driver, Sidecars, CRDs string }

// CSI builds the CSI driver and its sidecars unless the cache has them. Run does not: a lab gets them on demand.
func CSI(ctx context.Context, o Options) (CSIBuild, error) {
	o.Cache = filepath.Join(o.Cache, "on-demand", "csi") // as mariadbCache
	b, unlock, err := open(ctx, o)
	if err != nil {
		return CSIBuild{}, err
	}
	defer unlock()
	if err := install(ctx, b.Say, csiPackages...); err != nil {
		return CSIBuild{}, err
	}
	outputs, err := b.compileAll(ctx, []part{csiDriver, csiSidecars})
	if err != nil {
		return CSIBuild{}, err
	}
	k := filepath.Base(outputs[1].dir)
	if !b.cache.has("crds", k) {
		err = b.cache.put("crds", k, func(dir string) error { return b.copySnapshotCRDs(ctx, dir) })
	}
	return CSIBuild{Driver: outputs[0].dir, Sidecars: outputs[1].dir, CRDs: b.cache.path("crds", k)}, err
}

// copySnapshotCRDs copies the CRDs and their kustomization from the module that the sidecars are built with.
func (b *builder) copySnapshotCRDs(ctx context.Context, dir string) error {
	c := exec.CommandContext(ctx, "go", "list", "-f", "{{.Module.Dir}}", "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1")
	c.Dir, c.Env, c.Stderr = filepath.Join(b.Source, "components", csiSidecars.name), append(os.Environ(), goEnv...), os.Stderr
	module, err := c.Output()
	if err != nil {
		return fmt.Errorf("find the snapshot CRDs: %w", err)
	}
	return os.CopyFS(dir, os.DirFS(filepath.Join(strings.TrimSpace(string(module)), "config", "crd")))
}
