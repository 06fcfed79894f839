package sweeps

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

// gauge is something that must level off. From one cycle to the next, its median may grow by slack or by a share of
// itself, whichever is more.
type gauge struct {
	of, name     string
	slack, share float64
}

// usage has the samples of one cycle.
type usage map[gauge][]float64

var processGauges = []gauge{
	{name: "go_goroutines", slack: 2},
	{name: "process_open_fds", slack: 2},
	// Twice the live heap, which does not swing between collections.
	{name: "go_memstats_next_gc_bytes", slack: 1 << 20, share: 0.1},
	{name: "process_resident_memory_bytes", slack: 4 << 20, share: 0.1},
}

// startTime grows with a restart, which would hide a leak.
var startTime = gauge{name: "process_start_time_seconds", slack: 2}

// Events are left out, because Kubernetes keeps them for an hour.
const soakKinds = "pods,pvc,jobs,secrets,configmaps,services,leases,certificaterequests,mybackup"

// sample reads every gauge once. An attempt that fails leaves no sample.
func (r *soakRun) sample(t *testing.T, into usage) {
	t.Helper()
	var now usage
	NewWithT(t).Eventually(func() error {
		now = usage{}
		operator, operatorErr := operatorMetrics(t, r.e)
		sidecar, sidecarErr := r.sidecar.Metrics(t.Context())
		objects, err := r.e.Kubectl(t.Context(), "-n", r.cluster.Namespace, "get", soakKinds, "-o", "name")
		now.add(gauge{of: "namespace", name: "objects", slack: 1}, float64(len(strings.Fields(objects))))
		return errors.Join(operatorErr, sidecarErr, err, now.addProcess("operator", operator, startTime), now.addProcess("sidecar", sidecar, startTime),
			r.sampleInstance(t, now, "demo-1", startTime), r.sampleInstance(t, now, "demo-2", startTime), r.sampleInstance(t, now, "demo-3"))
	}, readyWithin, "5s").Should(Succeed())
	for g, values := range now {
		into.add(g, values...)
	}
}

func (r *soakRun) sampleInstance(t *testing.T, into usage, instance string, more ...gauge) error {
	t.Helper()
	// The second figure includes the watchdog and the archiver, which have no metrics.
	out, err := r.e.Kubectl(t.Context(), "-n", r.cluster.Namespace, "exec", instance, "-c", "mysql", "--", "sh", "-c",
		`du -skc /var/lib/mysql /tmp /run/cnmsql /controller | awk 'END {print $1}'
awk '$1 == "Name:" {server = $2 ~ /^(mysqld|mariadbd)$/} $1 == "RssAnon:" && !server {sum += $2} END {print sum}' /proc/[0-9]*/status`)
	if err != nil {
		return err
	}
	var disk, memory float64
	if _, err := fmt.Sscan(out, &disk, &memory); err != nil {
		return fmt.Errorf("reading %q from %s: %w", out, instance, err)
	}
	// The two ledgers grow by extents of 4 MiB.
	into.add(gauge{of: instance, name: "KiB on disk", slack: 12 << 10}, disk)
	into.add(gauge{of: instance, name: "KiB of memory beside the server", slack: 4 << 10, share: 0.1}, memory)
	sessions := gauge{name: "mysql_global_status_threads_connected", slack: 1}
	return into.addProcess(instance, ask(t, r.e, r.cluster, instance, api.PortMetrics, "/metrics"), append(more, sessions)...)
}

func (u usage) add(g gauge, values ...float64) { u[g] = append(u[g], values...) }

func (u usage) addProcess(process, metrics string, more ...gauge) error {
	for _, g := range slices.Concat(processGauges, more) {
		_, rest, _ := strings.Cut(metrics, "\n"+g.name+" ")
		text, _, _ := strings.Cut(rest, "\n")
		value, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return fmt.Errorf("reading %s of %s: %w", g.name, process, err)
		}
		g.of = process
		u.add(g, value)
	}
	return nil
}

func (u usage) median(g gauge) float64 { return slices.Sorted(slices.Values(u[g]))[len(u[g])/2] }

func (u usage) gauges() []gauge {
	return slices.SortedFunc(maps.Keys(u), func(a, b gauge) int { return cmp.Or(cmp.Compare(a.of, b.of), cmp.Compare(a.name, b.name)) })
}

func (u usage) grownSince(before usage) []gauge {
	return slices.DeleteFunc(u.gauges(), func(g gauge) bool {
		return u.median(g)-before.median(g) <= max(g.slack, g.share*before.median(g))
	})
}

func usageTable(cycles []usage) string {
	var table strings.Builder
	for _, g := range cycles[0].gauges() {
		fmt.Fprintf(&table, "%-10s %-38s", g.of, g.name)
		for _, u := range cycles {
			fmt.Fprintf(&table, " %11.0f", u.median(g))
		}
		table.WriteString("\n")
	}
	return table.String()
}

func TestOneLeakForEachFaultIsGrowthButASpikeIsNot(t *testing.T) {
	leaks, spikes := processGauges[0], processGauges[1]
	before := usage{leaks: {41, 42, 43, 44, 45}, spikes: {20, 20, 21, 20, 20}}
	after := usage{leaks: {46, 47, 48, 49, 50}, spikes: {20, 90, 21, 20, 35}}
	NewWithT(t).Expect(after.grownSince(before)).To(ConsistOf(leaks))
}
