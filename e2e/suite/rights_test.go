package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// lacksRight is how the API server reports a missing RBAC permission. It also forbids requests for other reasons.
const lacksRight = "forbidden: User "

// suiteStart separates the suite's log lines from those that earlier runs left on the same lab.
var suiteStart = time.Now()

// checkNothingWasForbidden checks that the shipped Roles were enough for everything that the suite did. It reads the
// logs of every operator and instance, including killed and deleted ones. A deleted Cluster's Roles disappear while its
// instances terminate, and an uninstalled operator's while it does.
func checkNothingWasForbidden(e *framework.Environment) error {
	var errs []error
	read, begin := map[string]int{}, map[string]time.Time{}
	err := e.Lab.ReadKeptPodLogs(func(pod, line string) {
		in, rest, _ := strings.Cut(pod, "_")
		if in != namespace && in != framework.OperatorNamespace {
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
		if in == namespace {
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
	if read[framework.OperatorNamespace] == 0 || read[namespace] == 0 && anyPodWasReady() {
		errs = append(errs, fmt.Errorf("lines that were read, by namespace: %v", read))
	}
	return errors.Join(append(errs, err)...)
}
