package errant

import (
	"os"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The tests of instance/replication/errant write these exports from real servers, with -update.
func TestExportsOfBothFlavorsAreDecoded(t *testing.T) {
	for flavor, id := range map[api.Flavor]string{api.FlavorMySQL: "4294967295", api.FlavorMariaDB: "-1 (4294967295 if unsigned)"} {
		g := NewWithT(t)
		export, err := os.ReadFile("testdata/" + string(flavor) + ".export")
		g.Expect(err).NotTo(HaveOccurred())
		all := Of(api.Divergence{Instance: "c1-2", GTIDSet: "set", Count: 10})
		few, damaged := all, all
		g.Expect(all.Decode(export, flavor, 20)).To(Succeed())
		g.Expect(all).To(And(HaveField("Transactions", HaveLen(7)), HaveField("Purged", Not(BeEmpty())), HaveField("NotFound", int64(2))))
		text := all.text("c1")
		t.Log(text)
		for _, want := range []string{
			"INSERT INTO d.t SET @1=" + id + `, @2='it\'s café', @3='-12.50', @4='2030-01-02 03:04:05.678', @5='{"a":`, "@6=x'1bff'",
			"UPDATE d.t SET @2='new' WHERE @1=1 AND @2=NULL", "DELETE FROM d.t WHERE @1=2", "UPDATE d.t SET v='zzz", "UPDATE d.t SET j=",
			"CREATE USER", "DROP TABLE", all.Purged,
		} {
			g.Expect(text).To(ContainSubstring(want))
		}
		g.Expect(text).NotTo(Or(ContainSubstring("secret"), ContainSubstring("$A$")))

		g.Expect(few.Decode(export, flavor, 3)).To(Succeed())
		g.Expect(few).To(And(HaveField("Omitted", int64(4)), HaveField("NotFound", int64(2))))
		g.Expect(few.Transactions[2].Omitted).To(Equal(len(all.Transactions[2].Changes) - 3))
		g.Expect(damaged.Decode(export[:len(export)-5], flavor, 20)).NotTo(Succeed())
	}
}

func TestTaggedAndXATransactionsAreDecoded(t *testing.T) {
	g, i := NewWithT(t), Instance{GTIDSet: "set"}
	log, err := os.ReadFile("../../internal/mysql/binlog/testdata/crc32.binlog")
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(i.Decode(append([]byte("{}\n"), log...), api.FlavorMySQL, 100)).To(Succeed())
	g.Expect(i.text("c1")).To(And(ContainSubstring(":blue:"), ContainSubstring("@2='tagged'"), ContainSubstring("XA COMMIT")))
}
