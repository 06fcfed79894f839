package cmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/pflag"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/savedtext"
)

// localStore is the flags that describe a store without Kubernetes.
type localStore struct {
	location, manifest string
	endpoint, region   string
	keyFile, caFile    string
	identity           bool
}

func (s *localStore) flags(f *pflag.FlagSet) {
	f.StringVar(&s.location, "store", "", "s3://BUCKET/PATH, gs://BUCKET/PATH, azure://ACCOUNT/CONTAINER/PATH or a directory")
	f.StringVarP(&s.manifest, "filename", "f", "", "a Cluster manifest that names the store")
	f.StringVar(&s.endpoint, "endpoint", "", "the URL of the object store")
	f.StringVar(&s.region, "region", "", "the region of an S3 bucket")
	f.StringVar(&s.keyFile, "key-file", "", "the age identities that decrypt the backups")
	f.StringVar(&s.caFile, "ca-file", "", "the CA of the object store, in PEM")
	f.BoolVar(&s.identity, "identity", false, "use this machine's cloud identity")
}

// resolve returns the store with its secrets, and the Cluster's name, which the manifest may supply.
func (s *localStore) resolve(o Options, name string) (store protocol.Store, cluster string, err error) {
	var spec api.Store
	if s.manifest != "" {
		spec, name, err = storeInManifest(s.manifest, name)
	} else if strings.Contains(s.location, "://") {
		spec.ObjectStore, err = parseStoreURL(s.location)
	}
	switch {
	case err != nil:
	case spec.ObjectStore != nil && s.manifest != "" && s.location != "":
		err = fmt.Errorf("%s names an object store: leave out --store, or --filename", s.manifest)
	case spec.ObjectStore != nil:
		store, err = s.objectStore(o, spec.ObjectStore)
	case s.location == "" && spec.VolumeStore != nil:
		err = fmt.Errorf("%s names a volume store: set --store to a directory with the content of the claim %s", s.manifest, spec.VolumeStore.ClaimName)
	case s.location == "":
		err = errors.New("set --store to a bucket or a directory, or --filename to a Cluster manifest")
	default:
		store = protocol.Store{Directory: s.location, Path: cmp.Or(spec.VolumeStore, &api.VolumeStore{}).Path}
		if info, statErr := os.Stat(s.location); statErr != nil || !info.IsDir() {
			err = fmt.Errorf("--store %s is not a directory: check the path, or use a URL such as s3://BUCKET", s.location)
		}
	}
	if err == nil {
		store.EncryptionKey, err = readSecretFile("--key-file", s.keyFile)
	}
	return store, name, err
}

// storeInManifest finds the store of a Cluster in a file, or of one of its external clusters. name may be empty.
func storeInManifest(path, name string) (api.Store, string, error) {
	file, err := os.Open(path)
	if err != nil {
		return api.Store{}, "", fmt.Errorf("--filename: %w", err)
	}
	defer func() { _ = file.Close() }()
	stores := map[string]api.Store{}
	var names []string
	for documents := utilyaml.NewYAMLOrJSONDecoder(savedtext.Reader(file), 4096); ; {
		var c api.Cluster
		err := documents.Decode(&c)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && (c.Kind == "" || c.Kind == "Cluster") {
			return api.Store{}, "", fmt.Errorf("--filename %s: %w", path, err)
		}
		if c.Kind != "Cluster" {
			continue
		}
		for _, e := range append([]api.ExternalCluster{{Name: c.Name, Store: c.BackupStore()}}, c.Spec.ExternalClusters...) {
			if _, seen := stores[e.Name]; !seen && e.IsSet() {
				stores[e.Name], names = e.Store, append(names, e.Name)
			}
		}
	}
	if name == "" && len(names) == 1 {
		name = names[0]
	}
	switch store, found := stores[name]; {
	case found:
		return store, name, nil
	case len(names) == 0:
		return store, "", fmt.Errorf("%s has no Cluster with a store in spec.backup or spec.externalClusters: use --store", path)
	}
	return api.Store{}, "", fmt.Errorf("specify a Cluster; %s has the stores of: %s", path, strings.Join(names, ", "))
}

