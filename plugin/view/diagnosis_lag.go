package view

import (
	"cmp"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// LagCause classifies why a replica lags.
type LagCause string

// The causes.
const (
	VolumeNotWritable LagCause = api.ReasonVolumeNotWritable
	ApplierFailed     LagCause = "ApplierFailed"
	Paused            LagCause = "Paused"
	ApplierStopped    LagCause = "ApplierStopped"
	Disconnected      LagCause = "Disconnected"
	Delayed           LagCause = "Delayed"
	Locked            LagCause = "Locked"
	DDL               LagCause = "DDL"
	LargeTransaction  LagCause = "LargeTransaction"
	SlowReceiver      LagCause = "SlowReceiver"
	Overloaded        LagCause = "Overloaded"
	Unknown           LagCause = "Unknown"
)

// Lag is why a replica lags.
type Lag struct {
	Cause   LagCause `json:"cause"`
	Message string   `json:"message"`
	// Seconds is absent if the lag is not measured, as in a group.
	Seconds int64 `json:"seconds,omitempty"`
	// Blockers are the sessions that hold the lock, or that may.
	Blockers []int64 `json:"blockers,omitempty"`
}

func because(cause LagCause, format string, args ...any) *Lag {
	return &Lag{Cause: cause, Message: fmt.Sprintf(format, args...)}
}

// rule returns nil if it does not apply.
type rule func(replicaReading) *Lag

// The first rule that applies names the cause. The reportRules need no sessions.
var (
	reportRules  = []rule{cannotWrite, applierFailed, channelHeld}
	sessionRules = []rule{locked, runsDDL, largeTransaction, backlog}
)

// Lag returns nil for an instance that does not lag.
func (r Readings) Lag(c *api.Cluster, name string) *Lag {
	if e, replicates := r.replica(c, name); replicates {
		return e.first(slices.Concat(reportRules, sessionRules))
	}
	return nil
}

func (e replicaReading) first(rules []rule) *Lag {
	for _, applies := range rules {
		if l := applies(e); l != nil {
			l.Seconds = int64(e.lag.Seconds())
			return l
		}
	}
	return nil
}

func cannotWrite(e replicaReading) *Lag {
	if e.storageProblem == "" || !e.lags() {
		return nil
	}
	return because(VolumeNotWritable, "%s", e.storageProblem)
}

func applierFailed(e replicaReading) *Lag {
	if fault := e.channel.Fault(); fault != nil && fault.Applier {
		return because(ApplierFailed, "%s", fault)
	}
	if e.group.ApplierErrno != 0 {
		return because(ApplierFailed, "its applier stopped with error %d", e.group.ApplierErrno)
	}
	return nil
}

func channelHeld(e replicaReading) *Lag {
	switch c, known := e.channel, e.server != nil && e.server.Replication != nil; {
	case c.Paused:
		return because(Paused, "its applier is paused for a snapshot backup or for verify, and resumes by itself")
	case known && !c.SQLRunning:
		return because(ApplierStopped, "its applier is stopped, without an error")
	case known && !e.sourceFailed && c.Broken():
		return because(Disconnected, "%s", c.Fault())
	case known && !e.sourceFailed && !c.Connected && e.unapplied == 0:
		return because(Disconnected, "its receiver is not connected to the primary: %s", cmp.Or(c.Unconnected(), "it is stopped or still connecting"))
	case e.delay > 0 && e.lags() && e.lag <= e.delay+e.noise():
		return because(Delayed, "it is configured to apply transactions %s late", e.delay)
	}
	return nil
}

// backlog judges by where the missing transactions are.
func backlog(e replicaReading) *Lag {
	switch {
	case !e.lags():
		return nil
	case !e.sourceFailed && e.channel.Queueing && e.channel.HeartbeatAgeMillis >= LagsFrom.Milliseconds():
		return because(SlowReceiver, "it has been receiving one transaction for %ds: that is large, or the network or its disk is slow", e.channel.HeartbeatAgeMillis/1000)
	case !e.sourceFailed && e.unreceived > e.unapplied:
		return because(SlowReceiver, "its receiver is behind (transactions not received: %d, not applied: %d): a large transaction, a slow network or a slow disk",
			e.unreceived, e.unapplied)
	case e.sample == nil && e.unapplied > 0:
		return because(Unknown, "its applier is behind (transactions not applied: %d); its sessions were not checked for a lock", e.unapplied)
	case e.sample == nil:
		return because(Unknown, "the cause is unknown, because its sessions were not read")
	case len(e.sample.Notes) > 0:
		return because(Unknown, "its sessions show no cause, but: %s", e.sample.Notes[0])
	case e.delay > 0:
		return because(Delayed, "it is configured to apply transactions %s late; the rest is a pause in the primary's writes, "+
			"as during a restart, or an applier that does not keep up", e.delay)
	case e.unapplied > 0 && e.untimedStatement() != "":
		return because(Unknown, "its applier is behind%s (transactions not applied: %d), and the server does not report how long its statement has run: %s",
			onTables(e.appliedTables()), e.unapplied, e.untimedStatement())
	case e.unapplied > 0:
		return because(Overloaded, "its applier is behind%s (transactions not applied: %d), and waits for no lock or large transaction now; %s",
			onTables(e.appliedTables()), e.unapplied,
			cmp.Or(e.keylessHint(e.appliers()...), "unless the lag is falling, check its CPU, disk and applier workers"))
	case e.compared:
		return because(Unknown, "it has all of the primary's transactions, and %s", cmp.Or(e.oldHeartbeat, "only its heartbeat is old"))
	}
	return because(Unknown, "its applier has no lock wait or large transaction; check its source, the network and its load")
}
