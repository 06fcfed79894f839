package view

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/controllers/topology/explain"
)

// backlogText describes what the successor has left to apply.
func backlogText(d *explain.Downtime) string {
	text := fmt.Sprintf("transactions that %s has not applied: %d", d.Successor, d.Backlog)
	switch {
	case d.Backlog == 0:
		return "none"
	case d.Apply == nil:
		return text + "; " + d.Unknown + "; kubectl cnmsql status shows what it is applying"
	case d.Extrapolated:
		return text + "; about " + roundedUp(d.Apply.Duration) + " at the measured rate, longer if they include DDL or larger ones"
	}
	return text + "; it applied them within " + roundedUp(d.Apply.Duration)
}

// downtimeText describes how long writes would stop.
func downtimeText(d *explain.Downtime) string {
	total := func(wait *metav1.Duration) string { return roundedUp(max(wait.Duration, d.Apply.Duration)) }
	switch {
	case d.Apply == nil:
		return unknown + ", because of the backlog"
	case d.Wait == nil:
		return roundedUp(d.Apply.Duration) + " for the backlog, plus the group's failure detection and election"
	case d.NodeLossWait == nil:
		return total(d.Wait) + " more, plus the election and promotion"
	}
	return fmt.Sprintf("%s if mysqld crashes, %s if its node is lost, plus the election and promotion", total(d.Wait), total(d.NodeLossWait))
}

// resumeText describes whether the primary can end the downtime early.
func resumeText(d *explain.Downtime, primary string) string {
	if until := d.ResumeOnRequestUntil; until != nil {
		return fmt.Sprintf("until %s, %s takes the role back only if you promote it", until.UTC().Format(time.RFC3339), primary)
	}
	return "it can be shorter if " + primary + " restarts first and takes the role back"
}

func roundedUp(d time.Duration) string { return age(d + time.Second - 1) }
