package credentials

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// annotationRegenerated marks a Secret that was created with a password that the existing servers did not know.
const annotationRegenerated = "mysql.cnmsql.co/regenerated"

// Record has the logins that the servers were last given.
type Record interface {
	// Applied returns the login of a built-in account. It is empty if none is recorded.
	Applied(ctx context.Context, c *api.Cluster, account string) (user, password string, err error)
}

// create creates an account's Secret. An internal account keeps its recorded login, so that no server has to change.
func (r *Reconciler) create(ctx context.Context, c *api.Cluster, a account) (err error) {
	var user, password string
	if a.internal && r.Record != nil {
		if user, password, err = r.Record.Applied(ctx, c, a.name); err != nil {
			return fmt.Errorf("creating Secret %s: %w", a.secret, err)
		}
	}
	made := &corev1.Secret{Type: corev1.SecretTypeBasicAuth}
	made.Namespace, made.Name = c.Namespace, a.secret
	made.Labels, made.Annotations = objects.Labels(c, ""), objects.Annotations(c)
	objects.SetRetention(c, made)
	with := "the password that was last applied"
	if password == "" {
		user, password, with = a.username, r.Password(), "a new password; see the condition PasswordsApplied"
		if c.Established() {
			metav1.SetMetaDataAnnotation(&made.ObjectMeta, annotationRegenerated, "true")
		}
	}
	made.Data = secretData(c, a, user, password)
	if err := r.Client.Create(ctx, made, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("creating Secret %s: %w", a.secret, err)
	}
	if c.Established() {
		r.Events.Eventf(c, made, corev1.EventTypeWarning, api.EventCredentialsIncomplete, "Recreate", "Secret %s was missing, and was recreated with %s", a.secret, with)
	}
	return nil
}
