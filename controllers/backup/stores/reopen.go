package stores

import (
	"context"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Access is how to reach a Backup's store now.
type Access struct {
	// Store has credentials whose Secrets exist, and no encryptionKey.
	Store api.Store
	// Keys are all age identities that are configured for this location. They are for reading only.
	Keys string
}

// Reopen finds access to the store that a Backup was written to. The Secrets of that time may have been replaced since,
// so it takes the first of the candidates that names the same location and resolves. If none does, the error is a
// protocol.Failure that ends with the remedy.
func Reopen(ctx context.Context, secrets client.Reader, b *api.Backup, candidates []api.Store, remedy string) (Access, error) {
	var access Access
	var keys []string
	for _, candidate := range candidates {
		if !SameLocation(b.Status.Store, candidate) {
			continue
		}
		plain, key := splitKey(candidate)
		if !access.Store.IsSet() {
			if _, err := Resolve(ctx, secrets, b.Namespace, "", plain); err == nil {
				access.Store = plain
			} else if protocol.CauseOf(err) != protocol.CauseStoreMisconfigured {
				return Access{}, err
			}
		}
		text, err := readKey(ctx, secrets, b.Namespace, key)
		if err != nil {
			return Access{}, err
		}
		if text != "" && !slices.Contains(keys, text) {
			keys = append(keys, text)
		}
	}
	if !access.Store.IsSet() {
		plain, _ := splitKey(b.Status.Store)
		return Access{}, misconfigured("Backup %s was written to %s with Secret %s, which is missing or incomplete; %s",
			b.Name, URL(plain), strings.Join(SecretNames(plain), " and "), remedy)
	}
	access.Keys = strings.Join(keys, "\n")
	return access, nil
}

// EncryptionKey is the key that s refers to; nil without one.
func EncryptionKey(s api.Store) *api.SecretKeySelector {
	_, key := splitKey(s)
	return key
}

func splitKey(s api.Store) (plain api.Store, key *api.SecretKeySelector) {
	plain = *s.DeepCopy()
	if o := plain.ObjectStore; o != nil {
		key, o.EncryptionKey = o.EncryptionKey, nil
	}
	if v := plain.VolumeStore; v != nil {
		key, v.EncryptionKey = v.EncryptionKey, nil
	}
	return plain, key
}

// readKey is empty if there is no reference, no such Secret or no such key.
func readKey(ctx context.Context, secrets client.Reader, namespace string, from *api.SecretKeySelector) (string, error) {
	if from == nil {
		return "", nil
	}
	secret, err := getSecret(ctx, secrets, namespace, "encryptionKey", from.Name)
	switch {
	case err == nil:
		return secretText(secret, from.Key), nil
	case protocol.CauseOf(err) == protocol.CauseStoreMisconfigured:
		return "", nil
	}
	return "", err
}
