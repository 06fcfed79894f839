package v1alpha1

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

// storedSpecs has the spec of each object, by name.
type storedSpecs struct {
	client.Reader
	specs map[string]string
}

func (s storedSpecs) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	if s.specs[key.Name] == "" {
		return errors.New("not found")
	}
	return yaml.Unmarshal([]byte("{metadata: {name: "+key.Name+"}, spec: {"+s.specs[key.Name]+"}}"), o)
}

func TestAnAuthorUsesOnlyWhatItMayReadOrTheClusterUses(t *testing.T) {
	const (
		keys     = "accessKeyId: {name: s3, key: id}, secretAccessKey: {name: s3, key: secret}"
		key      = ", encryptionKey: {name: s3, key: age}"
		store    = "objectStore: {bucket: data, endpoint: 'https://127.0.0.1:1', credentials: {" + keys + "}" + key + "}"
		backup   = ofC1 + ", " + store
		role     = "jobTemplate: {annotations: {iam.amazonaws.com/role: backups}}"
		schedule = ofC1 + ", schedule: '0 0 3 * * *', " + role
		restore  = ofC1 + ", databases: [app], backup: {name: own}"
		user     = ofC1 + ", passwordSecret: {name: s3, key: id}"
		database = ofC1 + ", users: [{name: one, passwordSecret: {name: s3, key: id}}]"
		source   = "externalClusters: [{name: e, connectionParameters: {host: localhost, user: u}, password: {name: s3, key: id}}]"
		archive  = "backup: {" + store + "}"
		id       = "credentials.accessKeyId"
	)
	with := strings.ReplaceAll
	webhooks := func(allowed func(authorizationv1.ResourceAttributes) (bool, error)) map[string]*admission.Webhook {
		r := accessReviewer{
			Objects: storedSpecs{specs: map[string]string{"c1": "backup: {" + store + ", " + role + "}", "own": ofC1, "other": "cluster: {name: c2}"}},
			Allowed: func(_ context.Context, r *authorizationv1.LocalSubjectAccessReview) (bool, error) {
				return allowed(*r.Spec.ResourceAttributes)
			},
		}
		valid := func() *admission.Webhook {
			return &admission.Webhook{Handler: admission.HandlerFunc(func(context.Context, admission.Request) admission.Response { return admission.Allowed("") })}
		}
		return map[string]*admission.Webhook{
			"Cluster": authorized[api.Cluster](r, valid()), "Backup": authorized[api.Backup](r, valid()),
			"ScheduledBackup": authorized[api.ScheduledBackup](r, valid()), "Restore": authorized[api.Restore](r, valid()),
			"Database": authorized[api.Database](r, valid()), "DatabaseUser": authorized[api.DatabaseUser](r, valid()),
		}
	}
	limited := webhooks(func(a authorizationv1.ResourceAttributes) (bool, error) { return a.Name == "mine", nil })
	editor := webhooks(func(authorizationv1.ResourceAttributes) (bool, error) { return true, nil })
	failing := webhooks(func(authorizationv1.ResourceAttributes) (bool, error) { return false, errors.New("unavailable") })
	for kind, reviews := range map[string][]review{
		"Backup": {
			{after: ofC1},
			{after: backup},
			{after: with(backup, "data", "data, path: monthly")},
			{after: with(with(backup, ":1", ":2"), "s3", "mine")},
			{after: with(backup, ":1", ":2"), refusal: id},
			{after: with(backup, "data", "public"), refusal: id},
			{after: with(backup, "data", "data, tls: {insecureSkipVerify: true}"), refusal: id},
			{after: with(backup, "key: id", "key: secret"), refusal: id},
			{after: with(backup, key, ""), refusal: id},
			{after: with(backup, "c1", "c2"), refusal: id},
			{after: with(backup, keys, "sessionToken: {name: x, key: k}"), refusal: "sessionToken"},
			{after: with(backup, keys, "serviceAccountKey: {name: x, key: k}"), refusal: "serviceAccountKey"},
			{after: with(backup, keys, "storageKey: {name: x, key: k}"), refusal: "storageKey"},
			{after: with(backup, keys, "sasToken: {name: x, key: k}"), refusal: "sasToken"},
			{after: with(backup, keys, "inheritFromIAMRole: true"), refusal: "inheritFromIAMRole"},
			{after: with(backup, keys, "workloadIdentity: true"), refusal: "workloadIdentity"},
			{before: with(backup, ":1", ":2"), after: with(backup, ":1", ":2") + ", reclaimPolicy: Retain"},
		},
		"ScheduledBackup": {
			{after: schedule},
			{after: with(schedule, "iam.amazonaws.com/role", "team")},
			{after: with(schedule, "backups", "admin"), refusal: "spec.jobTemplate.annotations"},
			{before: schedule, after: with(schedule, "c1", "c2"), refusal: "spec.jobTemplate.annotations"},
		},
		"Restore": {
			{after: restore},
			{after: with(restore, "own", "mine")},
			{after: with(restore, "own", "other"), refusal: "spec.backup"},
			{after: with(restore, "own", "future"), refusal: "spec.backup"},
		},
		"DatabaseUser": {
			{after: user, refusal: "spec.passwordSecret"},
			{before: user, after: user + ", comment: edited"},
			{before: user, after: with(user, "key: id", "key: secret"), refusal: "spec.passwordSecret"},
		},
		"Database": {
			{after: database, refusal: "spec.users[0].passwordSecret"},
			{before: database, after: with(database, "[", "[{name: two, passwordSecret: {name: mine, key: k}}, ")},
			{before: database, after: with(database, "one", "two"), refusal: "spec.users[0].passwordSecret"},
		},
		"Cluster": {
			{after: archive, refusal: id},
			{before: archive, after: archive + ", instances: 3, externalClusters: [{name: e, " + store + "}]"},
			{before: archive, after: with(archive, ":1", ":2"), refusal: id},
			{before: source, after: source + ", instances: 3"},
			{before: source, after: with(source, "localhost", "127.0.0.2"), refusal: "[0].password"},
			{before: source, after: with(source, "user: u", "user: u, sslMode: DISABLED"), refusal: "[0].password"},
			{after: "bootstrap: {recovery: {backup: {name: other}}}", refusal: "recovery.backup"},
			{after: "bootstrap: {initdb: {import: {backup: {name: other}}}}", refusal: "import.backup"},
			{after: "backup: {volumeStore: {claimName: v}}", warning: "claimName"},
			{after: "rootPasswordSecret: {name: s3}", warning: "spec.rootPasswordSecret"},
			{after: "volumes: [{name: v, secret: {secretName: s3}}]", warning: "spec.volumes[0]"},
		},
	} {
		for _, r := range reviews {
			r.check(t, limited[kind], kind)
			review{before: r.before, after: r.after}.check(t, editor[kind], kind)
			if r.refusal != "" {
				r.check(t, failing[kind], kind)
			}
		}
	}
}

