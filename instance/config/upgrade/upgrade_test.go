package upgrade

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// volume writes a state file, and returns a new manager's guard for it.
func guardedVolume(t *testing.T, dir string, stage volume.Stage, more string) *Guard {
	t.Helper()
	state := fmt.Sprintf(`{"clusterUID":"u","instance":"c-1","state":%q,"since":"2026-01-02T03:04:05Z"%s}`, stage, more)
	NewWithT(t).Expect(os.WriteFile(filepath.Join(dir, "state.json"), []byte(state), 0o600)).To(Succeed())
	return &Guard{StateDir: func() string { return dir }, Expected: func(flavor.Server) bool { return true }, Log: logr.Discard()}
}

func server(t *testing.T, version string) flavor.Server {
	t.Helper()
	s, err := flavor.Detect(version)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	return s
}

func TestServerDoesNotStartOnIncompatibleData(t *testing.T) {
	for _, tc := range []struct{ data, image, refusal string }{
		{"8.0.33-MySQL", "8.4.2", ""},
		{"8.4.3-MySQL", "8.4.2", ""},
		{"8.0.33-MySQL", "9.7.4", "upgrade to 8.4 first"},
		{"8.4.2-MySQL", "8.0.33", "cannot downgrade"},
		{"10.11.14-MariaDB", "11.8.3-MariaDB", ""},
		{"11.8.3-MariaDB", "10.11.14-MariaDB", "cannot downgrade"},
		{"", "9.7.4", ""},
		{"damaged", "9.7.4", ""},
	} {
		guard := guardedVolume(t, t.TempDir(), volume.Complete, fmt.Sprintf(`,"serverVersion":%q`, tc.data))
		err := guard.BeforeStart(server(t, tc.image))
		if (err == nil) != (tc.refusal == "") || err != nil && !strings.Contains(err.Error(), tc.refusal) || guard.DataVersion() != tc.data {
			t.Errorf("%+v: error %v, data version %q", tc, err, guard.DataVersion())
		}
	}
}

func TestSeriesChangesOnlyIfTheClusterExpectsIt(t *testing.T) {
	for _, versions := range [][3]string{{"8.4.2-MySQL", "9.7.4", "mysql:9.7"}, {"10.11.14-MariaDB", "11.8.3-MariaDB", "mariadb:11.8"}} {
		data, image, tag := versions[0], versions[1], versions[2]
		rollout := func(version, instance string) func(*api.Cluster) {
			return func(c *api.Cluster) {
				c.Status.Rollout = &api.RolloutStatus{Version: version, Instances: []string{instance}}
			}
		}
		for _, tc := range []struct {
			name   string
			starts bool
			change func(*api.Cluster)
		}{
			{"the tag has moved", false, func(*api.Cluster) {}},
			{"the tag has moved in a rollout of a parameter", false, rollout("", "c-1")},
			{"the tag has moved, and updates are manual", false, func(c *api.Cluster) { c.Spec.PrimaryUpdateStrategy = api.UpdateManual }},
			{"the spec names the series, and no rollout has begun", false, func(c *api.Cluster) { c.Spec.ImageName = tag }},
			{"the rollout is at another instance", false, rollout(image, "c-2")},
			{"the rollout is at this instance", true, rollout(image, "c-1")},
			{"the primary is upgraded", true, func(c *api.Cluster) { c.Status.ServerVersion = image }},
			{"the spec names the series, and updates are manual", true, func(c *api.Cluster) {
				c.Spec.ImageName, c.Spec.PrimaryUpdateStrategy = tag, api.UpdateManual
			}},
		} {
			c := &api.Cluster{}
			c.Spec.ImageName, c.Spec.PrimaryUpdateStrategy, c.Status.ServerVersion = "mysql:lts", api.UpdateUnsupervised, data
			tc.change(c)
			guard := guardedVolume(t, t.TempDir(), volume.Complete, fmt.Sprintf(`,"serverVersion":%q`, data))
			guard.Expected = func(s flavor.Server) bool { return Expected(c, "c-1", s) }
			if err := guard.BeforeStart(server(t, image)); (err == nil) != tc.starts {
				t.Errorf("%s on %s, when %s: got %v, want a start: %t", image, data, tc.name, err, tc.starts)
			}
		}
	}
}

func TestVersionIsRecordedOnlyAfterStartOnCompleteData(t *testing.T) {
	g, dir := NewWithT(t), t.TempDir()
	state := func() (*volume.State, error) { return volume.ReadState(dir) }
	guard := guardedVolume(t, dir, volume.Joining, "")
	g.Expect(guard.BeforeStart(server(t, "8.0.33"))).To(Succeed())
	guard.Answered()
	g.Expect(state()).To(HaveField("ServerVersion", ""))

	guardedVolume(t, dir, volume.Complete, "")
	guard.Record()
	g.Expect(state()).To(And(HaveField("ServerVersion", "8.0.33-MySQL"), HaveField("ClusterUID", "u"), HaveField("Stage", volume.Complete)))

	g.Expect(guard.BeforeStart(server(t, "8.4.2"))).To(Succeed())
	guard.Record()
	g.Expect(guard.BeforeStart(server(t, "8.0.33"))).To(Succeed(), "8.4 never answered")

	g.Expect(guard.BeforeStart(server(t, "8.4.2"))).To(Succeed())
	guard.Answered()
	g.Expect(guard.BeforeStart(server(t, "8.0.33"))).To(MatchError(ContainSubstring("reinit")))
}

func TestInspectorReportsLastingXAAndFewAccounts(t *testing.T) {
	g := NewWithT(t)
	var wanted bool
	var prepared []string
	var failure error
	i := &Inspector{Wanted: func() bool { return wanted }, Ask: func(_ context.Context, query string, row func([]string, []sql.RawBytes)) error {
		g.Expect(wanted).To(BeTrue(), "nothing is read without a rollout")
		if query == flavor.Default().Accounts.PreparedXA {
			for _, xid := range prepared {
				row(nil, []sql.RawBytes{[]byte(xid)})
			}
			return failure
		}
		for n := range 8 {
			row(nil, []sql.RawBytes{fmt.Append(nil, "plugin", n/7), fmt.Append(nil, "u", n), []byte("%")})
		}
		return nil
	}}
	g.Expect(i.step(t.Context())).To(BeNil())

	wanted, prepared = true, []string{"left", "brief"}
	g.Expect(i.step(t.Context())).To(BeNil(), "one reading cannot tell which of them last")
	prepared = []string{"left", "another"}
	g.Expect(i.step(t.Context()).Facts).To(Equal(&protocol.UpgradeFacts{PreparedXA: 1, Authentication: []protocol.PluginAccounts{
		{Plugin: "plugin0", Count: 7, Accounts: []string{"u0@%", "u1@%", "u2@%", "u3@%", "u4@%"}},
		{Plugin: "plugin1", Count: 1, Accounts: []string{"u7@%"}},
	}}))

	failure = errors.New("denied")
	g.Expect(i.step(t.Context())).To(Equal(&protocol.Upgrade{Error: "listing prepared XA transactions: denied"}))
}
