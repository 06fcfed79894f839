package dumpfilter

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// refusal returns why a statement must not run, or "".
func refusal(rules *flavor.Scripts, statement sqlscript.Statement, head []sqlscript.Token) string {
	if managesAccounts(head) {
		return accountRefusal(rules, statement.Tokens(accountTokens))
	}
	if !head[0].Is("SET") {
		return ""
	}
	logBin, _ := statement.Assigned("sql_log_bin")
	if assigns(statement, "gtid_purged") || slices.Contains([]string{"0", "OFF", "FALSE"}, strings.ToUpper(logBin.Text)) {
		return rules.Unlogged
	}
	for _, name := range rules.GTIDVariables {
		if assigns(statement, name) {
			return fmt.Sprintf("the script sets %s, which would change the GTIDs that failover relies on. Remove the statement", name)
		}
	}
	return ""
}

func assigns(statement sqlscript.Statement, variable string) bool {
	_, found := statement.Assigned(variable)
	return found
}

func managesAccounts(head []sqlscript.Token) bool {
	return isAny(head[0], "GRANT", "REVOKE") || head[0].Is("SET") && head[1].Is("PASSWORD") ||
		isAny(head[0], "CREATE", "ALTER", "DROP", "RENAME") && isAny(head[1], "USER", "ROLE")
}

// accountTokens bounds how much of an account statement is searched.
const accountTokens = 4096

var internalAccounts = []string{api.AccountControl, flavor.WriterUser(api.AccountControl), api.AccountReplication}

// accountRefusal is refusal for an account management statement.
func accountRefusal(rules *flavor.Scripts, tokens []sqlscript.Token) string {
	for _, t := range tokens {
		if slices.Contains(internalAccounts, t.Text) || slices.Contains(rules.SystemAccounts, t.Text) {
			return fmt.Sprintf("the statement changes %s, an account that the operator needs. Remove it from the script", t.Text)
		}
	}
	if rules.ReadOnlyAdmin && tokens[0].Is("GRANT") && grantsReadOnlyAdmin(tokens[1:]) {
		return "the statement grants READ_ONLY ADMIN, alone or as part of ALL ON *.*, which would let the account write on replicas. " +
			"Grant the other privileges by name, or ALL on single databases"
	}
	return ""
}

// grantsReadOnlyAdmin takes the tokens after GRANT.
func grantsReadOnlyAdmin(tokens []sqlscript.Token) bool {
	on := slices.IndexFunc(tokens, func(t sqlscript.Token) bool { return t.Is("ON") })
	if on < 0 {
		return false
	}
	object := after(tokens[on+1:], "TABLE")
	global := len(object) >= 2 && object[0].Is("*") && object[1].Is(".")
	return global && slices.ContainsFunc(tokens[:on], func(t sqlscript.Token) bool { return isAny(t, "ALL", "READ_ONLY", "ONLY") })
}
