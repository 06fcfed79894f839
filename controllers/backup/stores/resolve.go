package stores

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/savedtext"
)

// Resolve reads the Secrets that s names and fills in its defaults. field is the path of the object that has
// objectStore and volumeStore, such as spec.backup. A volume store resolves to the directory at which Jobs mount it.
//
// An error that the user must fix is a protocol.Failure with CauseStoreMisconfigured. Any other error comes from the
// API server and says nothing about the configuration.
func Resolve(ctx context.Context, secrets client.Reader, namespace, field string, s api.Store) (protocol.Store, error) {
	var out protocol.Store
	var values []value
	switch {
	case s.ObjectStore != nil && s.VolumeStore != nil:
		return out, misconfigured("%s: set only one of objectStore and volumeStore", field)
	case s.VolumeStore != nil:
		field += ".volumeStore"
		out.Directory, out.Path = protocol.StoreVolumeDir, s.VolumeStore.Path
		values = []value{{"encryptionKey", s.VolumeStore.EncryptionKey, &out.EncryptionKey}}
	case s.ObjectStore != nil:
		field += ".objectStore"
		if err := checkCredentials(field, s.ObjectStore); err != nil {
			return out, err
		}
		out.Path = s.ObjectStore.Path
		values = objectStoreValues(s.ObjectStore, &out)
	default:
		return out, misconfigured("%s: no store is configured; set objectStore or volumeStore", field)
	}
	// Each Secret is read once, so that an access key and its secret come from the same version.
	read := map[string]*corev1.Secret{}
	for _, v := range values {
		if v.from == nil {
			continue
		}
		if read[v.from.Name] == nil {
			secret, err := getSecret(ctx, secrets, namespace, field+"."+v.field, v.from.Name)
			if err != nil {
				return protocol.Store{}, err
			}
			read[v.from.Name] = secret
		}
		if *v.to = secretText(read[v.from.Name], v.from.Key); *v.to == "" {
			return protocol.Store{}, misconfigured("%s.%s: key %q of Secret %s is missing or empty; add it or correct the reference",
				field, v.field, v.from.Key, v.from.Name)
		}
	}
	return out, nil
}

// secretText returns a value without what kubectl create secret --from-file keeps of a file: its encoding and final newline.
func secretText(secret *corev1.Secret, key string) string {
	return strings.TrimSpace(savedtext.String(string(secret.Data[key])))
}

// value is one setting that comes from a Secret.
type value struct {
	field string
	from  *api.SecretKeySelector
	to    *string
}

func bucket(o *api.ObjectStore) *protocol.S3 {
	return &protocol.S3{
		Endpoint:             o.Endpoint,
		Bucket:               o.Bucket,
		Region:               cmp.Or(o.Region, api.DefaultRegion),
		PathStyle:            o.ForcePathStyle == nil || *o.ForcePathStyle,
		SignatureV2:          o.SignatureVersion == api.SignatureV2,
		ServerSideEncryption: o.ServerSideEncryption,
		StorageClass:         o.StorageClass,
		IAMRole:              o.Credentials.InheritFromIAMRole,
		InsecureSkipVerify:   o.TLS != nil && o.TLS.InsecureSkipVerify,
	}
}

func getSecret(ctx context.Context, secrets client.Reader, namespace, field, name string) (*corev1.Secret, error) {
	if problems := validation.IsDNS1123Subdomain(name); len(problems) > 0 {
		return nil, misconfigured("%s: %q is not a valid Secret name", field, name)
	}
	secret := &corev1.Secret{}
	err := secrets.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret)
	if apierrors.IsNotFound(err) {
		return nil, misconfigured("%s: Secret %s does not exist in namespace %s; create it or correct the reference", field, name, namespace)
	}
	if err != nil {
		return nil, fmt.Errorf("reading Secret %s for %s: %w", name, field, err)
	}
	return secret, nil
}

func misconfigured(format string, args ...any) error {
	return protocol.Failf(protocol.CauseStoreMisconfigured, format, args...)
}
