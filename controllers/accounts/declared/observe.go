package declared

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// subjects lists a Cluster's roles, Databases and DatabaseUsers.
func (r *reconciler) subjects(ctx context.Context, key types.NamespacedName, c *api.Cluster) ([]*subject, error) {
	var out []*subject
	if c != nil {
		out = roleSubjects(c)
	}
	if r.rolesOnly {
		return out, nil
	}
	var (
		databases api.DatabaseList
		users     api.DatabaseUserList
	)
	for _, list := range []client.ObjectList{&databases, &users} {
		if err := r.client.List(ctx, list, client.InNamespace(key.Namespace), client.MatchingFields{indexCluster: key.Name}); err != nil {
			return nil, fmt.Errorf("listing the Databases and DatabaseUsers of Cluster %s: %w", key, err)
		}
	}
	for i := range databases.Items {
		out = append(out, databaseSubject(&databases.Items[i], c))
	}
	for i := range users.Items {
		out = append(out, userSubject(&users.Items[i], c))
	}
	return slices.DeleteFunc(out, func(s *subject) bool { return s.deleting() && !s.finalized() }), nil
}

// observe completes a snapshot that has the Cluster and the subjects.
func (r *reconciler) observe(ctx context.Context, s *snapshot, m *memory) (err error) {
	present := map[id]bool{}
	for _, sub := range s.subjects {
		present[sub.id] = true
	}
	maps.DeleteFunc(m.attempts, func(i id, _ attempt) bool { return !present[i] })
	s.attempts, s.lockAfter = m.attempts, m.lockAfter
	c := s.cluster
	if c == nil {
		return nil
	}
	if report, age, ok := r.instances.Report(client.ObjectKeyFromObject(c), c.Status.CurrentPrimary); ok && age <= protocol.SilentAfter {
		s.primary = &report
	}
	s.foldSchemas = foldsSchemas(c, s.variables())
	if s.secrets, err = r.secretStates(ctx, c, s.subjects); err != nil {
		return err
	}
	s.application, err = r.application(ctx, c, m)
	return err
}

// foldsSchemas reports whether lower_case_table_names is set on the primary, or else in the spec if the primary has not
// reported it.
func foldsSchemas(c *api.Cluster, reported map[string]string) bool {
	const name = "lower_case_table_names"
	return cmp.Or(reported[name], mycnf.FixedOptions(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles)[name]) != "0"
}

func (r *reconciler) secretStates(ctx context.Context, c *api.Cluster, subjects []*subject) (map[string]secretState, error) {
	out := map[string]secretState{}
	for _, sub := range subjects {
		for _, ref := range sub.passwords {
			secret, err := r.secretMetadata(ctx, c.Namespace, ref.Name)
			if err != nil {
				return nil, err
			}
			if secret == nil {
				continue
			}
			owner, label := metav1.GetControllerOfNoCopy(secret), secret.Labels[api.LabelCluster]
			out[ref.Name] = secretState{version: secret.ResourceVersion, foreign: owner != nil && owner.UID != c.UID || label != "" && label != c.Name}
		}
	}
	return out, nil
}

// secretMetadata is nil if the Secret does not exist.
func (r *reconciler) secretMetadata(ctx context.Context, namespace, name string) (*metav1.PartialObjectMetadata, error) {
	if name == "" {
		return nil, nil
	}
	secret := scope.SecretMetadata()
	err := r.secrets.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking up Secret %s: %w", name, err)
	}
	return secret, nil
}

// application is the name of the Cluster's application account. If only a Secret has it, that is read once per version.
func (r *reconciler) application(ctx context.Context, c *api.Cluster, m *memory) (string, error) {
	name, secretName := validate.ApplicationAccount(c)
	if secretName == "" {
		return name, nil
	}
	known, err := r.secretMetadata(ctx, c.Namespace, secretName)
	if known == nil || known.ResourceVersion == m.applicationVersion {
		return m.application, err
	}
	secret := &corev1.Secret{}
	if err := r.live.Get(ctx, client.ObjectKeyFromObject(known), secret); err != nil {
		return "", fmt.Errorf("reading Secret %s: %w", secretName, err)
	}
	m.application, m.applicationVersion = string(secret.Data[api.SecretKeyUsername]), known.ResourceVersion
	return m.application, nil
}
