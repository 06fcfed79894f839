package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// targetNow is a time after every commit so far, as the binary log records it. The lab has this machine's clock.
func targetNow(t *testing.T) api.RecoveryTarget {
	t.Helper()
	tick := expected().logResolution
	NewWithT(t).Eventually(time.Now, "5s", "10ms").Should(BeTemporally(">", time.Now().Add(tick)))
	return api.RecoveryTarget{TargetTime: time.Now().Format(time.RFC3339Nano)}
}

// reportsCause waits until a condition is not True for a reason, and an event names that reason.
func reportsCause[Reason ~string](t *testing.T, e *framework.Environment, key client.ObjectKey, kind string, reason Reason) {
	t.Helper()
	g := NewWithT(t)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), kind) }, "3m", "200ms").Should(HavePrefix("%s: ", reason), "condition %s", kind)
	t.Log(conditionMessage(status(t, e, key), kind))
	g.Eventually(func() string { return events(t, e, key) }, "30s", "200ms").Should(ContainSubstring(string(reason)))
}

// withNewPassword makes a recovery give the application account a new password.
func withNewPassword(t *testing.T, e *framework.Environment, c *api.Cluster) *api.Cluster {
	t.Helper()
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name + "-owner"},
		StringData: map[string]string{"username": "app", "password": `it's \new`},
	}
	must(t, e.Client.Create(t.Context(), secret))
	c.Spec.Bootstrap.Recovery.Secret = &corev1.LocalObjectReference{Name: secret.Name}
	return c
}

// backupsOf are a Cluster's Backups.
func backupsOf(t *testing.T, e *framework.Environment, key client.ObjectKey) (found []api.Backup) {
	t.Helper()
	list := &api.BackupList{}
	must(t, e.Client.List(t.Context(), list, client.InNamespace(key.Namespace)))
	for _, b := range list.Items {
		if b.Spec.Cluster.Name == key.Name {
			found = append(found, b)
		}
	}
	return found
}
