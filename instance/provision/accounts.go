package provision

import (
	"cmp"
	"fmt"

	"cnmsql.co/operator/instance/accounts/builtin"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

// Accounts are the accounts that every server has.
type Accounts struct {
	// Root is root's password. RootEverywhere also allows root to log in over the network.
	Root           string
	RootEverywhere bool
	// Control is the manager's account, which can log in only through the socket. Replication is the account that
	// replicas use. It requires a certificate with ReplicationSubject, for example /CN=cnmsql-replication.
	Control, Replication Account
	ReplicationSubject   string
	// Group lets the members of a replication group connect to each other with the replication account.
	Group bool
}

// Account is a name and a password.
type Account struct{ User, Password string }

// validate returns an error that names the account whose password the server or replication cannot use.
func (a Accounts) validate() error {
	if err := builtin.CheckPassword(a.Root); err != nil {
		return fmt.Errorf("the password of root %w", err)
	}
	return cmp.Or(a.control().Validate(), a.replication().Validate())
}

func (a Account) validate() error {
	return builtin.Account{User: a.User, Password: a.Password}.Validate()
}

func (a Accounts) control() builtin.Account {
	return builtin.Account{User: a.Control.User, Password: a.Control.Password}
}

func (a Accounts) replication() builtin.Account {
	return builtin.Account{User: a.Replication.User, Password: a.Replication.Password, Subject: a.ReplicationSubject, Replication: true, Group: a.Group}
}

// statements create the accounts while a server is initialized. Each fits on one line.
func (a Accounts) statements(d *flavor.Dialect) []string {
	list := append(d.Accounts.Initialize(a.Root), a.operatorStatements(d)...)
	if a.RootEverywhere {
		list = append(list, d.Accounts.CreateRoot(user("root", "%"), a.Root)...)
	}
	return append(list, exemptLocalRoot())
}

// exemptLocalRoot returns the statement that keeps default_password_lifetime from locking out the plugin.
func exemptLocalRoot() string {
	return grantsql.NeverExpire(grantsql.Name{User: "root", Host: "localhost"})
}

// operatorStatements create the control and replication accounts.
func (a Accounts) operatorStatements(d *flavor.Dialect) []string {
	return append(a.control().Create(d), a.replication().Create(d)...)
}

func user(name, host string) string { return flavor.Account(name, host) }
