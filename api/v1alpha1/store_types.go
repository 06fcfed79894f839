package v1alpha1

// SecretKeySelector names one key of a Secret in the same namespace.
type SecretKeySelector struct {
	// Name of the Secret.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Key in the Secret's data.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
}

// Store is where backups and archived binary logs are kept: an object store or a volume.
type Store struct {
	// ObjectStore is a bucket or container. Set this or volumeStore.
	// +optional
	ObjectStore *ObjectStore `json:"objectStore,omitempty"`
	// VolumeStore is an existing PersistentVolumeClaim. Set this or objectStore.
	// +optional
	VolumeStore *VolumeStore `json:"volumeStore,omitempty"`
}

// IsSet reports whether a store is configured.
func (s Store) IsSet() bool { return s.ObjectStore != nil || s.VolumeStore != nil }

// SignatureVersion is how requests to an object store are signed.
// +kubebuilder:validation:Enum=s3v4;s3v2
type SignatureVersion string

// The signature versions.
const (
	SignatureV4 SignatureVersion = "s3v4"
	SignatureV2 SignatureVersion = "s3v2"
)

// StoreProvider is the API of an object store.
// +kubebuilder:validation:Enum=s3;gcs;azure
type StoreProvider string

// The providers. Empty means s3.
const (
	ProviderS3    StoreProvider = "s3"
	ProviderGCS   StoreProvider = "gcs"
	ProviderAzure StoreProvider = "azure"
)

// ObjectStore is a bucket of Amazon S3, a compatible server or Google Cloud Storage, or a container of Azure Blob Storage.
type ObjectStore struct {
	// Provider is s3, gcs or azure. Default: s3.
	// +optional
	Provider StoreProvider `json:"provider,omitempty"`
	// StorageAccount is the Azure storage account. Provider azure requires it.
	// +kubebuilder:validation:Pattern=`^[a-z0-9]{3,24}$`
	// +optional
	StorageAccount string `json:"storageAccount,omitempty"`
	// Bucket is the bucket or container. It must exist; the operator does not create it.
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=63
	Bucket string `json:"bucket"`
	// Path is a prefix for all object keys. Default: none.
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Path string `json:"path,omitempty"`
	// Endpoint is the URL of the server, such as https://minio.example.com:9000. Default: the provider's public service.
	// +kubebuilder:validation:MaxLength=2048
	// +optional
	Endpoint string `json:"endpoint,omitempty"`
	// Region of an S3 bucket. Default: us-east-1.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Region string `json:"region,omitempty"`
	// ForcePathStyle puts the bucket in the URL's path instead of its host name. Default: true.
	// +optional
	ForcePathStyle *bool `json:"forcePathStyle,omitempty"`
	// SignatureVersion is s3v4, or s3v2 for old servers. Default: s3v4.
	// +optional
	SignatureVersion SignatureVersion `json:"signatureVersion,omitempty"`
	// ServerSideEncryption is AES256, aws:kms or aws:kms:<key ID>. Default: the bucket's setting.
	// +kubebuilder:validation:Pattern=`^(AES256|aws:kms(:[!-~]+)?)$`
	// +kubebuilder:validation:MaxLength=2048
	// +optional
	ServerSideEncryption string `json:"serverSideEncryption,omitempty"`
	// StorageClass applies to the data of base backups only. It must allow immediate reads. Default: the bucket's.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_-]+$`
	// +kubebuilder:validation:MaxLength=64
	// +optional
	StorageClass string `json:"storageClass,omitempty"`
	// Credentials are a key or the Pod's identity.
	Credentials ObjectStoreCredentials `json:"credentials"`
	// TLS is how the server's certificate is verified. Default: against the public CAs.
	// +optional
	TLS *ObjectStoreTLS `json:"tls,omitempty"`
	// EncryptionKey holds age identities (the output of age-keygen), one per line. The first encrypts and all decrypt.
	// Backups cannot be restored without it: keep a copy outside Kubernetes. Default: no client-side encryption.
	// +optional
	EncryptionKey *SecretKeySelector `json:"encryptionKey,omitempty"`
}

// ObjectStoreCredentials are one way to authenticate. For s3 that is accessKeyId with secretAccessKey, or
// inheritFromIAMRole. For gcs it is serviceAccountKey or workloadIdentity, and for azure storageKey, sasToken or
// workloadIdentity.
type ObjectStoreCredentials struct {
	// AccessKeyID is the access key's ID.
	// +optional
	AccessKeyID *SecretKeySelector `json:"accessKeyId,omitempty"`
	// SecretAccessKey is the access key's secret.
	// +optional
	SecretAccessKey *SecretKeySelector `json:"secretAccessKey,omitempty"`
	// SessionToken goes with a temporary access key.
	// +optional
	SessionToken *SecretKeySelector `json:"sessionToken,omitempty"`
	// InheritFromIAMRole uses the Pod's web identity, container credentials or the node's instance role. Default: false.
	// +optional
	InheritFromIAMRole bool `json:"inheritFromIAMRole,omitempty"`
	// ServiceAccountKey is the JSON key of a Google service account.
	// +optional
	ServiceAccountKey *SecretKeySelector `json:"serviceAccountKey,omitempty"`
	// StorageKey is an access key of the Azure storage account.
	// +optional
	StorageKey *SecretKeySelector `json:"storageKey,omitempty"`
	// SASToken is an Azure shared access signature that allows reading, writing, listing and deleting.
	// +optional
	SASToken *SecretKeySelector `json:"sasToken,omitempty"`
	// WorkloadIdentity uses the Google or Azure identity of the Pod's ServiceAccount. Default: false.
	// +optional
	WorkloadIdentity bool `json:"workloadIdentity,omitempty"`
}

// ObjectStoreTLS is how an object store's certificate is verified.
type ObjectStoreTLS struct {
	// CABundleSecret holds additional trusted CA certificates, in PEM.
	// +optional
	CABundleSecret *SecretKeySelector `json:"caBundleSecret,omitempty"`
	// InsecureSkipVerify accepts any certificate. Default: false.
	// +optional
	InsecureSkipVerify bool `json:"insecureSkipVerify,omitempty"`
}

// VolumeStore is a directory on a PersistentVolumeClaim. The operator never deletes the claim.
type VolumeStore struct {
	// ClaimName names an existing PersistentVolumeClaim in the same namespace.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	ClaimName string `json:"claimName"`
	// Path is a directory on the volume. Default: its root.
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Path string `json:"path,omitempty"`
	// EncryptionKey holds age identities (the output of age-keygen), one per line. The first encrypts and all decrypt.
	// Backups cannot be restored without it: keep a copy outside Kubernetes. Default: no encryption.
	// +optional
	EncryptionKey *SecretKeySelector `json:"encryptionKey,omitempty"`
}