// parseStoreURL reads the form of a Backup's status.destinationPath, up to the store's path.
func parseStoreURL(location string) (*api.ObjectStore, error) {
	scheme, rest, _ := strings.Cut(location, "://")
	o := &api.ObjectStore{Provider: map[string]api.StoreProvider{"s3": api.ProviderS3, "gs": api.ProviderGCS, "azure": api.ProviderAzure}[scheme]}
	if o.Provider == api.ProviderAzure {
		o.StorageAccount, rest, _ = strings.Cut(rest, "/")
	}
	if o.Bucket, o.Path, _ = strings.Cut(rest, "/"); o.Provider == "" || o.Bucket == "" {
		return nil, fmt.Errorf("--store %s: use s3://BUCKET/PATH, gs://BUCKET/PATH, azure://ACCOUNT/CONTAINER/PATH or a directory", location)
	}
	return o, nil
}

// objectStore uses the machine's identity only if the flag asks for it. A manifest's is that of a Pod.
func (s *localStore) objectStore(o Options, spec *api.ObjectStore) (protocol.Store, error) {
	ca, err := readSecretFile("--ca-file", s.caFile)
	env := &credentials{getenv: o.Getenv, err: err}
	if s.identity || env.getenv == nil {
		env.getenv = func(string) string { return "" }
	}
	store, endpoint, insecure := protocol.Store{Path: spec.Path}, cmp.Or(s.endpoint, spec.Endpoint), spec.TLS != nil && spec.TLS.InsecureSkipVerify
	var complete bool
	var remedy string
	switch spec.Provider {
	case api.ProviderGCS:
		const variable = "GOOGLE_APPLICATION_CREDENTIALS"
		store.GCS = &protocol.GCS{
			Endpoint: endpoint, Bucket: spec.Bucket, CA: ca, InsecureSkipVerify: insecure, WorkloadIdentity: s.identity, ServiceAccountKey: env.file(variable),
		}
		complete, remedy = store.GCS.ServiceAccountKey != "", variable
	case api.ProviderAzure:
		store.Azure = &protocol.Azure{
			Endpoint: endpoint, Account: spec.StorageAccount, Container: spec.Bucket, CA: ca, InsecureSkipVerify: insecure, WorkloadIdentity: s.identity,
			StorageKey: env.value("AZURE_STORAGE_KEY"), SASToken: env.value("AZURE_STORAGE_SAS_TOKEN"),
		}
		complete, remedy = (store.Azure.StorageKey == "") != (store.Azure.SASToken == ""), "one of AZURE_STORAGE_KEY and AZURE_STORAGE_SAS_TOKEN"
	case "", api.ProviderS3:
		store.S3 = &protocol.S3{
			Endpoint: endpoint, Bucket: spec.Bucket, Region: cmp.Or(s.region, spec.Region, api.DefaultRegion), CA: ca, InsecureSkipVerify: insecure,
			PathStyle: spec.ForcePathStyle == nil || *spec.ForcePathStyle, SignatureV2: spec.SignatureVersion == api.SignatureV2, IAMRole: s.identity,
			AccessKeyID: env.value("AWS_ACCESS_KEY_ID"), SecretAccessKey: env.value("AWS_SECRET_ACCESS_KEY"), SessionToken: env.value("AWS_SESSION_TOKEN"),
		}
		complete, remedy = store.S3.AccessKeyID != "" && store.S3.SecretAccessKey != "", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	default:
		return store, fmt.Errorf("objectStore.provider: %q is not s3, gcs or azure", spec.Provider)
	}
	if env.err == nil && !complete && !s.identity {
		return store, fmt.Errorf("the store needs credentials: set %s in the environment, or use --identity", remedy)
	}
	return store, env.err
}

// credentials reads secrets from the environment, and keeps the first error.
type credentials struct {
	getenv func(name string) string
	err    error
}

// value is that of a variable, else the content of the file that the variable with the suffix _FILE names.
func (c *credentials) value(variable string) string {
	if value := c.getenv(variable); value != "" {
		return value
	}
	return c.file(variable + "_FILE")
}

func (c *credentials) file(variable string) string {
	text, err := readSecretFile(variable, c.getenv(variable))
	c.err = cmp.Or(c.err, err)
	return text
}

// readSecretFile is empty without a path. from is the flag or variable that gave it.
func readSecretFile(from, path string) (string, error) {
	if path == "" {
		return "", nil
	}
	if strings.Contains(path, "AGE-SECRET-KEY-") {
		return "", fmt.Errorf("%s: give the path of the key's file, not the key", from)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("%s: %w", from, err)
	}
	text := strings.TrimSpace(savedtext.String(string(content)))
	if text == "" {
		return "", fmt.Errorf("%s: the file %s is empty", from, path)
	}
	return text, nil
}
