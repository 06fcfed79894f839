package passwords

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// recordType marks the record's Secret, so that a user's Secret of that name is never written.
	recordType corev1.SecretType = "mysql.cnmsql.co/applied-passwords"
	recordKey  string            = "record.json"
)

// record is what has been applied, and what is in progress. It is stored: add fields, never change them.
type record struct {
	ClusterUID string `json:"clusterUID"`
	// AdoptedFrom is status.adoptedFrom, once the adoption has been taken into account.
	AdoptedFrom string           `json:"adoptedFrom,omitempty"`
	Accounts    map[string]entry `json:"accounts"`
	Superuser   bool             `json:"superuser,omitempty"`
	// SuperuserPhase is add until the primary has applied Superuser, then use until all instances have.
	SuperuserPhase protocol.RotationPhase `json:"superuserPhase,omitempty"`
	// LocalRoot is protocol.Passwords.LocalRoot. It stays set.
	LocalRoot bool `json:"localRoot,omitempty"`
	// Reconnect is the replica that is switching to the new replication password.
	Reconnect      string    `json:"reconnect,omitempty"`
	ReconnectSince time.Time `json:"reconnectSince,omitzero"`
}

// entry is one account in the record.
type entry struct {
	User     string                 `json:"user"`
	Current  string                 `json:"current"`
	Previous string                 `json:"previous,omitempty"`
	Phase    protocol.RotationPhase `json:"phase,omitempty"`
	// UsedSince is when the phase use, and so the grace period, began.
	UsedSince time.Time `json:"usedSince,omitzero"`
}

// open reports whether any change is in progress.
func (r record) open() bool {
	for _, e := range r.Accounts {
		if e.Phase != protocol.PhaseStable {
			return true
		}
	}
	return r.SuperuserPhase != protocol.PhaseStable
}

// request returns what the managers are sent. revision identifies the stored record.
func (r record) request(c *api.Cluster, revision string) protocol.Passwords {
	out := protocol.Passwords{Version: revision, Accounts: map[string]protocol.BuiltinAccount{}, Reconnect: r.Reconnect, LocalRoot: r.LocalRoot, CopyNeedsPassword: true}
	if r.open() {
		out.Primary, out.Generation = c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration
		out.Version = fmt.Sprintf("%s/%d", revision, out.Generation)
	}
	if r.SuperuserPhase != protocol.PhaseStable {
		out.Superuser = new(r.Superuser)
	}
	for name, e := range r.Accounts {
		out.Accounts[name] = protocol.BuiltinAccount{User: e.User, Hosts: r.hosts(c, name), Current: e.Current, Previous: e.Previous, Phase: e.Phase}
	}
	return out
}

// hosts returns those of the accounts that the operator created or reset. Others with the same name are the user's.
func (r record) hosts(c *api.Cluster, account string) []string {
	switch {
	case account == api.BuiltinRoot && r.Superuser:
		return []string{"localhost", "%"}
	case account == api.BuiltinRoot, account == api.BuiltinControl:
		return []string{"localhost"}
	case account == api.BuiltinApp && c.Recovery() != nil:
		return nil
	}
	return []string{"%"}
}

// stored is a record with its Secret, which is nil if there is none.
type stored struct {
	record
	secret *corev1.Secret
}

func (s stored) revision() string {
	if s.secret == nil {
		return ""
	}
	return s.secret.ResourceVersion
}

// load returns an empty record in place of one that is unreadable or that an earlier Cluster of this name left.
func load(ctx context.Context, live client.Reader, c *api.Cluster) (stored, error) {
	secret, name := &corev1.Secret{}, c.AppliedPasswordsSecretName()
	if err := live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, secret); err != nil {
		if client.IgnoreNotFound(err) == nil {
			return stored{}, nil
		}
		return stored{}, fmt.Errorf("reading Secret %s: %w", name, err)
	}
	out := stored{secret: secret}
	if secret.Type != recordType || json.Unmarshal(secret.Data[recordKey], &out.record) != nil || out.ClusterUID != string(c.UID) {
		out.record = record{}
	}
	return out, nil
}

// save commits a record, on condition that the stored one is unchanged.
func save(ctx context.Context, cl client.Client, c *api.Cluster, before stored, next record) (stored, error) {
	name := c.AppliedPasswordsSecretName()
	raw, err := json.Marshal(next)
	if err != nil {
		return before, fmt.Errorf("encoding Secret %s: %w", name, err)
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: name, Labels: objects.Labels(c, "")}, Type: recordType}
	if before.secret != nil {
		secret = before.secret.DeepCopy()
	}
	if secret.Type != recordType {
		return before, fmt.Errorf("the name of Secret %s is reserved for the operator: delete or rename that Secret", name)
	}
	if bytes.Equal(secret.Data[recordKey], raw) {
		return before, nil
	}
	secret.OwnerReferences, secret.Data = []metav1.OwnerReference{objects.Owner(c)}, map[string][]byte{recordKey: raw}
	if before.secret == nil {
		err = cl.Create(ctx, secret, client.FieldOwner(Manager))
	} else {
		err = cl.Patch(ctx, secret, client.MergeFromWithOptions(before.secret, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
	}
	if err != nil {
		return before, fmt.Errorf("writing Secret %s: %w", name, err)
	}
	return stored{next, secret}, nil
}

// InUse returns the password of a built-in account that every server accepts now, which may differ from the one in its
// Secret. It is empty if none is recorded for this user name.
func InUse(ctx context.Context, live client.Reader, c *api.Cluster, account, user string) (string, error) {
	s, err := load(ctx, live, c)
	if p := s.request(c, "").Accounts[account]; p.User == user {
		return p.InUse(), err
	}
	return "", err
}

// RecordReader implements credentials.Record.
type RecordReader struct{ Live client.Reader }

// Applied returns the login of a built-in account. During a change that is the new one, so the change continues.
func (r RecordReader) Applied(ctx context.Context, c *api.Cluster, account string) (user, password string, err error) {
	s, err := load(ctx, r.Live, c)
	return s.Accounts[account].User, s.Accounts[account].Current, err
}
