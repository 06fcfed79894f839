package builtin

import (
	"context"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// finding is the state of one account on a server.
type finding struct {
	Account
	// fault is what is wrong, as the predicate of a sentence; empty if nothing is.
	fault string
	// missing: the grant tables lack the account. The server may still have it in memory.
	missing bool
	// deprecated is set if the account has an authentication plugin that newer servers lack.
	deprecated bool
	// denied: the manager cannot use the account.
	denied bool
	hash   string
}

// inspect reads the accounts, of which the first is the control account. An error says nothing about them.
func inspect(ctx context.Context, server *mysql.Server, all []Account) ([]finding, error) {
	findings := make([]finding, len(all))
	for i, a := range all {
		row, err := server.Account(ctx, a.User, a.host())
		switch {
		case server.Denied(err):
			return []finding{deniedBy(all[0], err)}, nil
		case mysql.MissingTable(err):
			findings[i] = finding{Account: a, fault: "cannot be read: a grant table is missing"}
		case err != nil:
			return nil, err
		default:
			findings[i] = judge(&server.Dialect().Accounts, a, row)
		}
	}
	return findings, nil
}

func deniedBy(control Account, err error) finding {
	return finding{Account: control, fault: "is denied (" + err.Error() + ")", denied: true}
}

// judge compares an account with its row, which is nil if there is none.
func judge(d *flavor.AccountsSQL, a Account, row map[string]string) finding {
	f := finding{Account: a, missing: row == nil, deprecated: slices.Contains(d.DeprecatedPlugins, row["plugin"]), hash: row["authentication_string"]}
	switch {
	case f.missing:
		f.fault = "is missing"
	case row["account_locked"] != "N":
		f.fault = "is locked"
	case row["password_expired"] != "N" || row["password_lifetime"] != "0":
		f.fault = "has a password that expires"
	case row["plugin"] != d.Plugin && !f.deprecated:
		f.fault = "uses the authentication plugin " + row["plugin"]
	case lacksPrivileges(d, a, row):
		f.fault = "lacks privileges"
	case row["x509_subject"] != a.Subject || row["x509_issuer"]+row["ssl_cipher"] != "" || a.control() != (row["ssl_type"] == ""):
		f.fault = "has another REQUIRE clause"
	case limited(row):
		f.fault = "has limits or restrictions"
	case row["second_password"] == "1" && !a.Changing:
		f.fault = "has a second password"
	case row["companion_damaged"] == "1":
		f.fault = "has a missing or changed companion account, " + flavor.WriterUser(a.User)
	}
	return f
}

func lacksPrivileges(d *flavor.AccountsSQL, a Account, row map[string]string) bool {
	dynamic := d.ReplicationPrivileges
	if a.control() {
		dynamic = d.ControlPrivileges
	}
	if a.Group {
		dynamic = append(slices.Clone(dynamic), flavor.GroupPrivilege)
	}
	for column, value := range row {
		needed := column == "Repl_slave_priv" || a.control() && strings.HasSuffix(column, "_priv")
		if needed && value != "Y" {
			return true
		}
	}
	granted := strings.Split(row["dynamic_privileges"], ",")
	return slices.ContainsFunc(dynamic, func(p string) bool { return !slices.Contains(granted, p) })
}

func limited(row map[string]string) bool {
	return row["max_user_connections"] != flavor.InternalMaxConnections ||
		slices.ContainsFunc([]string{"max_questions", "max_updates", "max_connections", "restricted"}, func(c string) bool { return row[c] != "0" })
}

// problems are the faults as sentences.
func problems(findings []finding) []string {
	var out []string
	for _, f := range findings {
		if f.fault != "" {
			out = append(out, f.User+" "+f.fault)
		}
	}
	return out
}

// repairs returns the statements for the accounts that need a repair or another plugin.
func repairs(d *flavor.Dialect, findings []finding) []string {
	var out []string
	for _, f := range findings {
		if f.missing {
			// After a dump has replaced the grant tables, the copy in memory keeps CREATE USER from writing a row.
			out = append(out, f.Drop(d))
		}
		if f.fault != "" || f.deprecated {
			out = append(out, f.restore(d)...)
		}
	}
	return out
}
