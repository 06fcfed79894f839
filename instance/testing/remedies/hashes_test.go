package remedies

import (
	"crypto/md5"
	"crypto/sha1"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

func TestTheComponentRestoresTheHashFunctions(t *testing.T) {
	mysqltest.Extended(t)
	if _, err := os.Stat(filepath.Join(mysqltest.Root(t), "usr/lib/mysql/plugin/component_classic_hashing.so")); err != nil {
		t.Skip("the server has no component_classic_hashing")
	}
	g, s := NewWithT(t), startPrimary(t, mysqltest.Options{})
	g.Expect(sqlconn.Errno(install(t, s, "missing", "DO MD5('a')"))).To(BeEquivalentTo(1305))
	s.Exec(t, mycnf.InstallComponents([]string{advised(t, "upgrades.md", `components: \[(\w+)\]`)})...)
	want := fmt.Sprintf("%x %x %[2]x", md5.Sum([]byte("a")), sha1.Sum([]byte("a")))
	g.Expect(s.Query(t, "SELECT CONCAT_WS(' ', MD5('a'), SHA1('a'), SHA('a'))")).To(Equal(want))
	g.Expect(install(t, s, "computed", "CREATE TABLE t (v text, h char(32) AS (MD5(v)))")).NotTo(Succeed())
	g.Expect(sqlconn.Errno(install(t, s, "numbers", "DO MD5(RAND())"))).To(BeEquivalentTo(1123))
}
