package stores_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

func cloud(provider api.StoreProvider, account string, c api.ObjectStoreCredentials) api.Store {
	return api.Store{ObjectStore: &api.ObjectStore{
		Provider: provider, StorageAccount: account, Bucket: "backups", Path: "prod", StorageClass: "class", Credentials: c,
		TLS: &api.ObjectStoreTLS{CABundleSecret: key("s3", "ca")},
	}}
}

func TestACloudStoreResolvesWithoutS3Settings(t *testing.T) {
	for _, tc := range []struct {
		store api.Store
		want  protocol.Store
	}{
		{
			cloud(api.ProviderGCS, "", api.ObjectStoreCredentials{ServiceAccountKey: key("s3", "key")}),
			protocol.Store{Path: "prod", GCS: &protocol.GCS{Bucket: "backups", StorageClass: "class", CA: "PEM", ServiceAccountKey: "hunter2"}},
		},
		{
			cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{SASToken: key("s3", "key")}),
			protocol.Store{Path: "prod", Azure: &protocol.Azure{Account: "shop", Container: "backups", AccessTier: "class", CA: "PEM", SASToken: "hunter2"}},
		},
		{
			cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{WorkloadIdentity: true}),
			protocol.Store{Path: "prod", Azure: &protocol.Azure{Account: "shop", Container: "backups", AccessTier: "class", CA: "PEM", WorkloadIdentity: true}},
		},
	} {
		got, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec.backup", tc.store)
		if diff := cmp.Diff(tc.want, got); err != nil || diff != "" {
			t.Errorf("%v\n%s", err, diff)
		}
	}
}

// A changed document would restart the archiver's check, and an older manager must be able to read it.
func TestTheSettingsOfAnS3StoreAreEncodedAsBeforeProviders(t *testing.T) {
	const want = `{"s3":{"endpoint":"https://s3.test","bucket":"backups","region":"us-east-1","pathStyle":true,"accessKeyID":"AKID","secretAccessKey":"hunter2"},"path":"prod"}`
	for _, provider := range []api.StoreProvider{"", api.ProviderS3} {
		got, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec.backup", bucket(func(o *api.ObjectStore) { o.Provider = provider }))
		if text, _ := json.Marshal(got); err != nil || string(text) != want {
			t.Errorf("%s, %v", text, err)
		}
	}
}

func TestCredentialsOfAnotherProviderAreRefused(t *testing.T) {
	for _, s := range []api.Store{
		cloud(api.ProviderGCS, "", api.ObjectStoreCredentials{}),
		cloud(api.ProviderGCS, "", api.ObjectStoreCredentials{InheritFromIAMRole: true}),
		cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{StorageKey: key("s3", "key"), WorkloadIdentity: true}),
		cloud("", "", api.ObjectStoreCredentials{WorkloadIdentity: true}),
		cloud("other", "", api.ObjectStoreCredentials{InheritFromIAMRole: true}),
	} {
		if _, err := stores.Resolve(t.Context(), secrets{}, "shop", "spec.backup", s); protocol.CauseOf(err) != protocol.CauseStoreMisconfigured {
			t.Errorf("%+v: %v", s.ObjectStore, err)
		}
	}
}

func TestALocationIncludesProviderAndAccount(t *testing.T) {
	all := map[string]api.Store{
		"s3://backups/prod/c1":          cloud("", "", api.ObjectStoreCredentials{}),
		"gs://backups/prod/c1":          cloud(api.ProviderGCS, "", api.ObjectStoreCredentials{}),
		"azure://shop/backups/prod/c1":  cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{}),
		"azure://other/backups/prod/c1": cloud(api.ProviderAzure, "other", api.ObjectStoreCredentials{}),
	}
	for url, a := range all {
		for other, b := range all {
			if stores.URL(a, "c1") != url || stores.SameLocation(a, b) != (url == other) {
				t.Errorf("%s and %s", stores.URL(a, "c1"), other)
			}
		}
	}
}

func TestTheSecretsOfACloudStoreAreWatched(t *testing.T) {
	for _, s := range []api.Store{
		cloud(api.ProviderGCS, "", api.ObjectStoreCredentials{ServiceAccountKey: key("cloud", "k")}),
		cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{StorageKey: key("cloud", "k")}),
		cloud(api.ProviderAzure, "shop", api.ObjectStoreCredentials{SASToken: key("cloud", "k")}),
	} {
		if got := stores.SecretNames(s); !slices.Equal(got, []string{"cloud", "s3"}) {
			t.Error(got)
		}
	}
}
