package stores

import (
	"path"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// objectStoreValues sets the provider's settings in out, and returns those that still have to be read from Secrets.
func objectStoreValues(o *api.ObjectStore, out *protocol.Store) []value {
	var tls api.ObjectStoreTLS
	if o.TLS != nil {
		tls = *o.TLS
	}
	var values []value
	var ca *string
	switch c := o.Credentials; o.Provider {
	case api.ProviderGCS:
		out.GCS = &protocol.GCS{
			Endpoint: o.Endpoint, Bucket: o.Bucket, StorageClass: o.StorageClass,
			WorkloadIdentity: c.WorkloadIdentity, InsecureSkipVerify: tls.InsecureSkipVerify,
		}
		ca, values = &out.GCS.CA, []value{{"credentials.serviceAccountKey", c.ServiceAccountKey, &out.GCS.ServiceAccountKey}}
	case api.ProviderAzure:
		out.Azure = &protocol.Azure{
			Endpoint: o.Endpoint, Account: o.StorageAccount, Container: o.Bucket, AccessTier: o.StorageClass,
			WorkloadIdentity: c.WorkloadIdentity, InsecureSkipVerify: tls.InsecureSkipVerify,
		}
		ca, values = &out.Azure.CA, []value{
			{"credentials.storageKey", c.StorageKey, &out.Azure.StorageKey},
			{"credentials.sasToken", c.SASToken, &out.Azure.SASToken},
		}
	default:
		out.S3 = bucket(o)
		ca, values = &out.S3.CA, []value{
			{"credentials.accessKeyId", c.AccessKeyID, &out.S3.AccessKeyID},
			{"credentials.secretAccessKey", c.SecretAccessKey, &out.S3.SecretAccessKey},
			{"credentials.sessionToken", c.SessionToken, &out.S3.SessionToken},
		}
	}
	return append(values, value{"encryptionKey", o.EncryptionKey, &out.EncryptionKey}, value{"tls.caBundleSecret", tls.CABundleSecret, ca})
}

// checkCredentials requires exactly one way to authenticate, and one that the provider has.
func checkCredentials(field string, o *api.ObjectStore) error {
	type credentials = api.ObjectStoreCredentials
	c := o.Credentials
	var valid []credentials
	var remedy string
	switch o.Provider {
	case api.ProviderGCS:
		valid, remedy = []credentials{{ServiceAccountKey: c.ServiceAccountKey}, {WorkloadIdentity: true}}, "either serviceAccountKey or workloadIdentity"
	case api.ProviderAzure:
		valid = []credentials{{StorageKey: c.StorageKey}, {SASToken: c.SASToken}, {WorkloadIdentity: true}}
		remedy = "exactly one of storageKey, sasToken and workloadIdentity"
	case "", api.ProviderS3:
		valid, remedy = []credentials{{InheritFromIAMRole: true}}, "either accessKeyId and secretAccessKey, or inheritFromIAMRole"
		if c.AccessKeyID != nil && c.SecretAccessKey != nil {
			valid = append(valid, credentials{AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.SessionToken})
		}
	default:
		return misconfigured("%s.provider: %q is not s3, gcs or azure", field, o.Provider)
	}
	if c == (credentials{}) || !slices.Contains(valid, c) {
		return misconfigured("%s.credentials: set %s", field, remedy)
	}
	return nil
}

func objectURL(o *api.ObjectStore, below string) string {
	location := path.Join(o.Bucket, o.Path, below)
	switch o.Provider {
	case api.ProviderGCS:
		return "gs://" + location
	case api.ProviderAzure:
		return "azure://" + o.StorageAccount + "/" + location
	default:
		return "s3://" + location
	}
}
