// Package config writes my.cnf before each start of mysqld, and reports whether the running server has the configuration
// that the Cluster asks for.
// It also turns durability on again after a client has turned it off.
//
// Package mycnf renders the text. The packages below this one change and inspect the running server.
package config
