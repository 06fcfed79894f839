package objects

import (
	"net/url"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// AccountSecretData returns the content of a generated account Secret: the credentials, the address of the -rw Service
// and a connection URI. database may be empty.
func AccountSecretData(c *api.Cluster, user, password, database string) map[string][]byte {
	host, port := c.ServiceName("rw")+"."+c.Namespace+".svc", strconv.Itoa(api.PortMySQL)
	uri := "mysql://" + percentEncode(user) + ":" + percentEncode(password) + "@" + host + ":" + port + "/" + percentEncode(database)
	return map[string][]byte{
		api.SecretKeyUsername: []byte(user),
		api.SecretKeyPassword: []byte(password),
		api.SecretKeyHost:     []byte(host),
		api.SecretKeyPort:     []byte(port),
		api.SecretKeyURI:      []byte(uri),
	}
}

// percentEncode escapes all but the unreserved characters. url.UserPassword leaves $&+,;= as they are, which some
// drivers' parsers misread.
func percentEncode(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
