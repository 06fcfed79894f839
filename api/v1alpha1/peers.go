package v1alpha1

import "slices"

// SkippedPeers returns the replicas whose lease confirmation the current primary does not need: they are down, and
// primaryKnows does not list them. It returns none until the operator has finished the primary's promotion, because that
// resets primaryKnows.
func (s *ClusterStatus) SkippedPeers() []string {
	promoting := s.PrimaryTransition != nil && s.PrimaryTransition.Generation <= s.CurrentPrimaryGeneration
	if s.PrimaryKnowsID == 0 || len(s.PrimaryKnows) == 0 || promoting {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.DownInstances), func(name string) bool { return slices.Contains(s.PrimaryKnows, name) })
}
