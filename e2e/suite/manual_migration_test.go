package suite

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Each case runs the migration page on a plain server, under writes.
func TestMigration(t *testing.T) {
	extended(featureReplica).parallel(t)
	mysql80, oldMariaDB := framework.MySQLSeries("8.0"), framework.MariaDB(framework.OldestMariaDB)
	for _, m := range []*migration{
		{name: "clone", source: mysql80, target: mysql80, seed: api.SeedClone, back: true},
		{name: "hosted", source: mysql80, target: framework.MySQL(), seed: api.SeedDump, mistakes: true},
		{name: "mariadb", source: oldMariaDB, target: oldMariaDB, seed: api.SeedDump, mistakes: true, back: true},
	} {
		t.Run(m.name, func(t *testing.T) {
			e := environment(t)
			must(t, loadServer(e, m.source))
			must(t, loadServer(e, m.target))
			m.page("migration-"+m.name).run(t, e)
		})
	}
}

// migration is one run of the migration page.
type migration struct {
	name           string
	source, target framework.Flavor
	// seed is empty in a run of only the way out.
	seed api.SeedMethod
	// mistakes first gives the Cluster bad input, and back ends with the way back.
	mistakes, back bool

	app *application
	cdc *cdcReader
	// before describes the source before the Cluster connects, and executed is its GTID set before the first write.
	before   string
	executed gtid.Set
	stopped  time.Time
}

func (m *migration) page(namespace string) manualPage {
	in, out, maria := m.seed != "", m.seed == "", m.target.Name == api.FlavorMariaDB
	external, prepare := "old", m.startOldServer
	if out {
		external, prepare = "new", m.createShop
	}
	return manualPage{
		file: "topics/migration.md", namespace: namespace, prepare: prepare,
		substitutions: slices.Concat(smallSubstitutions, []pageSubstitution{
			{`seed: dump`, "seed: <seed>"},
			{`old\.example\.com`, "<old>"},
			{`\w+ -h new\.example\.com -u root -p`, "kubectl exec -i new -- <client>"},
			// The lab's tag mysql:8.0 is an early patch release, but the check takes it for the newest.
			{`check -f shop\.yaml`, "check -f <(sed 's/<image>/<exact image>/' shop.yaml)"},
			{`idle=root@localhost`, "idle='root@*,app.report'"},
			{`READER_PASSWORD`, "<reader password>"},
			{`/etc/mysql`, framework.PlainServerDir},
		}),
		steps: slices.Concat(
			stepsIf(in, pageStep{starts: "CREATE USER migration", onServer: "old"}),
			stepsIf(in && maria, pageStep{starts: "GRANT SLAVE MONITOR", onServer: "old"}),
			stepsIf(m.seed == api.SeedClone, pageStep{starts: "INSTALL PLUGIN clone", onServer: "old"}),
			stepsIf(in, []pageStep{
				{starts: "kubectl create secret generic old ", prints: "secret/old created"},
				{starts: "# shop.yaml"},
				{starts: "kubectl cnmsql replica check", before: m.startWriting},
				{starts: "kubectl apply -f shop.yaml", prints: "shop created"},
				{starts: "kubectl wait mysql shop --for=condition=ReplicaReady", prints: "condition met"},
				{starts: "kubectl wait mysql shop --for=condition=Ready", prints: "condition met"},
				{starts: "kubectl cnmsql status shop", prints: "old", after: m.failOverWhileFollowing},
				{starts: "kubectl cnmsql replica verify shop", prints: "tables are equal"},
				{starts: "kubectl cnmsql replica promote shop", after: m.expectPromotionToWait},
			}...),
			stepsIf(in && !maria, pageStep{starts: "SET GLOBAL super_read_only", onServer: "old"}),
			stepsIf(in && maria, pageStep{starts: "SET GLOBAL read_only", onServer: "old"}),
			stepsIf(in && maria, pageStep{starts: "kubectl annotate mysql shop", before: m.expectRootToBeNamed, prints: "shop annotated"}),
			stepsIf(in, pageStep{starts: "kubectl wait mysql shop --for=jsonpath", prints: "condition met", after: m.expectCutover}),
			stepsIf(out || m.back, []pageStep{
				{starts: "# reader.yaml"},
				{starts: "kubectl patch mysql shop --type=merge --patch-file reader.yaml", prints: "shop patched"},
				{starts: "kubectl wait secret shop-reader", prints: "condition met"},
				{starts: "kubectl get secret shop-reader"},
				{starts: "kubectl get secret shop-trust", after: m.prepareReaders(external)},
			}...),
			stepsIf(out && !maria, pageStep{starts: "kubectl exec svc/shop-ro"}),
			stepsIf((out || m.back) && !maria, pageStep{starts: "CHANGE REPLICATION FILTER", onServer: external, after: m.expectReaders(external)}),
			stepsIf(out && maria, pageStep{starts: "kubectl exec svc/shop-ro"}),
			stepsIf((out || m.back) && maria, pageStep{starts: "SET GLOBAL replicate_wild", onServer: external, after: m.expectReaders(external)}),
			stepsIf(m.back, []pageStep{
				{starts: "kubectl patch mysql shop", prints: "shop patched"},
				{starts: "kubectl wait mysql shop", prints: "condition met"},
				{starts: "kubectl get mysql shop", prints: "-", after: m.awaitFinalSet},
				{starts: "STOP REPLICA", onServer: "old", after: m.expectWayBack},
			}...),
		),
	}
}

