package labtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// lacksRight is how the API server reports a missing RBAC permission. It also forbids requests for other reasons.
const lacksRight = "forbidden: User "

// suiteStart separates the suite's log lines from those that earlier runs left on the same lab.
var suiteStart = time.Now()

// discarded maps a Cluster's name to when it was deleted, along with its instances' permissions.
var discarded sync.Map

// NoteDiscarded records that a Cluster was deleted, so its terminating instances may lack permissions.
func NoteDiscarded(name string, at time.Time) {
	before, _ := discarded.Load(name)
	times, _ := before.([]time.Time)
	discarded.Store(name, append(times, at))
}

// uninstalled is when an operator and its permissions were last removed.
var uninstalled time.Time

// NoteUninstalled records that an operator is being removed, so it may lack permissions from now on.
func NoteUninstalled() { uninstalled = time.Now() }

// checkNothingWasForbidden checks that the shipped Roles were enough for everything that the suite did. It reads the
// logs of every operator and instance, including killed and deleted ones. A deleted Cluster's Roles disappear while its
// instances terminate, and an uninstalled operator's while it does.
func checkNothingWasForbidden(e *framework.Environment) error {
	var errs []error
	read, begin := map[string]int{}, map[string]time.Time{}
	err := e.Lab.ReadKeptPodLogs(func(pod, line string) {
		in, rest, _ := strings.Cut(pod, "_")
		if in != Namespace && in != framework.OperatorNamespace {
			return // another run kept this log, and checks it
		}
		read[in]++
		stamp, _, _ := strings.Cut(line, " ")
		at, err := time.Parse(time.RFC3339Nano, stamp)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", pod, err))
			return
		}
		if begin[pod].IsZero() {
			begin[pod] = at
		}
		without := []time.Time{uninstalled}
		if in == Namespace {
			name, _, _ := strings.Cut(rest, "_")
			gone, _ := discarded.Load(name[:max(strings.LastIndex(name, "-"), 0)])
			without, _ = gone.([]time.Time)
			without = append(slices.Clone(without), suiteStart) // setUp deletes the Clusters of an earlier run
		}
		ended := slices.ContainsFunc(without, func(then time.Time) bool { return begin[pod].Before(then) && at.After(then) })
		if strings.Contains(line, lacksRight) && !ended && at.After(suiteStart) {
			errs = append(errs, fmt.Errorf("%s: %s", pod, line))
		}
	})
	if read[framework.OperatorNamespace] == 0 || read[Namespace] == 0 && anyPodWasReady() {
		errs = append(errs, fmt.Errorf("lines that were read, by namespace: %v", read))
	}
	return errors.Join(append(errs, err)...)
}
