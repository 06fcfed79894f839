// Package debian provides the Debian packages of the programs that tests use as clients.
package debian

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
)

// Install installs the packages that are missing.
func Install(ctx context.Context, packages ...string) error {
	missing := slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
		status, _ := exec.CommandContext(ctx, "dpkg-query", "-Wf", "${db:Status-Status}", name).Output()
		return string(status) == "installed"
	})
	if len(missing) == 0 {
		return nil
	}
	return apt(ctx, "", append([]string{"install", "-y", "--no-install-recommends"}, missing...))
}

// Unpack extracts packages into dir, without their dependencies and their services.
func Unpack(ctx context.Context, dir string, packages ...string) error {
	if err := apt(ctx, dir, append([]string{"download"}, packages...)); err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	for _, file := range files {
		if err := run(ctx, dir, "dpkg-deb", "--extract", file, dir); err != nil {
			return err
		}
	}
	return err
}

// usingApt makes parallel tests take turns, because apt-get update does not wait for its lock.
var usingApt sync.Mutex

func apt(ctx context.Context, dir string, args []string) error {
	usingApt.Lock()
	defer usingApt.Unlock()
	if err := run(ctx, dir, "apt-get", "-q", "update"); err != nil {
		return err
	}
	return run(ctx, dir, "apt-get", append([]string{"-q", "-o", "DPkg::Lock::Timeout=300"}, args...)...)
}

func run(ctx context.Context, dir, program string, args ...string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
