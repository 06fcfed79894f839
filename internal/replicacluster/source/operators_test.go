package source

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	mysql "github.com/go-sql-driver/mysql"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

func TestADoubtfulReadOnlyMustLast(t *testing.T) {
	// Each character is a second: r for read-only, w for writable, and a dot without a read.
	for name, tc := range map[string]struct {
		bitpoke bool
		reads   string
		proven  bool
	}{
		"a plain server":         {false, "wwr", true},
		"cleared once":           {false, "wrwr", false},
		"cleared, then it lasts": {false, "rwrrrrrrrrrrrrrrrr", true},
		"bitpoke, SET GLOBAL":    {true, "wrrrrr", false},
		"bitpoke, set each time": {true, "rrrrrwrrrrrwrrrrrwrrrrrwrrrrr", false},
		"bitpoke, an outage":     {true, "r....................r", false},
		"bitpoke, spec.readOnly": {true, "wrrrrrrrrrrrrrrrr", true},
	} {
		h := readOnlyHistory{bitpoke: tc.bitpoke}
		for second, read := range tc.reads {
			if read != '.' {
				h.add(read == 'r', time.Duration(second)*time.Second)
			}
		}
		if got := h.unproven(); (got == nil) != tc.proven {
			t.Errorf("%s: got the obstacle %v; expected none: %t", name, got, tc.proven)
		}
	}
}

func warningWith(text string) gomega.OmegaMatcher {
	return gomega.And(gomega.HaveField("Warning", true), gomega.HaveField("Message", gomega.ContainSubstring(text)))
}

func TestTheCheckNamesBitpokeAndItsAccounts(t *testing.T) {
	g, s := gomega.NewWithT(t), healthy()
	accounts := []hosted.Account{{User: "app", Host: "%"}, {User: "orchestrator", Host: "%"}, {User: "sys_operator", Host: "%"}}
	g.Expect(hosted.Detect(accounts[:2]).Owner(accounts[1])).To(gomega.Equal(hosted.User), "an orchestrator without that operator")
	s.hosted.provider = hosted.Detect(accounts)
	for _, a := range accounts {
		s.hosted.logins = append(s.hosted.logins, login{Account: a})
	}
	named := gomega.ConsistOf(warningWith("spec.readOnly"), warningWith(": `orchestrator`@`%`, `sys_operator`@`%`."))
	g.Expect(judge(s.facts, s.want)).To(named, "for a dump")
	s.clone()
	g.Expect(judge(s.facts, s.want)).To(named, "for a clone")
}

func TestAGaleraNodeMustLogTheOthersWritesAndBeTheLastOne(t *testing.T) {
	g, s := gomega.NewWithT(t), healthy()
	s.mariadb()
	s.variables["wsrep_on"] = "ON"
	g.Expect(Blocking(judge(s.facts, s.want))).To(gomega.HaveLen(1), "without log_slave_updates")
	s.variables["log_slave_updates"] = "ON"
	g.Expect(judge(s.facts, s.want)).To(gomega.ConsistOf(warningWith("Galera")))
	for status, last := range map[[3]string]bool{
		{"1", "Primary", "0"}: true, {"3", "Primary", "0"}: false, {"1", "non-Primary", "0"}: false, {"1", "Primary", "4"}: false, {}: false,
	} {
		got := galeraObstacle(variables{"wsrep_cluster_size": status[0], "wsrep_cluster_status": status[1], "wsrep_local_recv_queue": status[2]})
		g.Expect(got == nil).To(gomega.Equal(last), "whether the status %q allows a promotion", status)
	}
}

func TestARemedyThatNeedsACAAlsoNamesRequiredAndItsRisk(t *testing.T) {
	for _, err := range []error{
		&tls.CertificateVerificationError{Err: x509.HostnameError{Certificate: &x509.Certificate{}, Host: "shop-mysql"}},
		&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}},
		&mysql.MySQLError{Number: errno.InsecureTransport},
	} {
		gomega.NewWithT(t).Expect(Problem(protocol.SourceAccess{}, err).Message).To(gomega.MatchRegexp("sslMode to REQUIRED.*impersonate"))
	}
}
