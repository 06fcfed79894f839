package validate

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// azureClientID is the annotation that names the Azure identity of a ServiceAccount.
const azureClientID = "azure.workload.identity/client-id"

// cloudProvider is what differs between Google Cloud Storage and Azure Blob Storage.
type cloudProvider struct {
	bucket     *regexp.Regexp
	bucketRule string
	// classes are the storage classes that allow immediate reads.
	classes []string
	// domains are those of the provider's own endpoints.
	domains []string
}

var cloudProviders = map[api.StoreProvider]cloudProvider{
	api.ProviderGCS: {
		bucket: regexp.MustCompile(`^[a-z0-9._-]+$`), bucketRule: "use lower-case letters, digits, dashes, underscores and dots",
		classes: []string{"STANDARD", "NEARLINE", "COLDLINE", "ARCHIVE"},
		domains: []string{".googleapis.com"},
	},
	api.ProviderAzure: {
		bucket: regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`), bucketRule: "name a container, with lower-case letters, digits and single dashes",
		classes: []string{"Hot", "Cool", "Cold"},
		domains: []string{".blob.core.windows.net", ".blob.storage.azure.net", ".blob.core.usgovcloudapi.net", ".blob.core.chinacloudapi.cn"},
	},
}

// providerField is a field that only some providers have.
type providerField struct {
	path      *field.Path
	set       bool
	providers []api.StoreProvider
}

// foreignFields refuses the fields of other providers.
func foreignFields(path *field.Path, s *api.ObjectStore) field.ErrorList {
	s3, gcs, azure := []api.StoreProvider{api.ProviderS3}, []api.StoreProvider{api.ProviderGCS}, []api.StoreProvider{api.ProviderAzure}
	c, credentials, provider := s.Credentials, path.Child("credentials"), s.Provider
	if provider == "" {
		provider = api.ProviderS3
	}
	var errs field.ErrorList
	for _, f := range []providerField{
		{path.Child("region"), s.Region != "", s3},
		{path.Child("forcePathStyle"), s.ForcePathStyle != nil, s3},
		{path.Child("signatureVersion"), s.SignatureVersion != "", s3},
		{path.Child("serverSideEncryption"), s.ServerSideEncryption != "", s3},
		{path.Child("storageAccount"), s.StorageAccount != "", azure},
		{credentials.Child("accessKeyId"), c.AccessKeyID != nil, s3},
		{credentials.Child("secretAccessKey"), c.SecretAccessKey != nil, s3},
		{credentials.Child("sessionToken"), c.SessionToken != nil, s3},
		{credentials.Child("inheritFromIAMRole"), c.InheritFromIAMRole, s3},
		{credentials.Child("serviceAccountKey"), c.ServiceAccountKey != nil, gcs},
		{credentials.Child("storageKey"), c.StorageKey != nil, azure},
		{credentials.Child("sasToken"), c.SASToken != nil, azure},
		{credentials.Child("workloadIdentity"), c.WorkloadIdentity, slices.Concat(gcs, azure)},
	} {
		if f.set && !slices.Contains(f.providers, provider) {
			errs = append(errs, field.Forbidden(f.path, fmt.Sprintf("does not apply to provider %s: remove it, or set provider to one of %v", provider, f.providers)))
		}
	}
	return errs
}

// providerSettings checks what depends on the provider.
func providerSettings(c *api.Cluster, path *field.Path, s *api.ObjectStore) field.ErrorList {
	errs := foreignFields(path, s)
	p, cloud := cloudProviders[s.Provider]
	if !cloud {
		return slices.Concat(errs, endpoint(path.Child("endpoint"), s.Endpoint), storeCredentials(c, path.Child("credentials"), s.Credentials))
	}
	if s.Provider == api.ProviderAzure && s.StorageAccount == "" {
		errs = append(errs, field.Required(path.Child("storageAccount"), "name the storage account of the container"))
	}
	if bucketName.MatchString(s.Bucket) && !p.bucket.MatchString(s.Bucket) {
		errs = append(errs, field.Invalid(path.Child("bucket"), s.Bucket, fmt.Sprintf("is not valid for provider %s: %s", s.Provider, p.bucketRule)))
	}
	if s.StorageClass != "" && !slices.Contains(p.classes, s.StorageClass) {
		errs = append(errs, field.NotSupported(path.Child("storageClass"), s.StorageClass, p.classes))
	}
	return slices.Concat(errs, cloudEndpoint(path.Child("endpoint"), s), cloudCredentials(c, path.Child("credentials"), s))
}

// cloudEndpoint allows the account as the path, which is how Azurite addresses it.
func cloudEndpoint(path *field.Path, s *api.ObjectStore) field.ErrorList {
	text := s.Endpoint
	if u, err := url.Parse(text); err == nil && s.StorageAccount != "" && strings.TrimRight(u.Path, "/") == "/"+s.StorageAccount {
		text = strings.TrimSuffix(strings.TrimRight(text, "/"), "/"+s.StorageAccount)
	}
	if strings.Contains(text, "?") { // endpoint quotes some values, and a query may be a SAS token.
		return field.ErrorList{field.Forbidden(path, "must not have a query: put a SAS token in a Secret and name it in credentials.sasToken")}
	}
	if strings.HasPrefix(strings.ToLower(text), "http://") && s.Credentials.StorageKey == nil {
		return field.ErrorList{field.Forbidden(path, "each request carries an access token: use https")}
	}
	return endpoint(path, text)
}

func cloudCredentials(c *api.Cluster, path *field.Path, s *api.ObjectStore) field.ErrorList {
	ways, keys := "serviceAccountKey and workloadIdentity", map[string]*api.SecretKeySelector{"serviceAccountKey": s.Credentials.ServiceAccountKey}
	if s.Provider == api.ProviderAzure {
		ways = "storageKey, sasToken and workloadIdentity"
		keys = map[string]*api.SecretKeySelector{"storageKey": s.Credentials.StorageKey, "sasToken": s.Credentials.SASToken}
	}
	var given []string
	if s.Credentials.WorkloadIdentity {
		given = append(given, "workloadIdentity")
	}
	for name, key := range keys {
		if key != nil {
			given = append(given, name)
		}
	}
	switch len(given) {
	case 0:
		return field.ErrorList{field.Required(path, "set one of "+ways)}
	case 1:
		return secretKey(c, path.Child(given[0]), keys[given[0]])
	}
	return field.ErrorList{field.Forbidden(path, "set only one of "+ways)}
}

// tokenRecipient keeps a Backup from sending a token to a server of its author's choice. Unlike a signature, a token
// gives its recipient the rights of the identity, and the author may be unable to read Secrets or create Pods.
func tokenRecipient(path *field.Path, s *api.ObjectStore) field.ErrorList {
	p, cloud := cloudProviders[s.Provider]
	u, err := url.Parse(s.Endpoint)
	if !cloud || s.Endpoint == "" || err != nil || s.Credentials.StorageKey != nil ||
		slices.ContainsFunc(p.domains, func(domain string) bool { return strings.HasSuffix(strings.ToLower(u.Hostname()), domain) }) {
		return nil
	}
	return field.ErrorList{field.Forbidden(path.Child("endpoint"), fmt.Sprintf(
		"a Backup sends access tokens only to hosts that end in one of %v: use such a host, or set this store in the Cluster's spec.backup", p.domains))}
}

func missingAzureIdentity(c *api.Cluster) string {
	uses := func(s api.Store) bool {
		return s.ObjectStore != nil && s.ObjectStore.Provider == api.ProviderAzure && s.ObjectStore.Credentials.WorkloadIdentity
	}
	t, inherited := c.Spec.ServiceAccountTemplate, c.Spec.InheritedMetadata
	switch {
	case t != nil && t.Metadata.Annotations[azureClientID] != "", inherited != nil && inherited.Annotations[azureClientID] != "":
	case uses(c.BackupStore()), slices.ContainsFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return uses(e.Store) }):
		return "spec.serviceAccountTemplate: an Azure store uses workloadIdentity, but the Pods have no identity. Add the annotation " + azureClientID
	}
	return ""
}
