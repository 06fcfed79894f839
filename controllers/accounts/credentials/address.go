package credentials

import (
	"bytes"
	"regexp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// secretData returns the content of an account's generated Secret.
func secretData(c *api.Cluster, a account, user, password string) map[string][]byte {
	return objects.AccountSecretData(c, user, password, a.database(c))
}

// database returns the database that an account's URIs select, if any.
func (a account) database(c *api.Cluster) string {
	if b := c.Spec.Bootstrap; a.name == api.BuiltinApp && b != nil && b.InitDB != nil {
		return b.InitDB.Database
	}
	return ""
}

// refresh returns the step that updates a generated Secret, or turns its replacement into one.
func refresh(c *api.Cluster, a account, f found) (s step, needed bool) {
	if !usable(a, f) || a.field != "" || f.secret.Immutable != nil && *f.secret.Immutable {
		return s, false
	}
	s = step{account: a, address: outdatedAddress(c, a, f)}
	if objects.BelongsTo(f.secret, c) {
		return s, len(s.address) > 0
	}
	s.adopt, s.needUsername = true, f.value(api.SecretKeyUsername) == ""
	return s, !a.optional && apply.GeneratedReplaced(c, f.secret)
}

// uriCredentials matches the user and password in the URIs of objects.AccountSecretData.
var uriCredentials = regexp.MustCompile(`^(mysql://).*@|\?user=[^&]*&password=[^&]*$`)

// outdatedAddress returns the host, port and URIs that a generated Secret lacks, or has with earlier credentials.
// Values that the user put under these keys are kept.
func outdatedAddress(c *api.Cluster, a account, f found) map[string][]byte {
	want, out := secretData(c, a, a.user(f), f.value(api.SecretKeyPassword)), map[string][]byte{}
	delete(want, api.SecretKeyUsername)
	delete(want, api.SecretKeyPassword)
	address := func(uri []byte) string { return uriCredentials.ReplaceAllString(string(uri), "$1") }
	for key, value := range want {
		has := f.secret.Data[key]
		// v0.1.0 also wrote a database that MariaDB's JDBC URI now omits.
		ours := address(has) == address(value) || address(has) == address(value)+a.database(c)
		if len(has) == 0 || ours && !bytes.Equal(has, value) {
			out[key] = value
		}
	}
	return out
}
