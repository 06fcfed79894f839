package rotation

import (
	"crypto/subtle"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// AllowsCopy reports whether a caller with the replication certificate and this password may copy all data.
func (k *Keyring) AllowsCopy(password string) bool {
	return slices.ContainsFunc(k.Candidates(api.BuiltinReplication), func(known string) bool {
		return subtle.ConstantTimeCompare([]byte(known), []byte(password)) == 1
	})
}
