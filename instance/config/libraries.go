package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// librariesOf lists the plugins and components that the image must have. It is empty if the spec has mounts, which may
// add a library to the next Pod.
func librariesOf(c *api.Cluster) (names []string) {
	if len(c.Spec.VolumeMounts) > 0 {
		return nil
	}
	for _, item := range slices.Concat(c.Spec.MySQL.Plugins, c.Spec.MySQL.Components) {
		names = append(names, mycnf.PluginName(mycnf.ComponentName(item)))
	}
	return names
}

// missingLibrary returns why a newly declared library cannot be loaded, or "". MySQL's own validation loads none.
func (c *Configurer) missingLibrary(ctx context.Context, names []string) (refused string, err error) {
	if len(names) == 0 {
		return "", nil
	}
	running, err := os.ReadFile(c.File())
	if err != nil {
		return "", fmt.Errorf("reading the running configuration: %w", err)
	}
	words := strings.Fields(string(running))
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(words, name) || slices.Contains(words, name+".so") })
	if len(names) == 0 {
		return "", nil
	}
	listing, err := reload.Program{Reaper: c.Reaper, Command: c.Mysqld, ScratchDir: c.Paths.Run}.List(ctx, "[mysqld]\n")
	if err != nil {
		return "", err
	}
	for _, name := range names {
		file := filepath.Join(listing.Values["plugin_dir"], name+".so")
		if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
			return "the image has no library " + file + ", which spec.mysql declares", nil
		}
	}
	return "", nil
}
