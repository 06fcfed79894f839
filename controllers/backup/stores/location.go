package stores

import (
	"crypto/sha256"
	"encoding/hex"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// labelClaim marks the Pods that mount one volume store. Its value is a hash, because a claim's name may be too long.
const labelClaim = "mysql.cnmsql.co/store-claim"

// Destination is the archive of c in s.
func Destination(c *api.Cluster, s protocol.Store) protocol.Destination {
	d := protocol.Destination{Store: s, Cluster: c.Name, Namespace: c.Namespace, ArchiveID: string(c.UID), Adopted: c.Status.AdoptedFrom}
	if adopted := c.Status.AdoptedUIDs(); len(adopted) > 1 {
		d.AdoptedEarlier = adopted[1:]
	}
	if r := c.Status.Recovery; r != nil {
		d.Parent, d.ParentEnd, d.ParentBackup = r.ArchiveID, r.EndGTID, r.BackupID
	}
	return d
}

// SecretNames lists the Secrets that s refers to, sorted and without duplicates.
func SecretNames(s api.Store) []string {
	var values []value
	if s.ObjectStore != nil {
		values = objectStoreValues(s.ObjectStore, &protocol.Store{})
	}
	if s.VolumeStore != nil {
		values = append(values, value{from: s.VolumeStore.EncryptionKey})
	}
	var names []string
	for _, v := range values {
		if v.from != nil {
			names = append(names, v.from.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// SameLocation reports whether a and b are set and name the same directory, whatever their credentials and keys.
func SameLocation(a, b api.Store) bool {
	return a.IsSet() && URL(a) == URL(b) && endpoint(a) == endpoint(b)
}

// URL is s3://<bucket>, gs://<bucket>, azure://<account>/<container> or pvc://<claim>, followed by the path and the
// elements. It is empty if s is not set.
func URL(s api.Store, elements ...string) string {
	below := path.Join(elements...)
	switch {
	case s.ObjectStore != nil:
		return objectURL(s.ObjectStore, below)
	case s.VolumeStore != nil:
		return "pvc://" + path.Join(s.VolumeStore.ClaimName, s.VolumeStore.Path, below)
	}
	return ""
}

// endpoint leaves out the scheme: turning on TLS does not move the data.
func endpoint(s api.Store) string {
	if s.ObjectStore == nil {
		return ""
	}
	address := strings.ToLower(s.ObjectStore.Endpoint)
	address = strings.TrimPrefix(strings.TrimPrefix(address, "https://"), "http://")
	return strings.TrimRight(address, "/")
}

// NeedsOneNode reports whether the Pods that mount a claim must run on the same node.
func NeedsOneNode(claim *corev1.PersistentVolumeClaim) bool {
	return !slices.Contains(claim.Spec.AccessModes, corev1.ReadWriteMany)
}

// ShareNode schedules pod on the node of the other Pods that mount claim, which may be ReadWriteOnce. The first such
// Pod can go anywhere, because it matches its own affinity term.
func ShareNode(pod *corev1.PodTemplateSpec, claim string) {
	sum := sha256.Sum256([]byte(claim))
	hash := hex.EncodeToString(sum[:8])
	metav1.SetMetaDataLabel(&pod.ObjectMeta, labelClaim, hash)
	affinity := pod.Spec.Affinity.DeepCopy()
	if affinity == nil {
		affinity = &corev1.Affinity{}
	}
	if affinity.PodAffinity == nil {
		affinity.PodAffinity = &corev1.PodAffinity{}
	}
	required := &affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	*required = append(*required, corev1.PodAffinityTerm{
		LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{labelClaim: hash}},
		TopologyKey:   corev1.LabelHostname,
	})
	pod.Spec.Affinity = affinity
}
