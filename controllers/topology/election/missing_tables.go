package election

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// unacceptedTables returns the tables that a replica lacks, and whether its promotion must wait for the user to accept that.
func unacceptedTables(view *plan.View, name string) (missing api.MissingTables, waits bool) {
	missing, lacks := view.Status.MissingTables[name]
	return missing, lacks && view.Cluster.Annotations[api.AnnotationAcceptMissingTables] != missing.ID
}

// LacksTables returns why a switchover to a replica needs the user's confirmation, or "".
func LacksTables(view *plan.View, name string) string {
	missing, waits := unacceptedTables(view, name)
	if !waits {
		return ""
	}
	return fmt.Sprintf("it lacks %s; re-clone it with kubectl cnmsql reinit %s %s, or %s", missing.Names, view.Cluster.Name, name, AcceptMissingTables(view, missing.ID))
}

// wouldLoseTables returns why a failover to a replica needs the user's confirmation, or "".
func wouldLoseTables(view *plan.View, i *snapshot.Instance, _ *candidate) string {
	missing, waits := unacceptedTables(view, i.Name)
	if !waits {
		return ""
	}
	return fmt.Sprintf("lacks %s, which the primary created without the binary log (bring the primary back, or %s)", missing.Names, AcceptMissingTables(view, missing.ID))
}

// AcceptMissingTables tells the user how to confirm a promotion.
func AcceptMissingTables(view *plan.View, lossID string) string {
	return fmt.Sprintf("allow a promotion without these tables with kubectl annotate --overwrite mysql %s %s=%s", view.Cluster.Name, api.AnnotationAcceptMissingTables, lossID)
}

// WithAllTables narrows a filter of successors to those that need no confirmation. A nil filter selects all.
func WithAllTables(view *plan.View, may func(*snapshot.Instance) bool) func(*snapshot.Instance) bool {
	return func(i *snapshot.Instance) bool { return (may == nil || may(i)) && LacksTables(view, i.Name) == "" }
}
