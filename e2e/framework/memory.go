package framework

import (
	"context"
	"fmt"
	"strconv"
)

// sumOwnPSS prints the PSS in KiB of the container's processes that run the instance program, or nothing if there are
// none. The manager starts its helpers as /proc/self/exe.
const sumOwnPSS = findTasks + `[ -n "$tasks" ] || { echo "no such container runs" >&2; exit 1; }
ns=$(readlink "/proc/${tasks##* }/ns/pid")
for d in /proc/[0-9]*; do
  [ "$(readlink "$d/ns/pid")" = "$ns" ] || continue
  case "$(tr '\0' ' ' <"$d/cmdline")" in "/controller/instance "* | "/proc/self/exe "*) cat "$d/smaps_rollup" ;; esac
done 2>/dev/null | awk '$1 == "Pss:" {sum += $2} END {print sum}'`

// OwnPSS returns the proportional set size, in bytes, of the instance manager, its parent, the watchdog and the
// archiver in an instance's container. Unlike a sum of resident sizes, it counts their shared program once.
func (l Lab) OwnPSS(ctx context.Context, c Container) (int64, error) {
	out, err := l.script(ctx, c, sumOwnPSS)
	if err != nil {
		return 0, err
	}
	kib, err := strconv.ParseInt(out, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("reading the PSS of %s: %w", c.Pod, err)
	}
	return kib << 10, nil
}
