package build

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// runtimePackages are the Debian packages whose programs a running lab calls.
var runtimePackages = []string{"iproute2", "nftables", "util-linux", "kmod", "libseccomp2"}

// install installs the missing Debian packages, and reports which.
func install(ctx context.Context, say func(string, ...any), names ...string) error {
	lack, err := missing(ctx, names)
	if err != nil || len(lack) == 0 {
		return err
	}
	say("installing Debian packages: %s", strings.Join(lack, " "))
	return installNow(ctx, say, lack)
}

// installNow installs packages. A failure may mean that the package lists are missing or stale, so it updates them and
// retries.
func installNow(ctx context.Context, say func(string, ...any), names []string) error {
	args := append([]string{"install", "-y", "--no-install-recommends"}, names...)
	if apt(ctx, args...) == nil {
		return nil
	}
	say("the lists of packages are missing or old: apt-get update")
	if err := apt(ctx, "update"); err != nil {
		return err
	}
	return apt(ctx, args...)
}

// missing are the packages that are not installed.
func missing(ctx context.Context, names []string) ([]string, error) {
	out, err := exec.CommandContext(ctx, "dpkg-query", append([]string{"-W", "-f", "${Package} ${db:Status-Status}\n"}, names...)...).Output()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) { // it exits 1 when it does not know one of them
		return nil, fmt.Errorf("query the Debian packages: %w; the lab requires Debian", err)
	}
	return notInstalled(names, string(out)), nil
}

// notInstalled are the names without a line "NAME installed".
func notInstalled(names []string, list string) []string {
	have := map[string]bool{}
	for line := range strings.Lines(list) {
		if name, ok := strings.CutSuffix(strings.TrimSpace(line), " installed"); ok {
			have[name] = true
		}
	}
	var out []string
	for _, n := range names {
		if !have[n] {
			out = append(out, n)
		}
	}
	return out
}

func apt(ctx context.Context, args ...string) error {
	c := exec.CommandContext(ctx, "apt-get", append([]string{"-q"}, args...)...)
	c.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("apt-get %s: %w\n%s", args[0], err, out)
	}
	return nil
}
