package election

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// NoInstance returns a message if the name is not an instance of the Cluster, and "" otherwise.
func NoInstance(view *plan.View, name string) string {
	return when(view.Instance(name) == nil || !view.IsMember(name), fmt.Sprintf("there is no instance %q", name))
}

// LossOf returns what promoting an instance would lose, or why it cannot be promoted even with an accepted loss.
func LossOf(view *plan.View, to string) (l durability.Loss, problem string) {
	i := view.Instance(to)
	if why := IneligibleWithoutHandoff(view, i); why != "" {
		return l, to + " " + why
	}
	return durability.ForcedLoss(view, i)
}