// oldServerData has an application with its account, and an account as a hosted service has for itself.
const oldServerData = `
CREATE DATABASE app;
CREATE USER app IDENTIFIED BY 'app-password';
GRANT ALL ON app.* TO app;
CREATE USER rdsadmin@localhost IDENTIFIED BY 'the-provider';
GRANT ALL ON *.* TO rdsadmin@localhost;
CREATE VIEW app.one AS SELECT 1 AS one;
SET GLOBAL event_scheduler = ON;
CREATE EVENT app.report ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO SET @ran = 1;` + serverUpgradeData

const keptColumns = "id, name, price, at, HEX(body)"

func (m *migration) startOldServer(t *testing.T, r *pageRun) {
	old, err := r.e.StartPlainServer(t.Context(), r.key("old"), m.source, 1)
	must(t, err)
	r.servers["old"] = old
	r.useFlavor(t, m.target)
	r.values["old"], r.values["seed"] = old.Host(), string(m.seed)
	if r.values["exact image"] = m.target.Image; m.seed == api.SeedClone {
		r.values["exact image"] = "mysql:" + r.sqlOn(t, "old", "SELECT SUBSTRING_INDEX(VERSION(), '-', 1)")
	}
	ca, err := old.CA(t.Context())
	must(t, err)
	must(t, os.WriteFile(filepath.Join(r.dir, "old-ca.crt"), ca, 0o600))
	r.sqlOn(t, "old", oldServerData)
	if m.source.Name == api.FlavorMariaDB {
		r.sqlOn(t, "old", "CREATE USER IF NOT EXISTS root IDENTIFIED BY 'the-dba'; GRANT ALL ON *.* TO root")
	}
	explainReplica(t, r.e, r.key("shop"))
}

func (r *pageRun) sqlOn(t *testing.T, server, statements string) string {
	t.Helper()
	out, err := r.servers[server].SQL(t.Context(), statements)
	must(t, err)
	return strings.TrimSpace(out)
}

// describeServer lists what a careless tool would change without a transaction.
const describeServer = `SELECT user, host FROM mysql.user ORDER BY 1, 2; SHOW GRANTS FOR migration; SHOW DATABASES; SHOW PLUGINS;
SELECT @@read_only, @@server_id, @@binlog_format, @@binlog_expire_logs_seconds`

func (m *migration) oldExecuted(t *testing.T, r *pageRun) gtid.Set {
	t.Helper()
	db, err := r.e.PlainDatabase(r.page.namespace, "app", "app", "app-password").Open("old")
	must(t, err)
	defer db.Close()
	set, err := m.source.Executed(t.Context(), db)
	must(t, err)
	return set
}

// sequence is the number of transactions that a server without replication has committed.
func (m *migration) sequence(t *testing.T, set gtid.Set) int {
	t.Helper()
	text := set.String()
	n, err := strconv.Atoi(text[strings.LastIndex(text, "-")+1:])
	must(t, err)
	return n
}

func (m *migration) startWriting(t *testing.T, r *pageRun) {
	if m.mistakes {
		m.makeMistakes(t, r)
	}
	m.before, m.executed = r.sqlOn(t, "old", describeServer), m.oldExecuted(t, r)
	m.app = startApplication(t, r.e, r.page.namespace, "app-password", "old", "shop-rw")
}

// makeMistakes requires the plugin and a Cluster to name each mistake, without a change to the source.
func (m *migration) makeMistakes(t *testing.T, r *pageRun) {
	g := NewWithT(t)
	r.sqlOn(t, "old", "CREATE USER unprivileged IDENTIFIED BY 'PASSWORD'; CREATE TABLE app.legacy (id INT PRIMARY KEY) ENGINE=MyISAM")
	must(t, r.run(t, `kubectl create secret generic wrong --from-literal=password=wrong \
  --from-literal=ca.crt="$(kubectl get configmap kube-root-ca.crt -o jsonpath='{.data.ca\.crt}')"`))
	before, executed := r.sqlOn(t, "old", describeServer), m.oldExecuted(t, r)
	manifest, err := os.ReadFile(filepath.Join(r.dir, "shop.yaml"))
	must(t, err)
	for _, mistake := range []struct{ right, wrong, reason string }{
		{"host: old.", "host: absent.", api.ReasonSourceUnreachable},
		{"{name: old, key: password}", "{name: wrong, key: password}", api.ReasonSourceAccessDenied},
		{"{name: old, key: ca.crt}", "{name: wrong, key: ca.crt}", api.ReasonSourceTLS},
		{"user: migration", "user: unprivileged", api.ReasonSourcePrivileges},
		{"", "", api.ReasonSourceEngines},
	} {
		text := strings.Replace(string(manifest), "{name: shop}", "{name: trial}", 1)
		must(t, os.WriteFile(filepath.Join(r.dir, "trial.yaml"), []byte(strings.Replace(text, mistake.right, mistake.wrong, 1)), 0o600))
		g.Expect(r.run(t, "kubectl cnmsql replica check -f trial.yaml")).NotTo(Succeed(), mistake.reason)
		g.Expect(r.output).To(ContainSubstring(mistake.reason))
		g.Expect(r.run(t, "kubectl apply -f trial.yaml")).To(Succeed(), func() string { return r.output })
		awaitReplicaReason(t, r.e, r.key("trial"), mistake.reason)
	}
	g.Expect(r.sqlOn(t, "old", describeServer)).To(Equal(before))
	g.Expect(m.oldExecuted(t, r).String()).To(Equal(executed.String()))
	r.sqlOn(t, "old", "ALTER TABLE app.legacy ENGINE=InnoDB")
	awaitReplicaReason(t, r.e, r.key("trial"), api.ReasonSeeding)
	remove(t, r.e, r.key("trial"))
}

