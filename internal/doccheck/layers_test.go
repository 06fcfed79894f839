package doccheck

import (
	"slices"
	"strings"
	"testing"
)

// layers are the trees that create and configure an instance's data, lowest first. Among them, a tree imports only
// itself and lower layers, directly or through others.
var layers = [][]string{
	{"instance/server/tempserver", "instance/storage/volume", "internal/mysql/binlog"},
	{"instance/backup", "instance/config"},
	{"instance/provision"},
}

// layerOf returns the tree that has a package and its index in layers, or "" if there is none.
func layerOf(path string) (tree string, layer int) {
	for i, trees := range layers {
		for _, tree := range trees {
			if within(path, module+tree) {
				return tree, i
			}
		}
	}
	return "", 0
}

func TestTheTreesOfAnInstanceImportInOneDirection(t *testing.T) {
	found := map[string]bool{}
	for path, p := range list(t) {
		from, own := layerOf(path)
		if from == "" {
			continue
		}
		found[from] = true
		for _, d := range p.Deps {
			if to, layer := layerOf(d); to != "" && to != from && layer >= own {
				t.Errorf("%s reaches %s", path, d)
			}
		}
	}
	for _, tree := range slices.Concat(layers...) {
		if !found[tree] {
			t.Errorf("%s has no package", tree)
		}
	}
}

// The operator and the plugin use the top-level internal too, so it must not bring them an instance's processes.
func TestSharedPackagesImportOnlyPurePackagesOfTheInstance(t *testing.T) {
	allowed := append(purePackages(t), "internal/protocol/pki")
	for path, p := range list(t) {
		if !within(path, module+"internal") {
			continue
		}
		for _, i := range p.Imports {
			if within(i, module+"instance") && !slices.Contains(allowed, strings.TrimPrefix(i, module)) {
				t.Errorf("%s imports %s", path, i)
			}
		}
	}
}
