package validate_test

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

var cloudParts = strings.NewReplacer(
	"$GCS", "provider: gcs, bucket: backups",
	"$AZURE", "provider: azure, storageAccount: shop, bucket: backups",
	"$IDENTITY", "credentials: {workloadIdentity: true}",
)

func TestACloudStoreIsCheckedWhereverItIsUsed(t *testing.T) {
	for _, tc := range [][2]string{
		{`$GCS, $IDENTITY, storageClass: NEARLINE, endpoint: "https://storage.europe-west3.rep.googleapis.com"`, ""},
		{`$GCS, credentials: {serviceAccountKey: $KEY}`, ""},
		{`$AZURE, credentials: {sasToken: $KEY}, storageClass: Cool`, ""},
		{`$AZURE, credentials: {storageKey: $KEY}, endpoint: "http://azurite:10000/shop/"`, ""},
		{`provider: s3, bucket: backups, $ROLE`, ""},
		{`$GCS, $IDENTITY, region: eu`, "region: Forbidden"},
		{`$GCS, $IDENTITY, forcePathStyle: false`, "forcePathStyle: Forbidden"},
		{`$AZURE, $IDENTITY, signatureVersion: s3v4`, "signatureVersion: Forbidden"},
		{`$AZURE, $IDENTITY, serverSideEncryption: AES256`, "serverSideEncryption: Forbidden"},
		{`$GCS, $IDENTITY, storageAccount: shop`, "storageAccount: Forbidden"},
		{`$GCS, credentials: {workloadIdentity: true, sasToken: $KEY}`, "sasToken: Forbidden"},
		{`$AZURE, credentials: {workloadIdentity: true, inheritFromIAMRole: true}`, "inheritFromIAMRole: Forbidden"},
		{`bucket: backups, credentials: {workloadIdentity: true, inheritFromIAMRole: true}`, "workloadIdentity: Forbidden"},
		{`$GCS, credentials: {}`, "credentials: Required"},
		{`$AZURE, credentials: {storageKey: $KEY, sasToken: $KEY}`, "credentials: Forbidden"},
		{`$AZURE, credentials: {sasToken: {name: c1-store, key: k}}`, "credentials.sasToken.name"},
		{`provider: azure, bucket: backups, $IDENTITY`, "storageAccount: Required"},
		{`provider: azure, storageAccount: shop, bucket: my.backups, $IDENTITY`, "bucket: Invalid"},
		{`provider: gcs, bucket: "gs://backups", $IDENTITY`, "bucket: Invalid"},
		{`$AZURE, $IDENTITY, storageClass: Archive`, "storageClass: Unsupported"},
		{`$GCS, $IDENTITY, endpoint: "http://storage.googleapis.com"`, "endpoint: Forbidden"},
		{`$AZURE, $IDENTITY, endpoint: "https://shop.blob.core.windows.net/backups"`, "endpoint: Forbidden"},
		{`$AZURE, $IDENTITY, endpoint: "https://shop.blob.core.windows.net/shop?sig=secret"`, "endpoint: Forbidden"},
	} {
		store := "objectStore: {" + cloudParts.Replace(tc[0]) + "}"
		for _, spec := range []string{"backup: {" + store + "}", "externalClusters: [{name: old, " + store + "}]"} {
			c := withSpec(t, valid(), spec)
			c.DefaultStored(nil)
			c.Default()
			refusedWith(t, spec, validate.Cluster(c), tc[1])
		}
		refusedWith(t, store, validate.Backup(withSpec(t, &api.Backup{}, "cluster: {name: c1}, "+store)), tc[1])
	}
}

func TestABackupSendsTokensOnlyToTheProvider(t *testing.T) {
	for _, store := range []string{`$GCS, $IDENTITY`, `$GCS, credentials: {serviceAccountKey: $KEY}`, `$AZURE, credentials: {sasToken: $KEY}`} {
		store = "objectStore: {" + cloudParts.Replace(store) + `, endpoint: "https://storage.googleapis.com.example"}`
		refusedWith(t, store, validate.Backup(withSpec(t, &api.Backup{}, "cluster: {name: c1}, "+store)), "endpoint: Forbidden")
		refusedWith(t, store, validate.Cluster(withSpec(t, valid(), "backup: {"+store+"}")), "")
	}
}

func TestAnAzureStoreWithoutAnIdentityGivesAWarning(t *testing.T) {
	spec := cloudParts.Replace("backup: {objectStore: {$AZURE, $IDENTITY}}")
	for template, want := range map[string]int{"": 1, ", serviceAccountTemplate: {metadata: {annotations: {azure.workload.identity/client-id: a}}}": 0} {
		if got := validate.NewAdvice(valid(), withSpec(t, valid(), spec+template)); len(got) != want {
			t.Errorf("%q: %q", template, got)
		}
	}
}