func (m *migration) failOverWhileFollowing(t *testing.T, r *pageRun) {
	shop := r.key("shop")
	m.app.expectReplicated(t, "shop-ro")
	NewWithT(t).Expect(endpoints(t, r.e, r.key("shop-rw"))).To(BeEmpty())
	begun := time.Now()
	_, err := r.e.ForceFailover(t.Context(), shop, status(t, r.e, shop).Status.CurrentPrimary, replicaWithin)
	must(t, err)
	must(t, r.e.AwaitUnharmed(t.Context(), shop, replicaWithin, nil))
	awaitReplicaReason(t, r.e, shop, api.ReasonFollowing)
	t.Logf("the replica cluster failed over and was Ready after %.1f s", time.Since(begun).Seconds())
	m.app.expectReplicated(t, "shop-ro")
}

func (m *migration) expectPromotionToWait(t *testing.T, r *pageRun) {
	awaitReplicaReason(t, r.e, r.key("shop"), api.ReasonSourceWritable)
	m.app.expectTurns(t, "old")
	m.app.expectReplicated(t, "shop-ro")
	NewWithT(t).Expect(r.sqlOn(t, "old", describeServer)).To(Equal(m.before), "the source's accounts, schemas and settings")
	m.stopped = time.Now()
}

func (m *migration) expectRootToBeNamed(t *testing.T, r *pageRun) {
	NewWithT(t).Consistently(func() string {
		return conditionMessage(status(t, r.e, r.key("shop")), api.ConditionReplicaReady)
	}, "2s", "500ms").Should(ContainSubstring("root@%"))
}

func (m *migration) expectCutover(t *testing.T, r *pageRun) {
	g := NewWithT(t)
	m.app.expectTurns(t, "old", "shop-rw")
	t.Logf("the cutover stopped writes for %.2f s", m.app.Ledger.Gap(m.stopped, time.Now()).Seconds())
	const recreateTable = 2
	transactions := m.sequence(t, m.oldExecuted(t, r)) - m.sequence(t, m.executed)
	g.Expect(strconv.Itoa(transactions-recreateTable)).To(Equal(r.sqlOn(t, "old", "SELECT COUNT(*) FROM app."+ledgerTable)),
		"the source's transactions, each of which must be one row of the application")
	must(t, r.e.AwaitUnharmed(t.Context(), r.key("shop"), replicaWithin, nil))
	m.app.expectEqual(t, "kept", keptColumns, "old", "shop-1", "shop-2")
	g.Eventually(func() []string {
		return r.query(t, "shop", "SELECT one FROM app.one; SELECT status FROM information_schema.events WHERE event_name = 'report'")
	}, replicaWithin, "1s").Should(Equal([]string{"1", "ENABLED"}))
	if m.seed == api.SeedDump {
		g.Expect(r.query(t, "shop", "SELECT user FROM mysql.user")).NotTo(ContainElement("rdsadmin"))
	}
	if !m.back {
		m.app.expectNothingLost(t, "shop-1", "shop-2")
		r.sqlOn(t, "old", "SET GLOBAL super_read_only = OFF; CREATE TABLE app.late (id INT PRIMARY KEY)")
		awaitReplicaReason(t, r.e, r.key("shop"), api.ReasonSourceCommitted)
	}
}

func (m *migration) awaitFinalSet(t *testing.T, r *pageRun) {
	wait := "SELECT WAIT_FOR_EXECUTED_GTID_SET('%s', 60)"
	if m.source.Name == api.FlavorMariaDB {
		wait = "SELECT MASTER_GTID_WAIT('%s', 60)"
	}
	NewWithT(t).Expect(r.sqlOn(t, "old", fmt.Sprintf(wait, r.output))).To(Equal("0"))
}

func (m *migration) expectWayBack(t *testing.T, r *pageRun) {
	m.app.expectTurns(t, "old", "shop-rw", "old")
	awaitReplicaReason(t, r.e, r.key("shop"), api.ReasonFollowing)
	m.app.expectNothingLost(t, "old", "shop-1", "shop-2")
}
