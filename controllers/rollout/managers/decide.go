package managers

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// input is what a decision is made from.
type input struct {
	cluster *api.Cluster
	// hash and architecture describe the operator's binary.
	hash, architecture string
	// reports has the reachable instances.
	reports map[string]*protocol.Report
	// failedElsewhere is true if a Cluster's status names the binary as failed.
	failedElsewhere bool
}

// decision is the status to write, and the instance that may get the binary, if any.
type decision struct {
	hashes    map[string]string
	failed    *api.FailedExecutable
	condition metav1.Condition
	next      string
}

func decide(in input) decision {
	c := in.cluster
	d := decision{hashes: map[string]string{}, failed: c.Status.FailedExecutable}
	if c.Hibernated() {
		return d.with(api.ReasonReconciled, "the Cluster is hibernated; its next Pods get the operator's instance manager")
	}
	var outdated, restart []string
	for _, name := range order(in) {
		r := in.reports[name]
		d.record(in, name)
		switch {
		case d.hashes[name] == in.hash:
		case r != nil && (r.Executable == nil || r.Executable.Architecture != in.architecture):
			restart = append(restart, name)
		default:
			outdated = append(outdated, name)
		}
	}
	switch f := d.failed; {
	case len(c.Status.InstanceNames) == 0:
		return d.pending("waiting for the first instance")
	case len(outdated)+len(restart) == 0:
		return d.with(api.ReasonReconciled, "all instances run the operator's instance manager")
	case f != nil && f.Hash == in.hash:
		return d.with(api.ReasonManagerUpgradeFailed, fmt.Sprintf("instance manager %.12s failed on %s: %s; install another operator image", f.Hash, f.Instance, f.Message))
	case len(outdated) == 0:
		return d.with(api.ReasonManagerRestartRequired, fmt.Sprintf("cannot be upgraded in place: %s; these managers are not built for %s; "+
			"kubectl cnmsql restart %s replaces them", strings.Join(restart, ", "), in.architecture, c.Name))
	case in.failedElsewhere:
		return d.with(api.ReasonManagerUpgradeFailed, fmt.Sprintf("instance manager %.12s failed in another Cluster (status.failedExecutable); "+
			"install another operator image", in.hash))
	}
	if why := blocker(in, outdated[0]); why != "" {
		return d.pending(outdated[0] + " is next, but " + why)
	}
	d.next = outdated[0]
	return d.pending("upgrading the instance manager of " + d.next)
}

// order lists the replicas, then the primary. Instances that are out of service come last, so that they hold up no other.
func order(in input) []string {
	s := &in.cluster.Status
	rank := func(name string) int {
		switch {
		case outOfService(in, name):
			return 2
		case name == s.CurrentPrimary:
			return 1
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(s.InstanceNames), func(a, b string) int { return rank(a) - rank(b) })
}

// outOfService reports whether an instance does not replicate, for a reason other than the new binary.
func outOfService(in input, name string) bool {
	s, r := &in.cluster.Status, in.reports[name]
	if slices.Contains(s.FencedInstances, name) || slices.Contains(s.DivergedInstances, name) {
		return true
	}
	faulty := s.Down(name) || slices.Contains(s.ReplicationBrokenInstances, name) || delayed(r) && !r.MySQL.Settled()
	return faulty && s.ExecutableHashByInstance[name] != in.hash
}

func delayed(r *protocol.Report) bool {
	return r != nil && r.MySQL != nil && r.MySQL.Replication.Delayed()
}

// lagsByDesign reports whether maxReadyLag keeps a delayed or never promoted replica from being Ready.
func lagsByDesign(c *api.Cluster, r *protocol.Report) bool {
	lag, known := r.Lag()
	return (delayed(r) || c.Spec.NeverPromotes(r.Instance)) && c.MaxReadyLag() > 0 && known && lag > c.MaxReadyLag()
}

// record notes what an instance runs and what has failed on it. An unreachable instance keeps its last hash.
func (d *decision) record(in input, name string) {
	var hash string
	switch r := in.reports[name]; {
	case r == nil:
		hash = in.cluster.Status.ExecutableHashByInstance[name]
	case r.Executable != nil:
		hash = r.Executable.Hash
		if f := r.Executable.Failed; f != nil && f.Hash == in.hash && (d.failed == nil || d.failed.Hash != in.hash) {
			d.failed = &api.FailedExecutable{Hash: in.hash, Instance: name, Message: fmt.Sprintf("%.400s", f.Message)}
		}
	}
	if hash != "" {
		d.hashes[name] = fmt.Sprintf("%.64s", hash)
	}
}

// blocker returns why an instance must not be upgraded now, or "". All others must be healthy, because the upgrade may
// cost this one a restart, and because an unhealthy one may be the binary's fault.
func blocker(in input, next string) string {
	c := in.cluster
	if r := in.reports[next]; r == nil {
		return "it is unreachable"
	} else if why := protocol.ExecBlocker(c, r); why != "" {
		return why
	} else if e := r.Executable; e.Hash == "" || e.Wanted != in.hash {
		return "it has not compared its binary with status.operatorExecutableHash yet"
	}
	var ready int32
	for _, name := range c.Status.InstanceNames {
		switch r := in.reports[name]; {
		case outOfService(in, name):
		case r == nil || r.Stopping || !r.MySQL.Settled() && !r.Leads():
			return name + " is not healthy"
		case onProbation(r, in.hash, c.MinReady()):
			return name + " has not run the new manager for minReadySeconds yet"
		case !lagsByDesign(c, r):
			ready++
		}
	}
	if c.Status.ReadyInstances < ready {
		return "not all instances are Ready"
	}
	return ""
}

func onProbation(r *protocol.Report, hash string, period time.Duration) bool {
	e := r.Executable
	return e != nil && e.Hash == hash && !e.UpgradedAt.IsZero() && r.ReadAt.Sub(e.UpgradedAt) < period
}

func (d decision) pending(message string) decision {
	return d.with(api.ReasonManagerUpgradePending, message)
}

// postponed withdraws the upload.
func (d decision) postponed(why string) decision {
	d = d.pending(d.next + " is next, but " + why)
	d.next = ""
	return d
}

func (d decision) with(reason, message string) decision {
	d.condition = metav1.Condition{Type: api.ConditionManagersUpToDate, Status: metav1.ConditionFalse, Reason: reason, Message: message}
	if reason == api.ReasonReconciled {
		d.condition.Status = metav1.ConditionTrue
	}
	return d
}

// applyTo sets this package's part of a status. The zero decision removes it.
func (d decision) applyTo(c *api.Cluster, hash string) {
	s := &c.Status
	s.OperatorExecutableHash, s.ExecutableHashByInstance, s.FailedExecutable = hash, d.hashes, d.failed
	if d.condition.Type == "" {
		meta.RemoveStatusCondition(&s.Conditions, api.ConditionManagersUpToDate)
		return
	}
	d.condition.ObservedGeneration = c.Generation
	meta.SetStatusCondition(&s.Conditions, d.condition)
}
