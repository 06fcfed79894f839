package v1alpha1

import "slices"

// LabelNeverPromote is "true" on the Pods of the instances in failoverPolicy.neverPromote.
const LabelNeverPromote = "mysql.cnmsql.co/never-promote"

// NeverPromotes reports whether failoverPolicy.neverPromote lists an instance.
func (s *ClusterSpec) NeverPromotes(instance string) bool {
	return s.FailoverPolicy != nil && slices.Contains(s.FailoverPolicy.NeverPromote, instance)
}