func TestInternalSecretsAndPrivilegesGetAWarning(t *testing.T) {
	sidecar := func(fields string) string {
		return "sidecars: [{name: s, image: busybox, command: [sh], " + fields + "}]"
	}
	for _, tc := range []struct{ spec, field string }{
		{"volumes: [{name: v, secret: {secretName: c1.applied-passwords}}]", "spec.volumes[0]"},
		{"volumes: [{name: v, projected: {sources: [{secret: {name: c2.applied-passwords}}]}}]", "spec.volumes[0].projected.sources[0]"},
		{"envFrom: [{secretRef: {name: c1-control}}]", "spec.envFrom[0]"},
		{sidecar("env: [{name: P, valueFrom: {secretKeyRef: {name: c1-root, key: password}}}]"), "spec.sidecars[0].env[0]"},
		{sidecar("securityContext: {privileged: true}"), "spec.sidecars[0].securityContext.privileged"},
		{sidecar("securityContext: {runAsUser: 0}"), "spec.sidecars[0].securityContext.runAsUser"},
		{"securityContext: {capabilities: {add: [SYS_PTRACE]}}", "spec.securityContext.capabilities"},
		{"volumes: [{name: v, hostPath: {path: /data}}]", "spec.volumes[0].hostPath"},
		{"volumes: [{name: v, secret: {secretName: c1-ca, items: [{key: ca.crt, path: ca}]}}]", ""},
		{sidecar("envFrom: [{secretRef: {name: c1-app}}]"), ""},
	} {
		c := cluster(acknowledged)
		if err := yaml.Unmarshal([]byte(tc.spec), &c.Spec); err != nil {
			t.Fatal(err)
		}
		got, err := validator{}.ValidateCreate(t.Context(), c)
		named := slices.ContainsFunc(got, func(w string) bool { return strings.HasPrefix(w, tc.field+":") })
		if err != nil || !named && (tc.field != "" || len(got) > 0) {
			t.Errorf("%s: warnings %q and %v, want one for %q", tc.spec, got, err, tc.field)
		}
	}
}
