package archive

import (
	"strings"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

func recoveryAfterRotation(w *world) {
	// with is the bucket of the Backup, with the credentials of one Secret and the key of another.
	with := func(secret string) api.Store {
		s := bucket("backups")
		o := s.ObjectStore
		o.Credentials.AccessKeyID.Name, o.Credentials.SecretAccessKey.Name = secret, secret
		o.EncryptionKey = &api.SecretKeySelector{Name: secret + "-key", Key: "age"}
		return s
	}
	create := func(name string) {
		w.Create(w.t, &corev1.Secret{ObjectMeta: w.named(name), StringData: map[string]string{"id": name, "secret": name, "age": name}})
	}
	blocked := func() {
		w.t.Helper()
		w.settle()
		w.Expect(w.condition(api.ConditionRecovered)).To(Equal("False/StoreMisconfigured"))
		message := meta.FindStatusCondition(w.read().Status.Conditions, api.ConditionRecovered).Message
		w.Expect(message).To(And(ContainSubstring("spec.externalClusters"), Not(ContainSubstring("status"))))
	}
	access := func() (string, []string) {
		w.settle()
		s := w.recovery().Store
		return s.S3.AccessKeyID, strings.Fields(s.EncryptionKey)
	}

	origin := archivingCluster()
	origin.ObjectMeta, origin.Spec.Backup.Store = w.named("origin"), with("present")
	origin.Default()
	w.Create(w.t, origin)
	b := backupOf(origin, "nightly", api.BackupCompleted, w.now.Add(-time.Hour))
	status := b.Status
	w.Create(w.t, b)
	b.Status, b.Status.Store = status, with("former")
	w.Expect(w.Client.Status().Update(w.t.Context(), b)).To(Succeed())
	blocked() // by the credentials; those for another bucket are not tried
	create("present")
	blocked() // by the key

	create("former-key")
	create("present-key")
	id, keys := access()
	w.Expect(id).To(Equal("present"))
	w.Expect(keys).To(ConsistOf("former-key", "present-key"))

	w.delete(origin)
	create("own")
	w.edit(func(c *api.Cluster) { c.Spec.Backup = &api.BackupConfiguration{Store: with("own")} })
	id, keys = access()
	w.Expect([]any{id, keys}).To(Equal([]any{"own", []string{"former-key"}}))

	create("former")
	id, _ = access()
	w.Expect(id).To(Equal("former"))

	create("given")
	w.edit(func(c *api.Cluster) { c.Spec.ExternalClusters[0].Store = with("given") })
	id, _ = access()
	w.Expect(id).To(Equal("given"))
}
