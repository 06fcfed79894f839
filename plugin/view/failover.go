package view

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"cnmsql.co/operator/controllers/topology/explain"
)

// Failover is the part of an explanation that predicts what happens if the primary dies now.
type Failover struct {
	Cluster string `json:"cluster"`
	Primary string `json:"primary"`
	// Steps are the predicted decisions, in order.
	Steps []explain.Step `json:"steps"`
	// Downtime is absent if no instance would be promoted.
	Downtime *explain.Downtime `json:"downtime,omitempty"`
	Notes    []string          `json:"notes,omitempty"`

	whole Explained
}

// NewFailover extracts it from an explanation. It returns an error if there is no prediction.
func NewFailover(e Explained) (Failover, error) {
	f := Failover{Cluster: e.Cluster, Primary: e.Primary, Steps: e.Failover, Downtime: e.Downtime, Notes: e.Notes, whole: e}
	switch {
	case e.Primary == "":
		return f, fmt.Errorf("%s has no primary to fail over from; see kubectl cnmsql explain", e.Cluster)
	case len(e.NotAsked) > 0:
		return f, fmt.Errorf("cannot simulate a failure of %s: %s could not be queried (%s)", e.Primary, strings.Join(e.NotAsked, ", "), strings.Join(e.Notes, "; "))
	case len(f.Steps) == 0:
		return f, fmt.Errorf("%s is being deleted: no instance would be promoted", e.Cluster)
	}
	return f, nil
}

// Text formats the prediction for the terminal.
func (f Failover) Text(on Screen) string {
	var b strings.Builder
	f.whole.headText(&b)
	for n, step := range f.Steps {
		o := step.Outcome
		fmt.Fprintf(&b, "\n%s would be promoted if %s\n", cmp.Or(o.Winner, "No instance"), step.Assuming)
		w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		because := o.Message
		if f.Downtime != nil && o.Progress != "" {
			// The operator's figures are older than those of the backlog row, and may contradict them.
			because = strings.Replace(because, "; "+o.Progress, "", 1)
		}
		if o.Election != nil {
			because = verdictAlone(o.Election)
		}
		_, _ = fmt.Fprintf(w, "  reason\t%s\n", because)
		if o.WaysOn != "" {
			_, _ = fmt.Fprintf(w, "  next\t%s\n", o.WaysOn)
		}
		if d := f.Downtime; d != nil && n == len(f.Steps)-1 {
			_, _ = fmt.Fprintf(w, "  backlog\t%s\n  downtime\t%s\n", backlogText(d), downtimeText(d))
			if d.Backlog > 0 && d.Wait != nil && d.Successor != f.Primary {
				_, _ = fmt.Fprintf(w, "  \t%s\n", resumeText(d, f.Primary))
			}
		}
		_ = w.Flush()
		if o.Election != nil {
			f.whole.electionText(&b, o.Election, on)
		}
	}
	f.whole.notesText(&b)
	return on.Fit(b.String())
}
