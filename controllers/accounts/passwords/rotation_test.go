package passwords

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/requests"
)

func TestARotationLeavesASecretThatWorks(t *testing.T) {
	for account, user := range users {
		for _, tc := range []struct{ byHand, rotated, want string }{
			{"hunter-1", "hunter-2", "hunter-2"}, {"hunter-1", "weak", "hunter-1"}, {"weak-too", "weak", "hunter-1"},
		} {
			g, b, s := NewWithT(t), newBench(t, aCluster()), aSecret("c1-"+account, user, tc.byHand)
			objects.SetRetention(b.settle(), s)
			g.Expect(b.Update(t.Context(), s)).To(Succeed())
			b.settle()
			requests.BeginRotation(s, tc.rotated)
			g.Expect(b.Update(t.Context(), s)).To(Succeed(), "a password that the user wrote is not taken back")
			g.Expect(b.settle().Status.Passwords).To(HaveEach(HaveField("State", api.RotationApplied)))
			g.Expect(b.Live.Get(t.Context(), client.ObjectKeyFromObject(s), s)).To(Succeed())
			g.Expect(s.Data).To(Equal(aSecret("", user, tc.want).Data), "%s: %+v", account, tc)
			g.Expect(b.managers.requests["c1-1"].Accounts[account].Current).To(Equal(tc.want))
			g.Expect(requests.RotationRefusal(s) == "").To(Equal(tc.want == tc.rotated))
		}
	}
}
