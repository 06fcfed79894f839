package managers

import (
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxRunning is how many instances of a namespace, or of all with FleetWide, are between the start of an upload and
	// its outcome. It bounds the damage of a binary that does not start.
	maxRunning = 2
	// outcomeTimeout frees the place of an instance that reports no outcome.
	outcomeTimeout = protocol.UploadTimeout + time.Minute
	// retryPause follows an upload that had no effect.
	retryPause = time.Minute
)

// attempt is the upgrade of one manager process.
type attempt struct {
	instance, boot string
	until          time.Time
	// problem is why it had no effect; empty while it runs.
	problem string
}

// attempts has at most one attempt for each Cluster. The zero value is ready for use.
type attempts struct {
	mu        sync.Mutex
	byCluster map[types.NamespacedName]attempt
}

func (a *attempts) get(key types.NamespacedName, now time.Time) (attempt, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := a.byCluster[key]
	return t, now.Before(t.until)
}

// begin returns false if too many attempts are running in the namespace, which is empty for all.
func (a *attempts) begin(namespace string, key types.NamespacedName, r *protocol.Report, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.byCluster, func(_ types.NamespacedName, t attempt) bool { return !now.Before(t.until) })
	running := 0
	for other, t := range a.byCluster {
		if t.problem == "" && (namespace == "" || other.Namespace == namespace) {
			running++
		}
	}
	if running >= maxRunning {
		return false
	}
	if a.byCluster == nil {
		a.byCluster = map[types.NamespacedName]attempt{}
	}
	a.byCluster[key] = attempt{instance: r.Instance, boot: r.Boot, until: now.Add(outcomeTimeout)}
	return true
}

// postpone ends a running attempt, and delays the Cluster's next one.
func (a *attempts) postpone(key types.NamespacedName, problem string, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if t, ok := a.byCluster[key]; ok && t.problem == "" {
		t.problem, t.until = problem, now.Add(retryPause)
		a.byCluster[key] = t
	}
}

func (a *attempts) end(key types.NamespacedName) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.byCluster, key)
}

// settle ends a Cluster's attempt if it has an outcome. A failed one keeps its place until other Clusters can see the
// failure.
func (a *attempts) settle(key types.NamespacedName, in input, now time.Time) {
	t, _ := a.get(key, now)
	switch r := in.reports[t.instance]; {
	case in.failedElsewhere:
		a.end(key)
	case r == nil || r.Executable == nil:
	case r.Executable.Failed != nil && r.Executable.Failed.Hash == in.hash:
	case r.Boot != t.boot || r.Executable.Hash == in.hash && r.MySQL != nil:
		a.end(key)
	case r.Executable.Waiting != "":
		a.postpone(key, r.Executable.Waiting, now)
	}
}
