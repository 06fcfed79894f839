package rotation

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func aKeyring() *Keyring {
	return NewKeyring("c-2", func(_, key string) (string, error) {
		return map[string]string{api.SecretKeyUsername: "user", api.SecretKeyPassword: "mounted"}[key], nil
	})
}

func aRequest(phase protocol.RotationPhase, reconnect string) protocol.Passwords {
	a := protocol.BuiltinAccount{User: "user", Current: "new", Previous: "old", Phase: phase}
	return protocol.Passwords{
		Version: string(phase) + reconnect, Reconnect: reconnect,
		Accounts: map[string]protocol.BuiltinAccount{api.BuiltinControl: a, api.BuiltinReplication: a},
	}
}

func TestALocalLoginUsesTheNewPasswordOnceTheServerHasIt(t *testing.T) {
	g, k := NewWithT(t), aKeyring()
	g.Expect(k.Local(api.BuiltinControl)).To(Equal("mounted"))
	g.Expect(k.Report()).To(BeNil())

	request := aRequest(protocol.PhaseAdd, "")
	k.SetPasswords(request)
	g.Expect(k.Local(api.BuiltinControl)).To(Equal("old"))
	g.Expect(k.Candidates(api.BuiltinControl)).To(Equal([]string{"old", "new", "mounted"}))
	k.record(request, protocol.PasswordsReport{Version: request.Version, Accounts: map[string]protocol.PasswordReport{api.BuiltinControl: {Accepted: true}}})
	g.Expect(k.Local(api.BuiltinControl)).To(Equal("new"))

	k.SetPasswords(aRequest(protocol.PhaseUse, ""))
	g.Expect(k.Report()).To(Equal(&protocol.PasswordsReport{Version: "use"}), "a reading counts for its own request only")
	g.Expect(k.Local(api.BuiltinControl)).To(Equal("new"))
}

func TestAReplicaReconnectsOnlyInItsTurn(t *testing.T) {
	g, k, connected := NewWithT(t), aKeyring(), &protocol.Replication{SourceHost: "c-1", IORunning: true, Connected: true}
	k.SetPasswords(aRequest(protocol.PhaseAdd, ""))
	g.Expect(k.Remote("c-1")).To(Equal("old"))
	for turn, want := range map[string]bool{"": false, "c-3": false, "c-2": true} {
		k.SetPasswords(aRequest(protocol.PhaseUse, turn))
		g.Expect(k.StaleLogin(connected)).To(Equal(want), "the turn of %q", turn)
	}
	k.SetPasswords(aRequest(protocol.PhaseUse, "c-2"))
	g.Expect(k.Remote("c-1")).To(Equal("new"))
	k.Followed("new")
	g.Expect(k.StaleLogin(connected)).To(BeFalse())
	g.Expect(k.StaleLogin(nil)).To(BeFalse())
}

func TestADeniedReplicaTriesEachPasswordInTurn(t *testing.T) {
	g, k, now := NewWithT(t), aKeyring(), time.Now()
	k.now = func() time.Time { return now }
	denied := &protocol.Replication{SourceHost: "c-1", IORunning: true, IOErrno: 1045, IOError: "Access denied"}
	k.Followed("mounted")
	now = now.Add(refusedPause)
	g.Expect(k.StaleLogin(denied)).To(BeFalse(), "there is no other")

	k.SetPasswords(aRequest(protocol.PhaseUse, ""))
	for _, want := range []string{"new", "old", "mounted", "new"} {
		g.Expect(k.StaleLogin(denied)).To(BeTrue())
		g.Expect(k.Remote("c-1")).To(Equal(want))
		g.Expect(k.Remote("c-3")).To(Equal("new"), "a new primary gets the likeliest")
		k.Followed(want)
		g.Expect(k.StaleLogin(denied)).To(BeFalse())
		now = now.Add(refusedPause)
	}
}

func TestAPublishedPasswordIsOnNoDisk(t *testing.T) {
	g, dir := NewWithT(t), filepath.Join(t.TempDir(), "passwords")
	p, err := newPublisher(dir)
	g.Expect(err).NotTo(HaveOccurred())
	defer p.close()
	for _, password := range []string{"first", "second"} {
		g.Expect(p.publish("root", password)).To(Succeed())
		g.Expect(os.ReadFile(filepath.Join(dir, "root"))).To(BeEquivalentTo(password))
		g.Expect(os.Readlink(filepath.Join(dir, "root"))).To(HavePrefix("/proc/"))
	}
	g.Expect(newPublisher(dir)).NotTo(BeNil())
	g.Expect(os.ReadDir(dir)).To(BeEmpty(), "a new manager removes the links of the last")
}
