package tests

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestEveryGeneratedCRDIsInstalled(t *testing.T) {
	files, err := fs.Glob(configFS, "crd/bases/*.yaml")
	if err != nil || len(files) < 3 {
		t.Fatalf("CRDs %v, %v", files, err)
	}
	for _, file := range files {
		if !bytes.Contains(read(t, "crd/kustomization.yaml"), []byte(filepath.Base(file))) {
			t.Errorf("crd/kustomization.yaml does not list %s", file)
		}
	}
}

func TestTheBackupSamplesAreAdmittedWithoutWarnings(t *testing.T) {
	var backup api.Backup
	var scheduled api.ScheduledBackup
	unmarshal(t, read(t, "samples/backup.yaml"), &backup)
	unmarshal(t, read(t, "samples/scheduled_backup.yaml"), &scheduled)
	errs := slices.Concat(validate.Backup(&backup), validate.ScheduledBackup(&scheduled))
	for plural, file := range map[string]string{"backups": "samples/backup.yaml", "scheduledbackups": "samples/scheduled_backup.yaml"} {
		errs = append(errs, loadCRDOf(t, plural).update(t.Context(), nil, object(t, string(read(t, file))))...)
	}
	if warnings := slices.Concat(validate.BackupAdvice(&backup), validate.ScheduledBackupAdvice(&scheduled)); len(errs)+len(warnings) > 0 {
		t.Errorf("errors %v, warnings %q", errs.ToAggregate(), warnings)
	}
}

func TestTheRestoreSampleIsAdmittedWithoutWarnings(t *testing.T) {
	var restore api.Restore
	text := read(t, "samples/restore.yaml")
	unmarshal(t, text, &restore)
	errs := slices.Concat(validate.Restore(&restore), loadCRDOf(t, "restores").update(t.Context(), nil, object(t, string(text))))
	if warnings := validate.RestoreAdvice(&restore); len(errs)+len(warnings) > 0 {
		t.Errorf("errors %v, warnings %q", errs.ToAggregate(), warnings)
	}
}

// Removing a finalizer changes no spec, so it works without the operator.
func TestBackupWebhooksAreCalledOnlyForANewOrChangedSpec(t *testing.T) {
	all := of[*admissionv1.ValidatingWebhookConfiguration](t, build(t, "default"))[0].Webhooks
	for resource, path := range map[string]string{
		"backups": v1alpha1.PathValidateBackup, "scheduledbackups": v1alpha1.PathValidateScheduledBackup, "restores": v1alpha1.PathValidateRestore,
	} {
		n := slices.IndexFunc(all, func(w admissionv1.ValidatingWebhook) bool { return *w.ClientConfig.Service.Path == path })
		if n < 0 {
			t.Fatalf("no webhook calls %s", path)
		}
		rules := all[n].Rules
		if len(rules) != 1 || !slices.Equal(rules[0].Resources, []string{resource}) || !slices.Equal(rules[0].Operations, all[0].Rules[0].Operations) {
			t.Errorf("%s has the rules %+v", path, rules)
		}
		if !slices.Equal(all[n].MatchConditions, all[0].MatchConditions) {
			t.Errorf("%s has the conditions %+v", path, all[n].MatchConditions)
		}
	}
}
