package flavor

// AuthPlugin is the authentication plugin of the internal accounts. Every supported version has it built in.
const AuthPlugin = "caching_sha2_password"

// Account returns the quoted name of an account.
func Account(user, host string) string { return Quote(user) + "@" + Quote(host) }

// Identified returns the clause that sets the password of an internal account. It names the plugin, so that the
// account does not depend on authentication_policy or default_authentication_plugin.
func Identified(password string) string {
	return " IDENTIFIED WITH " + AuthPlugin + " BY " + Quote(password)
}

var mysqlDeprecatedPlugins = []string{"mysql_native_password", "sha256_password"}

// ReadAccount returns the query for an account's row in mysql.user. It adds the columns dynamic_privileges, a
// comma-separated list, and restricted, which is 1 with partial revokes, further factors or a failed-login limit.
func ReadAccount(user, host string) string {
	return `SELECT u.*, (SELECT GROUP_CONCAT(g.PRIV) FROM mysql.global_grants g WHERE g.USER = u.User AND g.HOST = u.Host) AS dynamic_privileges,
 COALESCE(JSON_CONTAINS_PATH(u.User_attributes, 'one', '$.Restrictions', '$.multi_factor_authentication'), 0)
 OR COALESCE(JSON_EXTRACT(u.User_attributes, '$.Password_locking.failed_login_attempts') > 0, 0) AS restricted
 FROM mysql.user u WHERE u.User = ` + Quote(user) + " AND u.Host = " + Quote(host)
}
