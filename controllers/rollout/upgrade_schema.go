package rollout

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// RehearsalPodName is the name of the Pod in which the operator rehearses a Cluster's change of series.
func RehearsalPodName(c *api.Cluster) string { return c.Name + "-rehearsal" }

func rehearsing(v UpgradeVerdict) bool { return v.Rehearse }

func skipsSchemaCheck(c *api.Cluster) bool {
	return c.Annotations[api.AnnotationSkipSchemaCheck] == c.WantedImage()
}

func skipAdvice(c *api.Cluster) string {
	return fmt.Sprintf("To upgrade regardless, run kubectl annotate --overwrite mysql %s %s=%s", c.Name, api.AnnotationSkipSchemaCheck, c.WantedImage())
}

func (c change) planRehearsal() (rehearse bool, warning string) {
	primary, unchecked := c.Cluster.Status.CurrentPrimary, "the upgrade to "+series(c.target)+" was not rehearsed, because "
	switch impossible, _ := c.unsupported(); {
	case impossible != "" || c.Reports[primary] == nil: // other blockers apply
		return false, ""
	case skipsSchemaCheck(c.Cluster):
		return false, unchecked + "of the annotation " + api.AnnotationSkipSchemaCheck
	case c.Rehearsal.Result != nil:
		return true, strings.Join(c.Rehearsal.Result.Warnings, " ")
	}
	return true, ""
}

func (c change) incompatibleSchema() (reason, message string) {
	const mostProblems = 4
	pod, trouble, result := RehearsalPodName(c.Cluster), c.Rehearsal.Trouble, c.Rehearsal.Result
	if result != nil {
		trouble = result.Error
	}
	switch {
	case trouble != "":
		return api.ReasonTrialFailed, fmt.Sprintf("the rehearsal in the Pod %s has no result, and will be retried: %s. %s", pod, strings.TrimSuffix(trouble, "."), skipAdvice(c.Cluster))
	case c.Rehearsal.Reading != "":
		return api.ReasonUpgradeCheckPending, c.Rehearsal.Reading
	case result == nil:
		return api.ReasonUpgradeCheckPending, fmt.Sprintf("rehearsing the upgrade to %s in the Pod %s", series(c.target), pod)
	case len(result.Problems) > 0:
		return api.ReasonIncompatibleSchema, fmt.Sprintf("these would not work on %s %s: %s The upgrade continues once they are fixed; kubectl logs %s lists all",
			c.target.Dialect().Name, series(c.target), shortlist.Join(result.Problems, mostProblems, " ", " There are at least %d more problems."), pod)
	}
	return "", ""
}

// LostTables returns why a rollout must not pass an upgraded instance, or nothing. before has the tables that could not
// be opened before the upgrade.
func LostTables(c *api.Cluster, instance string, r *protocol.Report, before protocol.TableCheck) (reason, message string) {
	switch {
	case skipsSchemaCheck(c) || r == nil:
		return "", ""
	case r.Upgrade == nil || r.Upgrade.Tables == nil:
		return api.ReasonUpgradeCheckPending, "opening its tables"
	case r.Upgrade.Tables.Error != "":
		return api.ReasonUpgradeCheckPending, "opening its tables will be retried: " + r.Upgrade.Tables.Error
	}
	now := r.Upgrade.Tables
	lost := slices.DeleteFunc(slices.Clone(now.Unreadable), func(name string) bool { return slices.Contains(before.Unreadable, name) })
	count := max(len(lost), now.Count-before.Count)
	if count == 0 {
		return "", ""
	}
	remedy := "Revert the image, re-clone " + instance + " and change the tables, or drop them"
	if instance == c.Status.CurrentPrimary {
		remedy = "Drop them, or recover the backup from before the upgrade"
	}
	return api.ReasonIncompatibleSchema, fmt.Sprintf("%s cannot open these tables after its upgrade: %s. %s. %s", instance, shortlist.Sample(lost, count), remedy, skipAdvice(c))
}
