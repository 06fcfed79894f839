package survey

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/tablecompare"
)

// account is a user or a role, with what was granted to it directly.
type account struct {
	tablecompare.Object
	privileges []privilege
	// revoked are the partial revokes of its global privileges.
	revoked             []privilege
	roles, defaultRoles []hosted.Account
}

// accounts is the content of the grant tables.
type accounts struct {
	byName map[hosted.Account]*account
	// mandatory are the roles that every account has.
	mandatory                      []hosted.Account
	activateAll, activateMandatory bool
	partialRevokes                 bool
	databases                      []string
}

// grantTable is a query whose rows have the columns USER and HOST.
type grantTable struct {
	query string
	visit func(*account, row)
}

func (c *catalog) readAccounts(ctx context.Context) error {
	all := &accounts{byName: map[hosted.Account]*account{}, databases: c.databases}
	if err := c.each(ctx, roleSettings, all.setVariable); err != nil {
		return err
	}
	for i, t := range c.grantTables(all) {
		err := c.each(ctx, t.query, func(r row) {
			name := hosted.Account{User: r["USER"], Host: strings.ToLower(r["HOST"])}
			if i == 0 {
				all.byName[name] = &account{Object: tablecompare.Object{ObjectKey: tablecompare.ObjectKey{Kind: tablecompare.KindAccount, Name: name.String()}}}
			}
			if a := all.byName[name]; a != nil {
				t.visit(a, r)
			}
		})
		if sqlconn.HasErrno(err, errno.TableDenied) {
			c.hidden[tablecompare.KindAccount] = "SELECT on mysql.*"
			return nil
		}
		if err != nil {
			return err
		}
	}
	provider := hosted.Detect(slices.Collect(maps.Keys(all.byName)))
	for name, a := range all.byName {
		switch owner := provider.Owner(name); {
		case owner == hosted.Server, owner == hosted.Cluster, name.User == api.AccountMonitor:
			a.LeftOut, a.Properties = "the server or the operator manages this name", nil
		case owner != hosted.User && c.Source:
			a.LeftOut, a.Properties = "it belongs to the source's provider or installation", nil
		case name == public: // shows in each account's privileges
			continue
		default:
			all.addEffectivePrivileges(a)
		}
		c.objects[a.ObjectKey] = &a.Object
	}
	return nil
}

// grantTables begins with the table that lists the accounts.
func (c *catalog) grantTables(all *accounts) []grantTable {
	tables := []grantTable{
		{"SELECT * FROM mysql.user", (*account).addUser},
		{"SELECT * FROM mysql.db", func(a *account, r row) { a.grantColumns(r, all.pattern(r["DB"])) }},
		{"SELECT * FROM mysql.tables_priv", func(a *account, r row) { a.grantSet(r["TABLE_PRIV"], r["DB"], qualified(r["TABLE_NAME"])) }},
		{"SELECT * FROM mysql.columns_priv", func(a *account, r row) {
			a.grantSet(r["COLUMN_PRIV"], r["DB"], qualified(r["TABLE_NAME"], strings.ToLower(r["COLUMN_NAME"])))
		}},
		{"SELECT * FROM mysql.procs_priv", func(a *account, r row) {
			a.grantSet(r["PROC_PRIV"], r["DB"], qualified(strings.ToLower(r["ROUTINE_NAME"]))+" ("+string(r.routineKind())+")")
		}},
		{"SELECT * FROM mysql.proxies_priv", func(a *account, r row) {
			a.Add("PROXY on "+hosted.Account{User: r["PROXIED_USER"], Host: r["PROXIED_HOST"]}.String(), granted, 0)
		}},
	}
	role := func(r row) hosted.Account { return hosted.Account{User: r["ROLE"], Host: strings.ToLower(r["AT"])} }
	grantRole := func(a *account, r row) { a.roles = append(a.roles, role(r)) }
	switch {
	case c.Dialect.IsMariaDB():
		all.mandatory, all.activateMandatory = []hosted.Account{public}, true
		return append(tables,
			grantTable{"SELECT * FROM mysql.roles_mapping", grantRole},
			grantTable{"SELECT * FROM mysql.global_priv", func(a *account, r row) { a.addAttributes(r["PRIV"]) }})
	case c.hasDictionary():
		return append(tables,
			grantTable{"SELECT TO_USER AS user, TO_HOST AS host, FROM_USER AS role, FROM_HOST AS at FROM mysql.role_edges", grantRole},
			grantTable{"SELECT USER, HOST, DEFAULT_ROLE_USER AS role, DEFAULT_ROLE_HOST AS at FROM mysql.default_roles", func(a *account, r row) {
				a.defaultRoles = append(a.defaultRoles, role(r))
			}},
			grantTable{"SELECT * FROM mysql.global_grants", func(a *account, r row) { a.privileges = append(a.privileges, privilege{name: r["PRIV"]}) }})
	}
	return tables
}

