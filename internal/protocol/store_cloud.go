package protocol

// GCS is a bucket of Google Cloud Storage. See api.ObjectStore; an empty Endpoint is the public service.
type GCS struct {
	Endpoint     string `json:"endpoint,omitempty"`
	Bucket       string `json:"bucket"`
	StorageClass string `json:"storageClass,omitempty"`
	// ServiceAccountKey is a key file's JSON. Exactly one of it and WorkloadIdentity is set.
	ServiceAccountKey  string `json:"serviceAccountKey,omitempty"`
	WorkloadIdentity   bool   `json:"workloadIdentity,omitempty"`
	CA                 string `json:"ca,omitempty"`
	InsecureSkipVerify bool   `json:"insecureSkipVerify,omitempty"`
}

// Azure is a container of Azure Blob Storage. See api.ObjectStore; an empty Endpoint is the public service.
type Azure struct {
	Endpoint   string `json:"endpoint,omitempty"`
	Account    string `json:"account"`
	Container  string `json:"container"`
	AccessTier string `json:"accessTier,omitempty"`
	// Exactly one of StorageKey, SASToken and WorkloadIdentity is set.
	StorageKey         string `json:"storageKey,omitempty"`
	SASToken           string `json:"sasToken,omitempty"`
	WorkloadIdentity   bool   `json:"workloadIdentity,omitempty"`
	CA                 string `json:"ca,omitempty"`
	InsecureSkipVerify bool   `json:"insecureSkipVerify,omitempty"`
}

// StoreLocation is equal for two Stores that name the same objects, whatever their credentials and keys.
type StoreLocation struct {
	kind, endpoint, account, bucket, directory, path string
}

// Location returns where the store's objects are.
func (s Store) Location() StoreLocation {
	l := StoreLocation{directory: s.Directory, path: s.Path}
	switch {
	case s.S3 != nil:
		l.kind, l.endpoint, l.bucket = "s3", s.S3.Endpoint, s.S3.Bucket
	case s.GCS != nil:
		l.kind, l.endpoint, l.bucket = "gcs", s.GCS.Endpoint, s.GCS.Bucket
	case s.Azure != nil:
		l.kind, l.endpoint, l.account, l.bucket = "azure", s.Azure.Endpoint, s.Azure.Account, s.Azure.Container
	case s.Server != nil:
		l.kind, l.endpoint = "server", s.Server.Address
	}
	return l
}
