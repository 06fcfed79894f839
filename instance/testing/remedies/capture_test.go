package remedies

import (
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const capturePage = "change-capture.md"

// declareReader creates the page's account, and rotates its password to the one that it returns.
func declareReader(t *testing.T, s *mysqltest.Server) (password string) {
	t.Helper()
	applier := declared.New(declared.Options{
		Server: s.SQL, ControlUser: mysqltest.Accounts.Control.User, StuckAfter: time.Minute, Log: mysqltest.Log(t, "accounts"),
		Primary: func() (int64, bool) { return 1, true }, WantsPartialRevokes: func() bool { return false },
		InitDB: func() declared.InitDB { return declared.InitDB{} }, Kill: func() { s.Supervisor.Kill() },
	})
	var running sync.WaitGroup
	running.Go(func() { _ = applier.Run(t.Context()) })
	t.Cleanup(running.Wait)
	grants := []protocol.DeclaredGrant{{On: "*.*", Privileges: strings.Split(advised(t, capturePage, `privileges: \[(.*)\]`), ", ")}}
	for _, password = range []string{"first", "second"} {
		result, err := applier.Apply(t.Context(), protocol.Declaration{
			Generation: 1, Owner: protocol.Owner{Kind: protocol.OwnerCluster, Name: "shop"}, GracePeriod: time.Hour,
			Accounts: []protocol.DeclaredAccount{{Name: "debezium", Password: protocol.Password(password), Grants: grants}},
		})
		check(t, err)
		NewWithT(t).Expect(result.Accounts).To(ConsistOf(HaveField("Outcome", protocol.ItemApplied)))
	}
	check(t, applier.DiscardOldPassword(t.Context(), "debezium", "%"))
	return password
}

func TestAChangeReaderTakesASnapshotAndParsesOnlyDefinitions(t *testing.T) {
	mysqltest.Extended(t)
	g, s := NewWithT(t), startPrimary(t, mysqltest.Options{})
	reader := s.Client(t, "debezium", declareReader(t, s))
	reader.SetMaxOpenConns(1)
	if mysqltest.IsMySQL(t) {
		check(t, s.SQL.Stamp(t.Context(), 1))
	}
	const definition = "CREATE TABLE user (heartbeat int PRIMARY KEY)"
	check(t, install(t, s, "app", definition))
	query := func(text string) [][]string {
		rows, err := sqlconn.Rows(t.Context(), reader, text)
		g.Expect(err).NotTo(HaveOccurred(), text)
		return rows
	}
	for _, step := range []string{"FLUSH TABLES WITH READ LOCK", "SHOW DATABASES", "SHOW CREATE TABLE app.user", "UNLOCK TABLES", "SELECT * FROM app.user"} {
		query(step)
	}

	// Debezium matches each item of the list against the whole statement.
	filter := regexp.MustCompile("(?is)^(" + strings.ReplaceAll(advised(t, capturePage, `ddl\.filter=(.*)`), ",", "|") + ")$")
	decoration := regexp.MustCompile("^use `\\w+`; | /\\* xid=\\d+ \\*/$")
	statements := map[bool][]string{}
	logs := query("SHOW BINARY LOGS")
	for _, event := range query("SHOW BINLOG EVENTS IN '" + logs[len(logs)-1][0] + "'") {
		if kind, text := event[2], decoration.ReplaceAllString(event[5], ""); kind == "Query" {
			statements[filter.MatchString(text)] = append(statements[filter.MatchString(text)], text)
		}
	}
	skipped, parsed := statements[true], statements[false]
	g.Expect(parsed).To(And(ContainElement(definition), HaveEach(MatchRegexp("^(BEGIN|COMMIT|CREATE DATABASE|CREATE TABLE)"))))
	g.Expect(skipped).To(ContainElement(HavePrefix("ALTER USER")))
	if mysqltest.IsMySQL(t) {
		g.Expect(skipped).To(ContainElements(ContainSubstring("DISCARD OLD PASSWORD"), HavePrefix("REPLACE")))
	}
}
