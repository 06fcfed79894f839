package passwords

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// verdict reports whether the servers have accepted or refused the plugin's rotation of a Secret. refusal is the primary's error.
func (f facts) verdict(s credentials.Login) (refusal string, known bool) {
	e, primary := f.record.Accounts[s.Account], f.onPrimary(s.Account)
	switch {
	case !s.Rotating || s.Password != e.Current:
		return "", false
	case e.Phase != protocol.PhaseAdd:
		return "", true
	}
	return primary.Error, primary.Error != "" && !primary.Accepted
}

// endRotation confirms the rotation of a Secret, or undoes it after a refusal. It leaves a Secret that has changed since.
func (r *reconciler) endRotation(ctx context.Context, f facts, s credentials.Login, refusal string) error {
	before := &corev1.Secret{}
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: f.cluster.Namespace, Name: s.Secret}, before); err != nil {
		return fmt.Errorf("reading Secret %s: %w", s.Secret, err)
	}
	if before.ResourceVersion != s.ResourceVersion {
		return nil
	}
	secret := before.DeepCopy()
	if refusal == "" {
		requests.ConfirmRotation(secret)
	} else {
		requests.UndoRotation(secret, status.Note(refusal))
		// The server may have refused the replaced password too. The record has the one that works.
		if working := f.record.Accounts[s.Account].Previous; working != "" {
			secret.Data[api.SecretKeyPassword] = []byte(working)
		}
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.client.Patch(ctx, secret, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("ending the rotation of Secret %s: %w", s.Secret, err)
	}
	if refusal != "" {
		r.events.Eventf(f.cluster, secret, corev1.EventTypeWarning, api.ReasonPasswordNotApplied, "Restore", "%s", status.Note(requests.RotationRefusal(secret)))
	}
	return nil
}
