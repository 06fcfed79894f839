package stores_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// secrets has the Secret "s3"; reading "outage" fails.
type secrets struct{ client.Reader }

func (secrets) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	switch key.Name {
	case "s3":
		o.(*corev1.Secret).Data = map[string][]byte{"id": []byte("AKID\n"), "key": []byte("hunter2"), "ca": []byte("\ufeffPEM\r\n"), "age": []byte("\xff\xfeA\x00G\x00E\x00"), "blank": []byte("\n")}
		return nil
	case "outage":
		return errors.New("connection refused")
	}
	return apierrors.NewNotFound(corev1.Resource("secrets"), key.Name)
}

func key(name, key string) *api.SecretKeySelector {
	return &api.SecretKeySelector{Name: name, Key: key}
}

func bucket(change func(*api.ObjectStore)) api.Store {
	o := &api.ObjectStore{
		Bucket: "backups", Path: "prod", Endpoint: "https://s3.test",
		Credentials: api.ObjectStoreCredentials{AccessKeyID: key("s3", "id"), SecretAccessKey: key("s3", "key")},
	}
	if change != nil {
		change(o)
	}
	return api.Store{ObjectStore: o}
}

func TestAStoreResolvesWithItsSecretsAndDefaults(t *testing.T) {
	for name, tc := range map[string]struct {
		store api.Store
		want  protocol.Store
	}{
		"defaults": {bucket(nil), protocol.Store{Path: "prod", S3: &protocol.S3{
			Endpoint: "https://s3.test", Bucket: "backups", Region: "us-east-1", PathStyle: true, AccessKeyID: "AKID", SecretAccessKey: "hunter2",
		}}},
		"every option": {bucket(func(o *api.ObjectStore) {
			o.Region, o.ForcePathStyle, o.SignatureVersion, o.ServerSideEncryption, o.StorageClass = "eu", new(false), api.SignatureV2, "AES256", "COLD"
			o.Credentials, o.EncryptionKey = api.ObjectStoreCredentials{InheritFromIAMRole: true}, key("s3", "age")
			o.TLS = &api.ObjectStoreTLS{CABundleSecret: key("s3", "ca"), InsecureSkipVerify: true}
		}), protocol.Store{Path: "prod", EncryptionKey: "AGE", S3: &protocol.S3{
			Endpoint: "https://s3.test", Bucket: "backups", Region: "eu", SignatureV2: true, ServerSideEncryption: "AES256",
			StorageClass: "COLD", IAMRole: true, CA: "PEM", InsecureSkipVerify: true,
		}}},
		"volume": {
			api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs", Path: "a/b", EncryptionKey: key("s3", "age")}},
			protocol.Store{Directory: protocol.StoreVolumeDir, Path: "a/b", EncryptionKey: "AGE"},
		},
	} {
		got, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec.backup", tc.store)
		if diff := cmp.Diff(tc.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
}

func TestAMisconfiguredStoreNamesTheFieldAndNoSecretValue(t *testing.T) {
	for want, store := range map[string]api.Store{
		"spec.backup: no store":   {},
		"spec.backup: set only":   {ObjectStore: bucket(nil).ObjectStore, VolumeStore: &api.VolumeStore{}},
		"credentials: set either": bucket(func(o *api.ObjectStore) { o.Credentials.SecretAccessKey = nil }),
		"or inheritFromIAMRole":   bucket(func(o *api.ObjectStore) { o.Credentials.InheritFromIAMRole = true }),
		"not a valid Secret name": bucket(func(o *api.ObjectStore) { o.EncryptionKey = key("a/b", "k") }),

		"spec.backup.objectStore.encryptionKey: Secret gone": bucket(func(o *api.ObjectStore) { o.EncryptionKey = key("gone", "k") }),
		`credentials.sessionToken: key "blank" of Secret s3`: bucket(func(o *api.ObjectStore) { o.Credentials.SessionToken = key("s3", "blank") }),
	} {
		_, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec.backup", store)
		if protocol.CauseOf(err) != protocol.CauseStoreMisconfigured || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAnAPIOutageIsNotAMisconfiguration(t *testing.T) {
	_, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec", bucket(func(o *api.ObjectStore) { o.EncryptionKey = key("outage", "k") }))
	if got := protocol.CauseOf(err); got != protocol.CauseOther {
		t.Errorf("cause %q", got)
	}
}

func TestALocationIgnoresCredentialsAndSpelling(t *testing.T) {
	for name, tc := range map[string]struct {
		other api.Store
		same  bool
	}{
		"other key":      {bucket(func(o *api.ObjectStore) { o.Credentials.AccessKeyID = key("new", "id") }), true},
		"slashes":        {bucket(func(o *api.ObjectStore) { o.Path, o.Endpoint = "/prod/", "https://S3.test/" }), true},
		"other path":     {bucket(func(o *api.ObjectStore) { o.Path = "prod-old" }), false},
		"other endpoint": {bucket(func(o *api.ObjectStore) { o.Endpoint = "https://other.test" }), false},
		"a volume":       {api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups", Path: "prod"}}, false},
		"none":           {api.Store{}, false},
	} {
		if got := stores.SameLocation(bucket(nil), tc.other); got != tc.same {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestSecretNamesAreListedOnce(t *testing.T) {
	got := stores.SecretNames(bucket(func(o *api.ObjectStore) { o.TLS = &api.ObjectStoreTLS{CABundleSecret: key("ca", "crt")} }))
	if !slices.Equal(got, []string{"ca", "s3"}) {
		t.Error(got)
	}
}

func TestPodsOfOneClaimSelectEachOther(t *testing.T) {
	users := &corev1.Affinity{}
	pod, other := corev1.PodTemplateSpec{Spec: corev1.PodSpec{Affinity: users}}, corev1.PodTemplateSpec{}
	stores.ShareNode(&pod, "nfs")
	stores.ShareNode(&other, "other")
	selector := pod.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector.MatchLabels
	if !cmp.Equal(selector, pod.Labels) || cmp.Equal(selector, other.Labels) || users.PodAffinity != nil {
		t.Errorf("selector %v, labels %v and %v, the user's affinity %v", selector, pod.Labels, other.Labels, users)
	}
}
