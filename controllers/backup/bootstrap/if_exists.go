package bootstrap

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const fieldIfExists = "spec.bootstrap.recoverIfExists"

// ownSource is the Cluster's own name in its own store.
func ownSource(c *api.Cluster) *Source {
	from := api.BackupReference{Source: c.Name, ArchiveID: c.Spec.Bootstrap.RecoverIfExists.ArchiveID}
	return &Source{BackupReference: from, Field: fieldIfExists, cluster: c, begin: beginSuccessor}
}

func beginSuccessor(c *api.Cluster) (protocol.Recovery, error) {
	return protocol.Recovery{
		Target:    protocol.Target{Kind: protocol.TargetLatest},
		Successor: &protocol.Successor{Namespace: c.Namespace, CreatedAt: c.CreationTimestamp.UTC()},
	}, nil
}

// initialized is the condition Recovered if recoverIfExists found no archive, and otherwise nil. It outlasts the instance
// that reported that. Adopted volumes report what an earlier Cluster found, so they do not count.
func (p Progress) initialized() *metav1.Condition {
	before := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionRecovered)
	empty := before != nil && before.Reason == api.ReasonNoArchive
	for _, report := range p.Reports {
		empty = empty || report != nil && report.Recovered != nil && report.Recovered.Automatic && report.Recovered.BackupID == ""
	}
	if !empty || p.Cluster.Status.AdoptedFrom != "" {
		return nil
	}
	return condition(metav1.ConditionFalse, api.ReasonNoArchive, "initialized by initdb, because the store had no archive named "+p.Cluster.Name)
}
