package jobs

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// annotationSettings on a Job is the settingsDigest of its Cluster when it was created.
const annotationSettings = "mysql.cnmsql.co/job-settings"

// settingsDigest identifies the stores, the jobTemplate and the inherited placement of a Cluster.
func settingsDigest(c *api.Cluster) string {
	all := []Settings{{Store: c.BackupStore(), Placement: InheritedPlacement(c)}}
	if c.Spec.Backup != nil {
		all[0].Template = c.Spec.Backup.JobTemplate
	}
	for _, e := range c.Spec.ExternalClusters {
		all = append(all, Settings{Store: e.Store})
	}
	text, _ := json.Marshal(all) // API types always encode
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Outdated reports whether the Cluster's stores or jobTemplate have changed since the Job was created. That is unknown,
// and so false, if c is nil or an earlier version created the Job.
func (s State) Outdated(c *api.Cluster) bool {
	return c != nil && s.settings != "" && s.settings != settingsDigest(c)
}

// Superseded reports whether an outdated Job has not started. It must be replaced: its Pod template is immutable, so it
// would wait with a mistake until its deadline.
func (s State) Superseded(c *api.Cluster) bool { return s.Waiting != "" && s.Outdated(c) }

// placementFields names the fields that restrict where a Job's Pod can run.
func placementFields(pod *corev1.PodSpec) string {
	fields := []string{"nodeSelector", "affinity", "tolerations", "resources"}
	var store string
	for _, v := range pod.Volumes {
		switch {
		case v.Ephemeral != nil:
			class := "scratch.storageClass"
			if name := v.Ephemeral.VolumeClaimTemplate.Spec.StorageClassName; name != nil {
				class += " (" + *name + ")"
			}
			fields = append(fields, "scratch.size", class)
		case v.Name == "store":
			store = ", and volumeStore.claimName"
		}
	}
	return "jobTemplate's " + strings.Join(fields, ", ") + store
}
