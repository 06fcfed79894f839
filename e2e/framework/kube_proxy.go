package framework

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

var minSyncPeriod = regexp.MustCompile(`minSyncPeriod: ([^}\s]+)`)

// listKubeProxies prints the process IDs of all kube-proxies, in the lab's PID namespace.
const listKubeProxies = `for d in /proc/[0-9]*; do
  if read -r name <"$d/comm" && [ "$name" = kube-proxy ]; then echo "${d#/proc/}"; fi
done 2>/dev/null`

// SetProxySync sets the sync period of every kube-proxy, and returns the former period. All nodes must be running.
// kube-proxy exits when its configuration file changes, and the lab restarts it. Its rules stay in place meanwhile.
func (l Lab) SetProxySync(ctx context.Context, period time.Duration) (former time.Duration, err error) {
	running := func(ctx context.Context) ([]string, error) {
		out, err := l.Exec(ctx, "cp", "sh", "-c", listKubeProxies)
		return strings.Fields(out), err
	}
	before, err := running(ctx)
	if err != nil {
		return 0, err
	}
	files, err := filepath.Glob(filepath.Join(l.Dir(), "n*", "proxy.yaml"))
	if err != nil || len(files) == 0 {
		return 0, errors.Join(errors.New("the lab has no configuration of kube-proxy"), err)
	}
	for _, file := range files {
		if former, err = replaceProxySync(file, period); err != nil {
			return 0, fmt.Errorf("setting kube-proxy's period in %s: %w", file, err)
		}
	}
	if former == period {
		return former, nil
	}
	return former, Await(ctx, "every kube-proxy to restart", time.Minute, func(ctx context.Context) (bool, string, error) {
		now, err := running(ctx)
		restarted := slices.DeleteFunc(now, func(pid string) bool { return slices.Contains(before, pid) })
		return len(restarted) >= len(before), fmt.Sprintf("%d of %d", len(restarted), len(before)), err
	})
}

// replaceProxySync writes the period to a configuration file, unless it has it, and returns the former period.
func replaceProxySync(file string, period time.Duration) (time.Duration, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	match := minSyncPeriod.FindSubmatch(text)
	if match == nil {
		return 0, errors.New("it has no minSyncPeriod")
	}
	former, err := time.ParseDuration(string(match[1]))
	if err != nil || former == period {
		return former, err
	}
	return former, os.WriteFile(file, minSyncPeriod.ReplaceAllLiteral(text, []byte("minSyncPeriod: "+period.String())), 0o600)
}
