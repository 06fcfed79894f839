package view

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
)

// repairNotes describes an instance's automatic re-clone, and where its errant transactions are. r may be nil.
func repairNotes(r *api.Repair) []string {
	if r == nil {
		return nil
	}
	var what string
	switch r.State {
	case api.RepairRefused:
		what = "is refused"
	case api.RepairGaveUp:
		what = "was given up"
	case api.RepairRecloning:
		what = "has started"
	case api.RepairEnded:
		what = "is over"
	case api.RepairDelayed, api.RepairPending:
		what = "is waiting"
	default:
		what = "is " + string(r.State) // from a newer operator
	}
	notes := []string{fmt.Sprintf("automatic re-clone (%s; %d of %d attempts used) %s: %s", r.Cause, len(r.Attempts), api.MaxAutoReinits, what, r.Message)}
	if e := r.Errant; e != nil && e.File != "" {
		notes = append(notes, fmt.Sprintf("errant transactions are saved in %s on %s", e.File, e.Holder))
	}
	switch e := r.Errant; {
	case e == nil || e.Problem == "":
	case e.File == "":
		notes = append(notes, "errant transactions are not saved: "+e.Problem)
	default:
		notes = append(notes, "not all errant transactions were saved: "+e.Problem)
	}
	return notes
}
