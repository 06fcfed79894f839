package protocol

import "strings"

// HostInstance returns the instance of a replication source's host name, which is its first label.
func HostInstance(host string) string {
	name, _, _ := strings.Cut(host, ".")
	return name
}
