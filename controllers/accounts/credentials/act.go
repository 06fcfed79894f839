package credentials

import (
	"context"
	"errors"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/status"
)

func (r *Reconciler) act(ctx context.Context, c *api.Cluster, seen []found, p plan) error {
	bySecret := map[string]*corev1.Secret{}
	for _, f := range seen {
		if f.exists() {
			bySecret[f.secret.Name] = f.secret
		}
	}
	var failed error
	for _, s := range p.steps {
		if err := r.step(ctx, c, bySecret[s.secret], s); err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		ctrl.LoggerFrom(ctx).Info("filled a Secret", "secret", s.secret, "created", s.create)
	}
	now := p.condition(failed)
	status.Warn(ctx, r.Events, c, now)
	incomplete := now.Reason == api.ReasonSecretMissing || now.Reason == api.ReasonSecretIncomplete
	if incomplete && status.Changed(c, now) {
		r.Events.Eventf(c, nil, corev1.EventTypeWarning, api.EventCredentialsIncomplete, "Check", "%s", status.Note(now.Message))
	}
	_, err := status.Apply(ctx, r.Client, Manager, c, status.Owns{}, status.Fields{Conditions: []metav1.Condition{now}})
	return errors.Join(failed, err)
}

// step creates a Secret or fills its empty keys. The API server rejects both if another writer came first. The next
// pass then sees that write.
func (r *Reconciler) step(ctx context.Context, c *api.Cluster, now *corev1.Secret, s step) error {
	if s.create {
		return r.create(ctx, c, s.account)
	}
	filled := now.DeepCopy()
	if filled.Data == nil {
		filled.Data = map[string][]byte{}
	}
	r.fill(filled, s)
	if s.adopt {
		filled.Labels = objects.Labels(c, "")
		objects.SetRetention(c, filled)
	}
	patch := client.MergeFromWithOptions(now, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Patch(ctx, filled, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("filling Secret %s: %w", s.secret, err)
	}
	return nil
}

func (r *Reconciler) fill(secret *corev1.Secret, s step) {
	maps.Copy(secret.Data, s.address)
	if s.needUsername {
		secret.Data[api.SecretKeyUsername] = []byte(s.username)
	}
	if s.needPassword {
		secret.Data[api.SecretKeyPassword] = []byte(r.Password())
	}
}
