package claims

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// maxEarlier is the limit of status.adoption.earlierUIDs.
const maxEarlier = 16

// Record is the value of api.AnnotationClusterRecord. It is stored, so fields may only be added.
type Record struct {
	Flavor api.Flavor `json:"flavor"`
	// Mode is empty for asynchronous replication.
	Mode api.ReplicationMode `json:"mode,omitempty"`
	// Primary was promoted in Generation.
	Primary    string `json:"primary,omitempty"`
	Generation int64  `json:"generation,omitempty"`
	// Instances are the members that are neither diverged nor excluded. Latest is the highest ordinal ever used.
	Instances []string `json:"instances"`
	Latest    int32    `json:"latest"`
	// Earlier are the UIDs of the Clusters whose volumes this one adopted. A volume's state file names one of them until
	// its instance has started.
	Earlier []string `json:"earlier,omitempty"`
	// Recovery is a digest of spec.bootstrap.recovery; empty without one.
	Recovery string `json:"recovery,omitempty"`
	// Import is a digest of spec.bootstrap.initdb.import, or of its absence. Older operators did not record it.
	Import string `json:"import,omitempty"`
}

// RecordOf returns the annotation for a Cluster's retained PVCs. It is empty while the status does not know the primary,
// and the stored record must then be kept.
func RecordOf(c *api.Cluster) string {
	s := &c.Status
	r := Record{
		Flavor: c.Spec.Flavor, Primary: s.CurrentPrimary, Generation: s.CurrentPrimaryGeneration, Latest: s.LatestGeneratedNode,
		Earlier: s.AdoptedUIDs(), Recovery: recoveryDigest(c), Import: digest(c.Spec.Import()), Mode: recordedMode(c),
	}
	switch {
	case len(s.InstanceNames) == 0, s.CurrentPrimary == "" && s.AdoptedFrom == "":
		return ""
	case s.Adopting():
		r.Primary = s.Adoption.Primary
	}
	r.Instances = slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool {
		// An excluded instance may hold other transactions under the GTIDs of a recovered group.
		return name != r.Primary && (slices.Contains(s.DivergedInstances, name) || s.GroupReplication.Exclusion(name) != nil)
	})
	text, _ := json.Marshal(r) // strings and numbers always encode
	return string(text)
}

func recordedMode(c *api.Cluster) api.ReplicationMode {
	if mode := c.Spec.Replication.Mode; mode != api.ReplicationAsync {
		return mode
	}
	return ""
}

// readRecord returns nil if the PVC has no usable record.
func readRecord(claim *corev1.PersistentVolumeClaim) *Record {
	r := &Record{}
	if json.Unmarshal([]byte(claim.Annotations[api.AnnotationClusterRecord]), r) != nil || len(r.Instances) == 0 {
		return nil
	}
	return r
}

// excludes reports whether the recording Cluster had removed an instance or found it diverged.
func (r *Record) excludes(instance string, ordinal int32) bool {
	return r != nil && ordinal <= r.Latest && !slices.Contains(r.Instances, instance)
}

// newer orders the records of one Cluster. Nil is the oldest.
func (r *Record) newer(other *Record) bool {
	if r == nil || other == nil {
		return r != nil
	}
	return cmp.Or(cmp.Compare(r.Generation, other.Generation), cmp.Compare(r.Latest, other.Latest)) > 0
}

func recoveryDigest(c *api.Cluster) string {
	if c.Recovery() == nil {
		return ""
	}
	return digest(c.Recovery())
}

func digest[T api.RecoveryConfiguration | api.Import](part *T) string {
	text, _ := json.Marshal(part) // it was decoded from JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// InstanceOf returns the instance whose data or binary log volume a PVC is, judging by its name.
func InstanceOf(c *api.Cluster, claim *corev1.PersistentVolumeClaim) (instance string, ok bool) {
	instance = claim.Name
	if label := claim.Labels[api.LabelInstance]; claim.Name == api.BinlogPVCName(label) {
		instance = label
	}
	_, ok = c.InstanceOrdinal(instance)
	return instance, ok
}
