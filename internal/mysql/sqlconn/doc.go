// Package sqlconn opens connections to MySQL and MariaDB, reads result rows, and returns a server error's number.
//
// It is the only shipped code that configures the driver (TestOnlySQLConnConfiguresTheDriver). Tests that judge the
// product open their own connections, so that they do not share its faults.
//
// The package has no policy: timeouts, TLS, session variables and pool sizes are the caller's. It returns the driver's
// errors as they are, and imports no other package of this module.
package sqlconn
