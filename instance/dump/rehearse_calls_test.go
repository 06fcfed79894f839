package dump

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestCallersAreListedOnceAndBounded(t *testing.T) {
	digests := [][]string{{"", ""}, {"d", "SELECT `md5` ( `MD5` (?) ) , @@`port`"}, {"d", "INSERT INTO `sha` ( `a` ) SELECT `d` . `sha` (?)"}}
	for n := range 50 {
		digests = append(digests, []string{"", fmt.Sprintf("SELECT `SHA1` ( `c%d`", n)})
	}
	NewWithT(t).Expect(callers(digests)).To(And(HaveLen(2), HaveKeyWithValue("MD5", HaveLen(1)), HaveKeyWithValue("SHA1", HaveLen(10))))
}

// Otherwise the operator would repeat the rehearsal for as long as the application runs.
func TestNewStatementsDoNotOutdateARehearsal(t *testing.T) {
	idle, err := (&outline{}).pack(protocol.TableCheck{})
	check(t, err)
	busy, err := (&outline{Calls: map[string][]string{"MD5": {"statement"}}}).pack(protocol.TableCheck{})
	check(t, err)
	NewWithT(t).Expect(busy.Summary).To(Equal(idle.Summary))
}

func TestStatementsThatCallARemovedFunctionAreNamed(t *testing.T) {
	mysqltest.Extended(t)
	for _, root := range olderRoots(t) {
		if mysqltest.DialectAt(root) != mysqltest.Dialect(t) {
			continue
		}
		g, from := NewWithT(t), serverOf(t, mysqltest.Connect(t, mysqltest.StartPlain(t, root, "--performance-schema=ON"), "root", ""))
		if from.get(t, "SELECT VERSION() LIKE '5.%'") == "1" {
			continue
		}
		from.do(t, "CREATE DATABASE d", "USE d", "CREATE TABLE md5 (login text, token text) CHARSET utf8mb4",
			"CREATE FUNCTION own(a int) RETURNS int DETERMINISTIC RETURN a",
			"INSERT INTO md5 (login) VALUES (md5('s3cr3t'))", "UPDATE md5 SET token = SHA1(CONCAT('a', 'b'))",
			"SELECT own(1), SHA2('MD5(1)', 256), LOG(2), COUNT(*), NOW(), IF(1, 2, 3), DATE_FORMAT(NOW(), '%Y') FROM md5")
		// An earlier check must leave no statement to report.
		g.Expect(ReadDefinitions(t.Context(), from.db, mysqltest.Dialect(t), nil)).Error().NotTo(HaveOccurred())

		_, blocked, warned := rehearseOn(t, from, startTarget(t))
		g.Expect(blocked).To(BeEmpty())
		if mysqltest.IsMySQL(t) && mysqltest.Flavor(t).Version.AtLeast(9, 6, 0) {
			g.Expect(warned).To(ConsistOf("the application", ContainSubstring("`login`"), ContainSubstring("`token`")))
			g.Expect(warned).NotTo(ContainElement(ContainSubstring("s3cr3t")))
		} else {
			g.Expect(warned).To(BeEmpty())
		}
	}
}
