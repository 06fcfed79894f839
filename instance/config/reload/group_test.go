package reload

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAMemberOfAGroupReloadsItsSettings(t *testing.T) {
	mysqltest.Extended(t)
	i, g := startInstanceWith(t, mysqltest.NewGroup(t)), NewWithT(t)
	account := mysqltest.Accounts.Replication
	i.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0", "GRANT GROUP_REPLICATION_STREAM ON *.* TO "+account.User)
	member := group.NewSQL(group.SQLOptions{SQL: i.SQL, User: account.User, Password: func() (string, error) { return account.Password, nil }})
	g.Expect(member.Bootstrap(t.Context())).To(Succeed())

	g.Expect(i.reload("group_replication_compression_threshold=5000")).To(HaveField("Outcome", protocol.ReloadNeedsRestart))

	i.base = strings.NewReplacer("= BEFORE_ON_PRIMARY_FAILOVER", "= AFTER", "action = READ_ONLY", "action = OFFLINE_MODE", "tries = 0", "tries = 5").Replace(i.base)
	g.Expect(i.reload(
		"group_replication_member_expel_timeout=7", "group_replication_flow_control_mode=DISABLED", "group_replication_transaction_size_limit=1M",
	)).To(And(HaveField("Error", BeEmpty()), HaveField("Static", BeEmpty())))
	g.Expect(i.globals()).To(And(
		HaveKeyWithValue("group_replication_consistency", "AFTER"),
		HaveKeyWithValue("group_replication_exit_state_action", "OFFLINE_MODE"),
		HaveKeyWithValue("group_replication_autorejoin_tries", "5"),
		HaveKeyWithValue("group_replication_member_expel_timeout", "7"),
		HaveKeyWithValue("group_replication_flow_control_mode", "DISABLED"),
		HaveKeyWithValue("group_replication_transaction_size_limit", "1048576"),
	))
}
