package failover

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// expansionTimeout is how long a failover waits for the expansion of the primary's full volume. The kubelet alone
	// takes up to 90 s. A PVC does not show that its file system needs a restart to grow, so this ends that wait too.
	expansionTimeout = 3 * time.Minute
	// resumeTimeout is how long it then waits for mysqld, which retries a write to its binary log once a minute.
	resumeTimeout = 75 * time.Second
)

// expansionStage returns the stage that the primary's server process is in, or "" if no expansion was seen. A stage never
// recurs during one failure, so a storage driver that fails and retries cannot postpone the failover for ever.
// Each stage restarts the failure timer. After an expansion, that gives the manager time to report the new space.
func expansionStage(last *api.PrimaryOpening, process string, i *snapshot.Instance) (stage api.ExpansionStage) {
	if last != nil && last.Server == process {
		stage = last.Expansion
	}
	switch {
	case stage == api.ExpansionFinished, i.Stopping():
		return stage
	case fullVolumesGrow(i):
		return api.ExpansionRunning
	case stage == api.ExpansionRunning:
		return api.ExpansionFinished
	}
	return ""
}

// expansionWait returns why and how much longer a failover waits for an expansion. left is not positive if it does not wait.
func expansionWait(p *plan.Plan, i *snapshot.Instance) (why string, left time.Duration) {
	o := p.Status.PrimaryOpening
	if o == nil || i.Stopping() {
		return "", 0
	}
	elapsed := p.Snapshot.Now.Sub(o.Since.Time)
	switch {
	case o.Expansion == api.ExpansionRunning:
		return "a failover waits up to " + expansionTimeout.String() + " for the volume's expansion", expansionTimeout - elapsed
	case o.Expansion == api.ExpansionFinished && onlyStalled(i):
		return "a failover waits up to " + resumeTimeout.String() + " for that, because the volume was expanded", resumeTimeout - elapsed
	}
	return "", 0
}

// fullVolumesGrow reports whether the instance has a full volume, and expansions under way will fix all that are full or faulty.
func fullVolumesGrow(i *snapshot.Instance) bool {
	full := false
	for _, v := range i.Report.Volumes {
		if faulty(v) || v.Full && !grows(i, v) {
			return false
		}
		full = full || v.Full
	}
	return full
}

// onlyStalled reports whether the instance's volumes work and have space, but mysqld has not resumed writing.
func onlyStalled(i *snapshot.Instance) bool {
	unusable := slices.ContainsFunc(i.Report.Volumes, func(v protocol.Volume) bool { return v.Full || faulty(v) })
	return !unusable && slices.ContainsFunc(i.Report.Volumes, func(v protocol.Volume) bool { return v.Stalled })
}

// faulty reports whether a volume has a problem that more space does not fix. A full one may also hang or fail writes.
func faulty(v protocol.Volume) bool {
	return v.ReadOnly || !v.Full && (v.Hangs || v.Error != "")
}

// grows reports whether the PVC of a reported volume is being expanded online.
func grows(i *snapshot.Instance, reported protocol.Volume) bool {
	claim := i.Name
	if reported.Name == protocol.VolumeBinlog {
		claim = api.BinlogPVCName(i.Name)
	}
	return slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return v.Name == claim && v.Growing })
}
