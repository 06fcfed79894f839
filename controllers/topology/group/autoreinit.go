package group

import api "cnmsql.co/operator/api/v1alpha1"

// KeptCommits holds for every election and restart. A restart that gives up commits excludes every instance that may
// have them.
func (j judge) KeptCommits(earlier *api.AutoReinitStatus) bool {
	return earlier.Generation < j.p.Status.CurrentPrimaryGeneration
}

// WithinPrimary holds for a member of the agreed view: the group admits only a server whose transactions it has.
func (j judge) WithinPrimary(name string) bool {
	view := j.p.View
	return Agreed(view).Member(name) != nil && online(view, view.Instance(name)) && !view.Diverged(name)
}
