package mysqltest

import (
	"fmt"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// GroupName is the name of every group here.
const GroupName = "6f1d3c52-8a47-4b0e-9c35-2e7a5d90b1c4"

// NewGroup returns the options that all members of one group share. It skips the test if the server cannot run one.
func NewGroup(t testing.TB) Options {
	t.Helper()
	if !Flavor(t).GroupReplication {
		t.Skip("the server has no Group Replication that the operator supports")
	}
	pki := NewPKI(t)
	client := pki.Issue(t, strings.TrimPrefix(ReplicationSubject, "/CN="))
	return Options{PKI: pki, Group: &mycnf.Group{
		Name: GroupName, Consistency: "BEFORE_ON_PRIMARY_FAILOVER", ExitStateAction: "READ_ONLY",
		TLS: mycnf.TLS{CA: pki.CA, Cert: client.Cert, Key: client.Key},
	}}
}

// StartMember is Start for a server with the options of NewGroup. It has no transactions, and is in no group yet.
func StartMember(t testing.TB, name string, o Options) *Server {
	t.Helper()
	s := Start(t, name, o)
	s.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0",
		"GRANT "+flavor.GroupPrivilege+" ON *.* TO "+flavor.Account(Accounts.Replication.User, "%"), flavor.CloseForWrites)
	return s
}

// Address is the server as a seed of its group.
func (s *Server) Address() string { return fmt.Sprintf("127.0.0.1:%d", s.Port) }
