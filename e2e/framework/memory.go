package framework

import (
	"context"
	"fmt"
	"time"
)

// sumUsage prints the fields of InstanceUsage in KiB and clock ticks, or nothing if no process runs the instance program.
// The manager starts its helpers as /proc/self/exe.
const sumUsage = findTasks + `[ -n "$tasks" ] || { echo "no such container runs" >&2; exit 1; }
ns=$(readlink "/proc/${tasks##* }/ns/pid")
for d in /proc/[0-9]*; do
  [ "$(readlink "$d/ns/pid")" = "$ns" ] || continue
  case "$(tr '\0' ' ' <"$d/cmdline")" in
  "/controller/instance "* | "/proc/self/exe "*) cat "$d/smaps_rollup"; echo "own $(cat "$d/stat")" ;;
  *"mysqld "* | *"mariadbd "*) echo "server $(cat "$d/stat")" ;;
  esac
done 2>/dev/null | awk '{kib[$1] += $2; ticks[$1] += $15 + $16}
END {if (kib["Pss:"]) print kib["Pss:"], kib["Anonymous:"], ticks["own"], ticks["server"] + 0}'`

// InstanceUsage is what an instance's container uses. Our processes are the instance manager, its parent, the watchdog
// and the archiver.
type InstanceUsage struct {
	At time.Time
	// PSS is our proportional set size, in bytes. Unlike a sum of resident sizes, it counts the shared program once.
	// Anonymous is the part that is not page cache.
	PSS, Anonymous int64
	// OwnCPU and ServerCPU count from the start of each process.
	OwnCPU, ServerCPU time.Duration
}

// InstanceUsage reads an instance's container.
func (l Lab) InstanceUsage(ctx context.Context, c Container) (InstanceUsage, error) {
	const tick = 10 * time.Millisecond
	out, err := l.script(ctx, c, sumUsage)
	if err != nil {
		return InstanceUsage{}, err
	}
	var pss, anonymous, own, server int64
	if _, err := fmt.Sscan(out, &pss, &anonymous, &own, &server); err != nil {
		return InstanceUsage{}, fmt.Errorf("reading the usage of %s: %w", c.Pod, err)
	}
	return InstanceUsage{
		At: time.Now(), PSS: pss << 10, Anonymous: anonymous << 10, OwnCPU: time.Duration(own) * tick, ServerCPU: time.Duration(server) * tick,
	}, nil
}

// OwnPSS returns InstanceUsage.PSS.
func (l Lab) OwnPSS(ctx context.Context, c Container) (int64, error) {
	u, err := l.InstanceUsage(ctx, c)
	return u.PSS, err
}
