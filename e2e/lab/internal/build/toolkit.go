package build

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Toolkit unpacks percona-toolkit unless the cache has it, and returns its folder.
func Toolkit(ctx context.Context, o Options) (string, error) {
	b := &builder{Options: o, cache: cache{o.Cache}}
	unlock, err := b.cache.lock(o.Say)
	if err != nil {
		return "", err
	}
	defer unlock()
	src := filepath.Join(b.Source, "toolkit")
	k, err := key(os.DirFS(src))
	if err != nil {
		return "", err
	}
	if b.cache.has("toolkit", k) {
		return b.cache.path("toolkit", k), nil
	}
	err = b.cache.put("toolkit", k, func(dir string) error {
		return b.timed("percona-toolkit from Debian's packages", func() error {
			if out, err := exec.CommandContext(ctx, filepath.Join(src, "unpack.sh"), dir).CombinedOutput(); err != nil {
				return fmt.Errorf("unpack percona-toolkit: %w\n%s", err, out)
			}
			return nil
		})
	})
	return b.cache.path("toolkit", k), err
}
