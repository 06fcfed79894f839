package rotation

import (
	"errors"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

func TestAMemberStoresTheNewPasswordOnceAllAcceptIt(t *testing.T) {
	g, k := NewWithT(t), aKeyring()
	stores := func() error { return nil }
	g.Expect(k.Member()).To(Equal("mounted"))

	k.SetPasswords(aRequest(protocol.PhaseAdd, ""))
	g.Expect(k.Member()).To(Equal("old"))
	g.Expect(k.StoreMember(stores)).To(Succeed())
	g.Expect(k.MemberStale()).To(BeFalse())

	g.Expect(k.StoreMember(func() error {
		k.SetPasswords(aRequest(protocol.PhaseUse, ""))
		return nil
	})).To(Succeed())
	g.Expect(k.Member()).To(Equal("new"))
	g.Expect(k.MemberStale()).To(BeTrue(), "the password changed during the statement")

	g.Expect(k.StoreMember(func() error { return errors.New("refused") })).NotTo(Succeed())
	g.Expect(k.MemberStale()).To(BeTrue())
	g.Expect(k.StoreMember(stores)).To(Succeed())
	g.Expect(k.MemberStale()).To(BeFalse())
}
