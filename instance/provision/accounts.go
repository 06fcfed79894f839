package provision

import (
	"cmp"
	"fmt"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/accounts"
)

// Accounts are the accounts that every server has.
type Accounts struct {
	// Root is root's password. RootEverywhere lets root log in over the network too.
	Root           string
	RootEverywhere bool
	// Control is the manager's own account, which logs in through the socket only. Replication is the one
	// by which replicas read from the primary, with a certificate of ReplicationSubject, for example
	// /CN=cnmsql-replication.
	Control, Replication Account
	ReplicationSubject   string
}

// Account is a name and a password.
type Account struct{ User, Password string }

// validate names the account whose password the server or replication cannot work with.
func (a Accounts) validate() error {
	if err := accounts.CheckPassword(a.Root); err != nil {
		return fmt.Errorf("the password of root %w", err)
	}
	return cmp.Or(a.control().Validate(), a.replication().Validate())
}

func (a Account) validate() error {
	return accounts.Account{User: a.User, Password: a.Password}.Validate()
}

func (a Accounts) control() accounts.Account {
	return accounts.Account{User: a.Control.User, Password: a.Control.Password}
}

func (a Accounts) replication() accounts.Account {
	return accounts.Account{User: a.Replication.User, Password: a.Replication.Password, Subject: a.ReplicationSubject, Replication: true}
}

// statements make the accounts in a server that is being initialised, one to a line.
func (a Accounts) statements() []string {
	list := append([]string{
		"SET NAMES utf8mb4",
		"SET SESSION sql_mode = ''",
		"ALTER USER " + user("root", "localhost") + flavor.Identified(a.Root),
	}, a.operatorStatements()...)
	if a.RootEverywhere {
		everywhere := user("root", "%")
		list = append(list,
			"CREATE USER "+everywhere+flavor.Identified(a.Root),
			"GRANT ALL ON *.* TO "+everywhere+" WITH GRANT OPTION")
	}
	return list
}

// operatorStatements create the control and replication accounts.
func (a Accounts) operatorStatements() []string {
	return append(a.control().Create(), a.replication().Create()...)
}

func user(name, host string) string { return flavor.Account(name, host) }

// identified is for the application's account, whose authentication plugin is the user's choice.
func identified(password string) string { return " IDENTIFIED BY " + flavor.Quote(password) }
