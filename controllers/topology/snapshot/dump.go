package snapshot

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// Dump encodes a snapshot as JSON, with the rules' inputs and nothing else of the Cluster: no environment, parameters
// or bootstrap SQL. Statements and rows quoted in server errors are redacted.
func (s Snapshot) Dump() ([]byte, error) {
	s.Cluster = ruleInputs(s.Cluster)
	raw, err := json.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("encoding the snapshot: %w", err)
	}
	var tree any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		return nil, fmt.Errorf("encoding the snapshot: %w", err)
	}
	raw, err = json.Marshal(withoutData(tree))
	if err != nil {
		return nil, fmt.Errorf("encoding the snapshot: %w", err)
	}
	return raw, nil
}

// Parse decodes the output of Dump. An unknown field is an error, because ignoring it would change the snapshot.
func Parse(raw []byte) (Snapshot, error) {
	s := Snapshot{}
	if err := decodeStrict(raw, &s); err != nil {
		return s, fmt.Errorf("reading the snapshot: %w", err)
	}
	if s.Cluster == nil || s.Cluster.Name == "" || s.Now.IsZero() {
		return s, fmt.Errorf("not a snapshot: the fields now and cluster.metadata.name are required")
	}
	for n, i := range s.Instances {
		if _, ok := s.Cluster.InstanceOrdinal(i.Name); !ok {
			return s, fmt.Errorf("instances[%d]: %q is not an instance of %s", n, i.Name, s.Cluster.Name)
		}
		if slices.ContainsFunc(s.Instances[:n], func(before Instance) bool { return before.Name == i.Name }) {
			return s, fmt.Errorf("instances[%d]: %s is listed twice", n, i.Name)
		}
	}
	s.Resolve(protocol.TimelineOf(&s.Cluster.Status))
	return s, nil
}

// ruleInputs strips a Cluster down to what the rules read.
func ruleInputs(c *api.Cluster) *api.Cluster {
	all := c.DeepCopy()
	kept := &api.Cluster{TypeMeta: all.TypeMeta, Status: all.Status}
	kept.ObjectMeta = metav1.ObjectMeta{
		Namespace: all.Namespace, Name: all.Name, UID: all.UID, Generation: all.Generation, ResourceVersion: all.ResourceVersion,
		CreationTimestamp: all.CreationTimestamp, DeletionTimestamp: all.DeletionTimestamp, ManagedFields: requests.Managers(all),
		Finalizers: all.Finalizers,
	}
	for key, value := range all.Annotations {
		if strings.HasPrefix(key, api.GroupVersion.Group+"/") {
			metav1.SetMetaDataAnnotation(&kept.ObjectMeta, key, value)
		}
	}
	s := all.Spec
	kept.Spec = api.ClusterSpec{
		Flavor: s.Flavor, ImageName: s.ImageName, Instances: s.Instances, MinSyncReplicas: s.MinSyncReplicas, MaxSyncReplicas: s.MaxSyncReplicas,
		MySQL: api.MySQLConfiguration{SemiSync: s.MySQL.SemiSync}, Replication: s.Replication,
		MaxSwitchoverDelay: s.MaxSwitchoverDelay, FailoverDelay: s.FailoverDelay, SmartShutdownTimeout: s.SmartShutdownTimeout,
		EnablePrimaryLease: s.EnablePrimaryLease, EnablePDB: s.EnablePDB, EnableSwitchoverOnDrain: s.EnableSwitchoverOnDrain, NodeMaintenanceWindow: s.NodeMaintenanceWindow, FailoverPolicy: s.FailoverPolicy,
	}
	kept.Spec.VolumeRetention, kept.Spec.Replica = s.VolumeRetention, s.Replica
	if source := s.ReplicaSource(); source != nil {
		kept.Spec.Replica.Seed = s.SeedMethod()
		kept.Spec.ExternalClusters = []api.ExternalCluster{{Name: source.Name}}
	}
	kept.Spec.ImageCatalogRef, kept.Spec.PrimaryUpdateStrategy = s.ImageCatalogRef, s.PrimaryUpdateStrategy
	kept.Spec.MaintenanceWindows, kept.Spec.Profile = s.MaintenanceWindows, s.Profile
	if r := kept.Status.Rollout; r != nil {
		r.Stable, r.TargetInputs = onlyImage(c, r.Stable), onlyImage(c, r.TargetInputs)
		for n := range r.Superseded {
			r.Superseded[n].Inputs = onlyImage(c, r.Superseded[n].Inputs)
		}
	}
	return kept
}

