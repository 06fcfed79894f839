package credentials

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// found is the current state of an account's Secret. secret is nil if it does not exist.
type found struct {
	secret *corev1.Secret
	// foreign is true if the Secret's controller is not this Cluster.
	foreign bool
	// taken is true if another Cluster has generated a Secret of this name, and the spec does not name it.
	taken bool
}

func (f found) exists() bool { return f.secret != nil }

func (f found) value(key string) string {
	if f.secret == nil {
		return ""
	}
	return string(f.secret.Data[key])
}

// observe reads the Secret of each account, in the order of accounts.
func observe(ctx context.Context, live client.Reader, c *api.Cluster) ([]found, error) {
	wanted := accounts(c)
	seen := make([]found, len(wanted))
	for i, a := range wanted {
		s := &corev1.Secret{}
		err := live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: a.secret}, s)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading Secret %s: %w", a.secret, err)
		}
		owner := metav1.GetControllerOf(s)
		seen[i] = found{secret: s, foreign: owner != nil && owner.UID != c.UID, taken: a.field == "" && apply.GeneratedForAnotherCluster(c, s)}
	}
	return seen, nil
}
