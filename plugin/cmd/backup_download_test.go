package cmd

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/savedtest"
)

const storedManifests = `
kind: Service
spec: {instances: many}
---
kind: Cluster
metadata: {name: shop}
spec:
  backup: {objectStore: {bucket: backups, path: prod, endpoint: "http://127.0.0.1:1", credentials: {inheritFromIAMRole: true}}}
  externalClusters:
  - {name: old, volumeStore: {claimName: backups, path: before}}
`

func writeTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	NewWithT(t).Expect(os.WriteFile(path, []byte(text), 0o600)).To(Succeed())
	return path
}

func TestDownloadTakesTheStoreFromFlagsOrAManifest(t *testing.T) {
	manifest, dir := writeTemp(t, storedManifests), t.TempDir()
	env := map[string]string{
		"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY_FILE": writeTemp(t, "secret\n"), "AZURE_STORAGE_KEY": "key", "GOOGLE_APPLICATION_CREDENTIALS": writeTemp(t, "{}"),
	}
	for _, tc := range []struct {
		flags localStore
		name  string
		want  protocol.Store
	}{
		{localStore{manifest: manifest, keyFile: writeTemp(t, "AGE\n")}, "shop", protocol.Store{Path: "prod", EncryptionKey: "AGE", S3: &protocol.S3{
			Endpoint: "http://127.0.0.1:1", Bucket: "backups", Region: "us-east-1", PathStyle: true, AccessKeyID: "id", SecretAccessKey: "secret",
		}}},
		{localStore{manifest: manifest, location: dir}, "old", protocol.Store{Directory: dir, Path: "before"}},
		{localStore{location: "gs://b/p/q"}, "", protocol.Store{Path: "p/q", GCS: &protocol.GCS{Bucket: "b", ServiceAccountKey: "{}"}}},
		{localStore{location: "azure://a/c"}, "", protocol.Store{Azure: &protocol.Azure{Account: "a", Container: "c", StorageKey: "key"}}},
	} {
		got, _, err := tc.flags.resolve(Options{Getenv: func(name string) string { return env[name] }}, tc.name)
		NewWithT(t).Expect(got, err).To(Equal(tc.want))
	}
}

func TestDownloadRefusesBadInputWithoutKubernetes(t *testing.T) {
	manifest, empty := writeTemp(t, storedManifests), t.TempDir()
	to := filepath.Join(t.TempDir(), "new")
	var out bytes.Buffer
	o := Options{Out: &out, Err: &out, Now: time.Now, Connect: func() (client.WithWatch, string, error) {
		t.Fatal("the kubeconfig was read")
		return nil, "", nil
	}}
	for args, want := range map[string]string{
		"--store " + empty:                                                "--to",
		"--list":                                                          "--store",
		"--list --store ftp://b":                                          "s3://BUCKET",
		"--list --store " + to:                                            "not a directory",
		"--list -f " + manifest:                                           "shop, old",
		"shop --list -f " + manifest:                                      "AWS_ACCESS_KEY_ID",
		"old --list -f " + manifest:                                       "claim backups",
		"--list --key-file " + to + " --store " + empty:                   "--key-file",
		"--store " + empty + " --to " + to:                                "no archive",
		"c --store " + empty + " --to " + to:                              "BackupNotFound",
		"c --store " + empty + " --to " + filepath.Dir(manifest):          "not empty",
		"c --target-time noon --store " + empty + " --to " + to:           "--target-time",
		"c --logical --target-immediate --store " + empty + " --to " + to: "leave out the target",
	} {
		if err := execute(t, o, "backup download "+args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
	g := NewWithT(t)
	g.Expect(to).NotTo(BeADirectory())
	g.Expect(execute(t, o, "backup download --list -o json --store "+empty)).To(Succeed())
	g.Expect(out.String()).To(Equal("[]\n"))
}

func TestBackupSelectsDatabasesOnlyWithMethodLogical(t *testing.T) {
	g, w := NewWithT(t), newWorld(t, storedCluster())
	g.Expect(w.answer("", "backup", "--databases", "app")).Error().To(MatchError(ContainSubstring("--method logical")))
	g.Expect(w.answer("", "backup", "--method", "dump")).Error().To(MatchError(ContainSubstring("--method dump")))
	_, err := w.answer("", "backup", "--name", "dump", "--method", "logical", "--databases", "app,other")
	g.Expect(err).NotTo(HaveOccurred())
	b := &api.Backup{}
	g.Expect(w.client.Get(t.Context(), client.ObjectKey{Namespace: "a", Name: "dump"}, b)).To(Succeed())
	g.Expect(b.Spec).To(And(HaveField("Method", api.BackupMethodLogical), HaveField("Logical.Databases", []api.DatabaseName{"app", "other"})))
}

func TestDownloadReadsFilesHoweverTheyWereSaved(t *testing.T) {
	for form := range savedtest.Forms("") {
		save := func(text string) string { return writeTemp(t, savedtest.Forms(text)[form]) }
		env := map[string]string{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY_FILE": save("secret\n")}
		flags := localStore{manifest: save(storedManifests), keyFile: save("AGE\n"), caFile: save("PEM\n")}
		got, _, err := flags.resolve(Options{Getenv: func(name string) string { return env[name] }}, "shop")
		NewWithT(t).Expect(got, err).To(And(HaveField("EncryptionKey", "AGE"), HaveField("S3.CA", "PEM"), HaveField("S3.SecretAccessKey", "secret")), form)
	}
}