// onlyImage strips a revision's inputs, which include the environment and the parameters, down to the image.
func onlyImage(c *api.Cluster, inputs string) string {
	built, ok := c.WithInputs(inputs)
	if !ok {
		return ""
	}
	return (&api.Cluster{Spec: api.ClusterSpec{ImageName: built.Spec.ImageName}}).RevisionInputs()
}

// The user data that servers quote in errors, and its replacement.
var quoted = []struct {
	what *regexp.Regexp
	left string
}{
	{regexp.MustCompile(`(?s)Default database: '.*`), "(the statement is left out)"},
	{regexp.MustCompile(`(?s)Query: '.*`), "(the statement is left out)"},
	{regexp.MustCompile(`(?s)Duplicate entry '.*?' for key`), "Duplicate entry '…' for key"},
}

// withoutData redacts user data from every text.
func withoutData(tree any) any {
	switch v := tree.(type) {
	case string:
		for _, q := range quoted {
			v = q.what.ReplaceAllString(v, q.left)
		}
		return v
	case []any:
		for n := range v {
			v[n] = withoutData(v[n])
		}
	case map[string]any:
		for key := range v {
			v[key] = withoutData(v[key])
		}
	}
	return tree
}

func decodeStrict(raw []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	return d.Decode(into)
}

// Durations are encoded as text, such as "5s". The types below mirror the real ones without their methods.
type (
	plainSnapshot Snapshot
	plainInstance Instance
	plainLease    Lease

	timedSnapshot struct {
		plainSnapshot
		Patience *metav1.Duration `json:"patience,omitempty"`
	}
	timedInstance struct {
		plainInstance
		Age    *metav1.Duration `json:"age,omitempty"`
		Unread *metav1.Duration `json:"unread,omitempty"`
	}
	timedLease struct {
		plainLease
		Unchanged *metav1.Duration `json:"unchanged,omitempty"`
	}
)

func written(d time.Duration) *metav1.Duration {
	if d == 0 {
		return nil
	}
	return &metav1.Duration{Duration: d}
}

func read(d *metav1.Duration) time.Duration {
	if d == nil {
		return 0
	}
	return d.Duration
}

// MarshalJSON writes the snapshot with its durations as text.
func (s Snapshot) MarshalJSON() ([]byte, error) {
	return json.Marshal(timedSnapshot{plainSnapshot(s), written(s.Patience)})
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (s *Snapshot) UnmarshalJSON(raw []byte) error {
	t := timedSnapshot{}
	err := decodeStrict(raw, &t)
	*s = Snapshot(t.plainSnapshot)
	s.Patience = read(t.Patience)
	return err
}

// MarshalJSON writes the instance with its durations as text.
func (i Instance) MarshalJSON() ([]byte, error) {
	return json.Marshal(timedInstance{plainInstance(i), written(i.Age), written(i.Unread)})
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (i *Instance) UnmarshalJSON(raw []byte) error {
	t := timedInstance{}
	err := decodeStrict(raw, &t)
	*i = Instance(t.plainInstance)
	i.Age, i.Unread = read(t.Age), read(t.Unread)
	return err
}

// MarshalJSON writes the lease with its durations as text.
func (l Lease) MarshalJSON() ([]byte, error) {
	return json.Marshal(timedLease{plainLease(l), written(l.Unchanged)})
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (l *Lease) UnmarshalJSON(raw []byte) error {
	t := timedLease{}
	err := decodeStrict(raw, &t)
	*l = Lease(t.plainLease)
	l.Unchanged = read(t.Unchanged)
	return err
}