var accountOptions = strings.Fields(`ACCOUNT_LOCKED PASSWORD_EXPIRED PASSWORD_LIFETIME SSL_TYPE SSL_CIPHER X509_ISSUER X509_SUBJECT
	MAX_QUESTIONS MAX_UPDATES MAX_CONNECTIONS MAX_USER_CONNECTIONS MAX_STATEMENT_TIME`)

func (a *account) addUser(r row) {
	a.grantColumns(r, "")
	if r["IS_ROLE"] == "Y" {
		return
	}
	for _, name := range accountOptions {
		a.Add(strings.ToLower(name), text(unless(r[name], "N", "0", "0.000000")), 0)
	}
	// A role has the default plugin of the server that created it, and no client logs in with it.
	var flags tablecompare.PropertyFlags
	if r["ACCOUNT_LOCKED"] == "Y" {
		flags = tablecompare.Minor
	}
	a.Add("authentication plugin", r["PLUGIN"], flags)
	a.Add("password", digest(r["AUTHENTICATION_STRING"]), flags|tablecompare.Secret)
	if name := r["DEFAULT_ROLE"]; name != "" {
		a.defaultRoles = append(a.defaultRoles, hosted.Account{User: name})
	}
	a.addAttributes(r["USER_ATTRIBUTES"])
}

// digest keeps a password hash from leaving the instance.
func digest(secret string) string {
	if secret == "" {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(secret)))
}

// attributes is MySQL's User_attributes, or MariaDB's Priv.
type attributes struct {
	Restrictions []struct {
		Database   string
		Privileges []string
	}
	SecondPassword string `json:"additional_password"`

	Access       uint64
	Locked       bool `json:"account_locked"`
	Alternatives []struct {
		Plugin string
		Secret string `json:"authentication_string"`
	} `json:"auth_or"`
}

// laterPrivileges are the bits of MariaDB's access mask that mysql.user does not show.
var laterPrivileges = map[int]string{
	30: "SET USER", 31: "FEDERATED ADMIN", 32: "CONNECTION ADMIN", 33: "READ_ONLY ADMIN", 34: "REPLICATION SLAVE ADMIN",
	35: "REPLICATION MASTER ADMIN", 36: "BINLOG ADMIN", 37: "BINLOG REPLAY", 38: "SLAVE MONITOR",
}

func (a *account) addAttributes(document string) {
	var have attributes
	if err := json.Unmarshal([]byte(cmp.Or(document, "{}")), &have); err != nil {
		a.Unread = "its attributes have an unknown form"
	}
	for _, r := range have.Restrictions {
		for _, name := range r.Privileges {
			a.revoked = append(a.revoked, privilege{name: privilegeName(name), database: r.Database})
		}
	}
	for bit, name := range laterPrivileges {
		if have.Access&(1<<bit) != 0 {
			a.privileges = append(a.privileges, privilege{name: name})
		}
	}
	if have.Locked {
		a.Add("account_locked", "Y", 0)
	}
	if len(have.Alternatives) > 1 {
		a.Add("alternative authentication", digest(fmt.Sprint(have.Alternatives)), tablecompare.Secret)
	}
	a.Add("retained password", digest(have.SecondPassword), tablecompare.Minor|tablecompare.Secret)
}
