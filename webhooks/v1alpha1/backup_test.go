package v1alpha1

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"
)

// review is a request with the specs before and after, and what its refusal and its warnings must contain.
type review struct{ before, after, refusal, warning string }

func (r review) check(t *testing.T, webhook *admission.Webhook, kind string) {
	t.Helper()
	raw := func(spec string) []byte {
		if spec == "" {
			return nil
		}
		text, err := yaml.YAMLToJSON([]byte("{apiVersion: mysql.cnmsql.co/v1alpha1, kind: " + kind + ", metadata: {name: b}, spec: {" + spec + "}}"))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	got := askRaw(t, webhook, raw(r.before), raw(r.after))
	if got.Allowed != (r.refusal == "") || !strings.Contains(got.Result.Message, r.refusal) {
		t.Errorf("%s: allowed %t with %q, want the refusal %q", r.after, got.Allowed, got.Result.Message, r.refusal)
	}
	if warnings := strings.Join(got.Warnings, "\n"); (warnings == "") != (r.warning == "") || !strings.Contains(warnings, r.warning) {
		t.Errorf("%s: warnings %q, want %q", r.after, warnings, r.warning)
	}
}

const ofC1 = "cluster: {name: c1}"

func TestABackupIsValidatedAndImmutableExceptForItsReclaimPolicy(t *testing.T) {
	for _, r := range []review{
		{after: ofC1},
		{after: "cluster: {}", refusal: `Backup.mysql.cnmsql.co "b" is invalid: spec.cluster.name: Required`},
		{after: ofC1 + ", method: volumeSnapshot"},
		{after: ofC1 + ", method: volumeSnapshot, online: false", refusal: "spec.online"},
		{after: ofC1 + ", method: xtrabackup", warning: "the clone plugin takes this backup"},
		{after: ofC1 + ", online: false", warning: "no effect"},
		{after: ofC1 + ", jobTemplate: {ttl: 9999999h}", refusal: "invalid duration"},
		{before: ofC1, after: ofC1 + ", reclaimPolicy: Delete"},
		{before: ofC1 + ", jobTemplate: {ttl: 1h}", after: ofC1 + ", jobTemplate: {ttl: 1h0m0s}"},
		{before: "cluster: {}, reclaimPolicy: Delete", after: "cluster: {}, reclaimPolicy: Retain"},
		{before: ofC1, after: "cluster: {name: c2}", refusal: "immutable except for reclaimPolicy"},
	} {
		r.check(t, backupValidation(scheme(t)), "Backup")
	}
}

func TestAScheduleIsValidatedAndAnInvalidStoredOneCanBeSuspended(t *testing.T) {
	const daily, fiveFields = ofC1 + `, schedule: "0 0 3 * * *"`, ofC1 + `, schedule: "0 3 * * *"`
	for _, r := range []review{
		{after: daily + ", timeZone: Europe/Berlin"},
		{after: fiveFields, refusal: `write "0 0 3 * * *"`},
		{after: ofC1 + `, schedule: "0 0 0 30 2 *"`, refusal: "never runs"},
		{after: daily + ", timeZone: Berlin", refusal: "spec.timeZone"},
		{after: daily + ", method: volumeSnapshot, online: false", refusal: "spec.online"},
		{after: ofC1 + `, schedule: "* 0 3 * * *"`, warning: "the first field is seconds"},
		{after: daily + ", reclaimPolicy: Delete", warning: "backupOwnerReference"},
		{before: daily, after: fiveFields, refusal: "five fields"},
		{before: fiveFields, after: fiveFields + ", suspend: true"},
	} {
		r.check(t, scheduledBackupValidation(scheme(t)), "ScheduledBackup")
	}
}
