package dump

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyNamesThatCannotMatterAreIgnored(t *testing.T) {
	const table = "CREATE TABLE `t1` (\n  `a` int COMMENT 'KEY `x`',\n  KEY `k1` (`a`),\n  CONSTRAINT `c1` FOREIGN KEY (`a`) REFERENCES `p1` (`id`)\n)"
	for _, tc := range []struct {
		from, to string
		equal    bool
	}{
		{"1`", "2`", true},
		{"`a`", "`b`", false},
		{"`x`", "`y`", false},
		{"int", "bigint", false},
		{"c1", strings.Repeat("c", 65), false},
		{"t1", "#mysql50#t", false},
	} {
		if equal := withoutNames(table) == withoutNames(strings.ReplaceAll(table, tc.from, tc.to)); equal != tc.equal {
			t.Errorf("with %s for %s, the tables are equal: %t", tc.to, tc.from, equal)
		}
	}
}

// foldedTenants returns the outline of databases with random names, each with 100 tables and a view.
func foldedTenants(count int) *outline {
	o := &outline{}
	for n := range count {
		name := fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(nil, n)))
		o.Databases = append(o.Databases, StoredDatabase{Name: name})
		o.Objects = append(o.Objects, StoredObject{
			Kind: "VIEW", Database: name, Name: "v", Create: fmt.Appendf(nil, "CREATE DEFINER=`%s`@`%%` VIEW `%[1]s`.`v` AS select 1 from `%[1]s`.`t7`", name),
		})
	}
	f := newFolder(o.Objects)
	for _, d := range o.Databases {
		for n := range 100 {
			f.add(&schema.Table{Name: schema.Name{Schema: d.Name, Name: fmt.Sprint("t", n)}, Engine: "InnoDB"}, fmt.Sprintf("CREATE TABLE `t%d` (\n`c%[1]d` int)", n))
		}
	}
	f.fold(o)
	return o
}

func TestTwoHundredThousandTablesOfTenantsAreRehearsedAsOneTenant(t *testing.T) {
	g, o := NewWithT(t), foldedTenants(2000)
	g.Expect([]int{len(o.Databases), len(o.Tables), len(o.Objects)}).To(Equal([]int{1, 100, 1}))
	d, err := o.pack(protocol.TableCheck{})
	check(t, err)
	t.Logf("%d bytes", len(d.Data))
	g.Expect(len(d.Data)).To(BeNumerically("<", 6<<20))
	fewer, err := foldedTenants(2).pack(protocol.TableCheck{})
	check(t, err)
	g.Expect(fewer.Shape).To(Equal(d.Shape), "a new tenant must not undo a pass")
	g.Expect(fewer.Digest).NotTo(Equal(d.Digest))
}

// createTenants creates the databases a to e. b and c are like a, another database uses d, and the view of e reads another table.
func createTenants(t *testing.T, from server) {
	t.Helper()
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		from.do(t, "CREATE DATABASE "+name, "USE "+name, "CREATE TABLE md5 (id int PRIMARY KEY, v char(9))", "CREATE TABLE spare LIKE md5", "CREATE TABLE used LIKE md5",
			"CREATE TABLE child_"+name+" (id int, FOREIGN KEY (id) REFERENCES spare (id), CHECK (id > 0))",
			"CREATE FUNCTION total() RETURNS int DETERMINISTIC RETURN (SELECT COUNT(*) FROM used)",
			"CREATE VIEW v AS SELECT id, total() AS n FROM md5", "CREATE TRIGGER g BEFORE INSERT ON md5 FOR EACH ROW SET NEW.id = 1")
	}
	from.do(t, "ALTER TABLE e.md5 MODIFY id bigint", "CREATE DATABASE reports", "CREATE VIEW reports.r AS SELECT n FROM d.v JOIN d.spare")
}

func TestEqualDefinitionsAreCreatedOnceWithAllThatTheyNeed(t *testing.T) {
	mysqltest.Extended(t)
	g, from, to := NewWithT(t), startTarget(t), startTarget(t)
	createTenants(t, from)
	_, blocked, warned := rehearseOn(t, from, to)
	g.Expect(append(blocked, warned...)).To(BeEmpty())
	created := to.get(t, "SELECT GROUP_CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TABLES WHERE "+schema.UserTables)
	g.Expect(strings.Split(created, ",")).To(ConsistOf(
		"a.child_a", "a.md5", "a.used", "a.v", "d.md5", "d.spare", "d.used", "d.v", "e.md5", "e.used", "e.v", "reports.r"))
}

func TestAFindingNamesEveryEqualDefinitionAndNoOther(t *testing.T) {
	mysqltest.Extended(t)
	for _, root := range olderRoots(t) {
		if mysqltest.DialectAt(root) != mysqltest.Dialect(t) {
			continue
		}
		from := serverOf(t, mysqltest.Connect(t, mysqltest.StartPlain(t, root), "root", ""))
		if from.get(t, "SELECT VERSION() LIKE '5.%'") == "1" {
			continue
		}
		createTenants(t, from)
		var want []string
		for _, database := range []string{"b", "c"} {
			from.do(t, "USE "+database,
				"CREATE FUNCTION vector_dim(a int) RETURNS int DETERMINISTIC RETURN a", "CREATE FUNCTION format_bytes(a int) RETURNS int DETERMINISTIC RETURN a")
			for _, b := range breakages(t) {
				name := fmt.Sprintf("%s `%s`.`%s`", b.kind, database, b.name)
				from.do(t, "CREATE "+name+" "+b.definition)
				want = append(want, name)
			}
		}
		g, to := NewWithT(t), startTarget(t)
		_, blocked, _ := rehearseOn(t, from, to)
		g.Expect(blocked).To(ConsistOf(want))
		g.Expect(to.get(t, "SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'c'")).To(Equal("0"))
	}
}
