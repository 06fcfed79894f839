package health

import (
	"cmp"
	"fmt"
	"time"

	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// recoveryProgress describes a step of a recovery; it is empty for any other step.
func recoveryProgress(name string, pr *protocol.Provision) string {
	switch percent := Percent(pr); {
	case pr.Snapshot != "":
		return name + " is waiting for a volume from VolumeSnapshot " + pr.Snapshot
	case pr.Step == protocol.StepPlanning:
		return name + " is planning the recovery"
	case pr.Step == protocol.StepRestoring:
		return fmt.Sprintf("%s is restoring the base backup (%d %%%s)", name, percent, timeLeft(pr.Recovery))
	case pr.Step != protocol.StepReplaying:
		return ""
	case pr.Recovery == nil || pr.Recovery.CommitTime.IsZero():
		return fmt.Sprintf("%s is replaying binary logs (%d %%)", name, percent)
	default:
		return fmt.Sprintf("%s is replaying binary logs (%d %%, at %s%s)", name, percent, pr.Recovery.CommitTime.UTC().Format(time.RFC3339), timeLeft(pr.Recovery))
	}
}

// timeLeft returns the text that follows a step's percentage. It is empty below a minute, and for nil.
func timeLeft(p *protocol.Progress) string {
	if p == nil || p.SecondsLeft < 60 {
		return ""
	}
	return fmt.Sprintf(", about %d min left", p.SecondsLeft/60)
}

// Percent is the percentage of the current step, in steps of ten to limit status writes.
func Percent(pr *protocol.Provision) int32 {
	if pr.Recovery != nil {
		return pr.Recovery.Percent / 10 * 10
	}
	return pr.Percent / 10 * 10
}

// Progress describes the progress of an instance's provisioning.
func Progress(name string, i *snapshot.Instance) string {
	switch {
	case i == nil || i.Pod == nil:
		return name + " is being created"
	case i.Report == nil || i.Report.Provision.Unseen():
		return name + " is starting"
	case i.Report.Provision != nil:
		pr := i.Report.Provision
		switch {
		case pr.Step == protocol.StepCloning && pr.Percent > 0:
			return cloneProgress(name, pr)
		case pr.Step == protocol.StepCheckingSource:
			return name + " is checking the source"
		case pr.Step == protocol.StepImporting:
			return fmt.Sprintf("%s is importing the logical backup (%d %%%s)", name, Percent(pr), timeLeft(pr.Recovery))
		case pr.Step == protocol.StepChecking:
			return fmt.Sprintf("%s is checking the imported tables (%d %%%s)", name, Percent(pr), timeLeft(pr.Recovery))
		case pr.Step == protocol.StepDumping:
			return fmt.Sprintf("%s is copying the source's tables (about %d %%)", name, Percent(pr))
		}
		return cmp.Or(recoveryProgress(name, pr), name+" is "+pr.Step)
	case i.Report.MySQL == nil:
		return name + " is starting its server"
	}
	return name + " is applying its role"
}
