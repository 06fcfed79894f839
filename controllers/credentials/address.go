package credentials

import (
	"bytes"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// secretData returns the content of an account's generated Secret.
func secretData(c *api.Cluster, a account, user, password string) map[string][]byte {
	database := ""
	if b := c.Spec.Bootstrap; a.name == api.BuiltinApp && b != nil && b.InitDB != nil {
		database = b.InitDB.Database
	}
	return objects.AccountSecretData(c, user, password, database)
}

// outdatedAddress returns the keys host, port and uri that a generated Secret lacks, or has with earlier credentials.
// Values that the user put under these keys are kept.
func outdatedAddress(c *api.Cluster, a account, f found) map[string][]byte {
	if !usable(a, f) || a.field != "" || !objects.BelongsTo(f.secret, c) || f.secret.Immutable != nil && *f.secret.Immutable {
		return nil
	}
	want, out := secretData(c, a, a.user(f), f.value(api.SecretKeyPassword)), map[string][]byte{}
	for _, key := range []string{api.SecretKeyHost, api.SecretKeyPort, api.SecretKeyURI} {
		if f.value(key) == "" {
			out[key] = want[key]
		}
	}
	has, uri := f.secret.Data[api.SecretKeyURI], want[api.SecretKeyURI]
	_, address, _ := bytes.Cut(uri, []byte("@"))
	if !bytes.Equal(has, uri) && bytes.HasPrefix(has, []byte("mysql://")) && bytes.HasSuffix(has, address) {
		out[api.SecretKeyURI] = uri
	}
	return out
}
