package sim

import api "cnmsql.co/operator/api/v1alpha1"

// Hibernate is not in Kinds: if the primary is lost for good during hibernation, the operator waits for it for longer
// than a run lasts.
const Hibernate FaultKind = "a person hibernates the Cluster"

// hibernate requests that all instances stop. The returned function wakes them.
func (w *World) hibernate() (repair func()) {
	ask := func(value string) {
		w.api.annotate(map[string]*string{api.AnnotationHibernation: &value})
		w.wakeOperator()
	}
	ask("on")
	return func() { ask("off") }
}
