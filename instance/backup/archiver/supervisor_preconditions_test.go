package archiver

import (
	"context"
	"database/sql"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// primary is the Process of a primary that may archive, with the Cluster and the server that it sees.
type primary struct {
	*Process
	cluster   *api.Cluster
	variables map[string]string
	err       error
	now       time.Time
}

func newPrimary(t *testing.T) *primary {
	t.Helper()
	p := &primary{cluster: &api.Cluster{}, now: time.Unix(1e9, 0), variables: map[string]string{
		"binlog_format": "ROW", "sync_binlog": "1", "innodb_flush_log_at_trx_commit": "1", expireSeconds: "0",
	}}
	p.cluster.Status.CurrentPrimary, p.cluster.Status.CurrentPrimaryGeneration = "c-1", 1
	p.cluster.Spec.Backup = &api.BackupConfiguration{
		Store: api.Store{VolumeStore: &api.VolumeStore{}}, ContinuousArchiving: &api.ContinuousArchiving{Enabled: new(true)},
	}
	p.Process = &Process{StoreDir: t.TempDir(), Source: &Source{
		Instance: "c-1", Cluster: func() *api.Cluster { return p.cluster }, Changed: func() {},
		Ask: func(_ context.Context, _ string, row func([]string, []sql.RawBytes)) error {
			for name, value := range p.variables {
				row(nil, []sql.RawBytes{[]byte(name), []byte(value)})
			}
			return p.err
		},
	}}
	p.mount(t, "{}")
	return p
}

func (p *primary) mount(t *testing.T, content string) {
	t.Helper()
	NewWithT(t).Expect(os.WriteFile(filepath.Join(p.StoreDir, protocol.ArchiveFile), []byte(content), 0o600)).To(Succeed())
}

// after lets time pass. It returns "starts", the cause that is reported, or "waits" if there is none.
func (p *primary) after(t *testing.T, d time.Duration) string {
	t.Helper()
	p.now = p.now.Add(d)
	starts := p.mayStart(t.Context(), p.now)
	switch failure := p.Status().Failure; {
	case failure != nil:
		return string(failure.Cause)
	case starts:
		return "starts"
	}
	return "waits"
}

func TestArchivingWaitsForEverySettingOfTheRunningServer(t *testing.T) {
	for name, value := range map[string]string{
		"binlog_format": "STATEMENT", "sync_binlog": "0", "innodb_flush_log_at_trx_commit": "2", "binlog_encryption": "ON",
		"encrypt_binlog": "ON", "binlog_space_limit": "4096", "max_binlog_total_size": "4096", "expire_logs_days": "10",
	} {
		g, p := NewWithT(t), newPrimary(t)
		good := maps.Clone(p.variables)
		p.variables[name] = value
		g.Expect(p.after(t, 0)).To(BeEquivalentTo(protocol.CauseIncompatibleSettings), name)
		g.Expect(p.Status().Failure.Message).To(ContainSubstring(name))
		p.variables = good
		g.Expect(p.after(t, variablesEvery)).To(Equal("starts"), name)
	}
}

func TestExpiryThatThePurgerTurnsOffIsNoConflict(t *testing.T) {
	for seconds, days := range map[string]string{"604800": "7.000000", "0": "0.000000"} {
		p := newPrimary(t)
		p.variables[expireSeconds], p.variables["expire_logs_days"] = seconds, days
		NewWithT(t).Expect(p.after(t, 0)).To(Equal("starts"))
	}
}

func TestUnreadableSettingsDelayTheStartButDoNotStopArchiving(t *testing.T) {
	g, p := NewWithT(t), newPrimary(t)
	p.err = errors.New("timeout")
	g.Expect(p.after(t, 0)).To(Equal("waits"))
	g.Expect(p.after(t, unreadGrace)).To(BeEquivalentTo(protocol.CauseOther))
	p.err = nil
	g.Expect(p.after(t, variablesEvery)).To(Equal("starts"))
	p.err = errors.New("timeout")
	g.Expect([]string{p.after(t, unreadGrace), p.after(t, unreadGrace)}).To(HaveEach("starts"))
}

// A started archiver reports missing settings as StoreMisconfigured.
func TestStoreSettingsThatAreNotMountedYetAreNoFailure(t *testing.T) {
	g, p := NewWithT(t), newPrimary(t)
	condition := func(status metav1.ConditionStatus, reason string) {
		p.cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionContinuousArchiving, Status: status, Reason: reason}}
	}
	p.mount(t, "")
	g.Expect(p.after(t, 0)).To(Equal("waits"))
	condition(metav1.ConditionUnknown, api.ReasonProvisioning)
	g.Expect([]string{p.after(t, 0), p.after(t, time.Hour)}).To(HaveEach("waits"), "while the volume store starts")
	condition(metav1.ConditionUnknown, api.ReasonArchiverStarting)
	g.Expect([]string{p.after(t, 0), p.after(t, mountGrace-time.Second)}).To(HaveEach("waits"))
	g.Expect(p.after(t, time.Second)).To(Equal("starts"), "settings that never arrive are reported")
	condition(metav1.ConditionTrue, api.ReasonArchiving)
	g.Expect(p.after(t, 0)).To(Equal("starts"), "a new primary must not hide behind a true condition")
	condition(metav1.ConditionUnknown, api.ReasonArchiverStarting)
	p.mount(t, "{}")
	g.Expect(p.after(t, 0)).To(Equal("starts"))
}
