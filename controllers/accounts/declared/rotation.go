package declared

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// endsRotation reports whether a Secret has a pending rotation that is this user's. Other accounts that borrow the Secret
// have no say.
func (s *snapshot) endsRotation(user string, secret *corev1.Secret) bool {
	return requests.PendingRotation(secret) && generatedFor(s.cluster, user, secret) && !s.builtinSecret(secret.Name)
}

// verdict reports whether the primary has accepted or refused the password in a Secret, for all accounts that use it.
// The password is an account's first change, so a failure after any change is not about it.
func (s *subject) verdict(secret string, results []protocol.ItemResult) (refusal *protocol.ItemResult, known bool) {
	known = true
	for n, item := range results {
		switch {
		case s.passwords[n].Name != secret, item.Outcome == protocol.ItemApplied, len(item.Changes) > 0:
		case item.Outcome == protocol.ItemBusy:
			known = false
		default:
			return &item, true
		}
	}
	return nil, known
}

// endRotation confirms or undoes the plugin's rotation of a Secret. The change starts a pass that updates its URIs.
func (p *pass) endRotation(ctx context.Context, st *step, secret *corev1.Secret, results []protocol.ItemResult) error {
	refusal, known := st.verdict(secret.Name, results)
	if !known {
		return nil
	}
	patch := optimisticPatch(secret)
	if refusal == nil {
		requests.ConfirmRotation(secret)
	} else {
		requests.UndoRotation(secret, status.Note(refusal.Message))
	}
	if err := p.client.Patch(ctx, secret, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("ending the rotation of Secret %s: %w", secret.Name, err)
	}
	if refusal != nil {
		p.event(st, corev1.EventTypeWarning, api.ReasonPasswordNotApplied, requests.RotationRefusal(secret))
	}
	return nil
}
