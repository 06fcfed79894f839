package archiver

import (
	"context"
	"errors"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestAStatusFromBeforeARecoveryCoversNoReusedGTIDs(t *testing.T) {
	const name = "aaaaaaaa-0000-0000-0000-000000000001"
	kept, err := gtid.Parse(name + ":1-5")
	if err != nil {
		t.Fatal(err)
	}
	recovered := time.Unix(1_800_000_000, 0)
	server := Server{Group: &format.Group{Name: name, Recoveries: []format.GroupRecovery{{At: recovered, Kept: kept}}}}
	for uploaded, want := range map[time.Duration]string{-time.Minute: ":1-5", time.Minute: ":1-10"} {
		c := &api.Cluster{Status: api.ClusterStatus{ContinuousArchiving: &api.ContinuousArchivingStatus{
			LastArchivedGTID: name + ":1-10", LastArchivedTime: new(metav1.NewTime(recovered.Add(uploaded))),
		}}}
		p := &Purger{Source: &Source{Cluster: func() *api.Cluster { return c }}}
		if covered, _ := p.coverage(c, server); covered.String() != name+want {
			t.Errorf("uploaded %s after the recovery: covered %s, want %s", uploaded, covered, want)
		}
	}
}

func TestAPurgeIsNotAbandonedAndBlamesNoReaderForAFullVolume(t *testing.T) {
	p := &Purger{Source: &Source{BinlogDir: t.TempDir}, Execute: func(ctx context.Context, _ string) error {
		if ctx.Done() != nil {
			t.Error("the statement can be abandoned, and would then be repeated")
		}
		return errors.New("refused")
	}}
	for available, want := range map[uint64]protocol.BinlogHold{0: "", 1 << 30: protocol.HoldServer} {
		if held, err := p.purgeBefore(t.Context(), "binlog.000002", Usage{Available: available}); held != want || err == nil {
			t.Errorf("with %d bytes free: kept by %q, %v", available, held, err)
		}
	}
}

// reporting is peers that answer with these reports.
type reporting []protocol.Report

func (r reporting) Ask(context.Context, []string) []protocol.Report { return r }

func TestAReplicaTakesWhatIsArchivedFromTheCurrentPrimary(t *testing.T) {
	const name = "aaaaaaaa-0000-0000-0000-000000000001"
	var server Server
	inStatus, reported := server.Among(name+":1-5"), server.Among(name+":1-10")
	for reporter, tc := range map[string]struct {
		instance   string
		generation int64
		diverged   []string
		want       gtid.Set
	}{
		"the primary":                       {instance: "c-1", generation: 2, want: reported},
		"the primary, of an earlier term":   {instance: "c-1", generation: 1, want: inStatus},
		"a former primary":                  {instance: "c-3", generation: 2, want: inStatus},
		"the primary, to a diverged member": {instance: "c-1", generation: 2, diverged: []string{"c-2"}, want: inStatus},
	} {
		c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1", CurrentPrimaryGeneration: 2, DivergedInstances: tc.diverged}}
		p := &Purger{Source: &Source{Instance: "c-2"}, Peers: reporting{{
			Instance: tc.instance, Archive: &protocol.Archive{State: &protocol.ArchiveState{Generation: tc.generation, Covered: reported}},
		}}}
		facts := Purge{Server: Server{Group: &format.Group{Name: name}}, Covered: inStatus}
		if p.askPeers(t.Context(), c, &facts); !facts.Covered.Equal(tc.want) {
			t.Errorf("reported by %s: covered %s, want %s", reporter, facts.Covered, tc.want)
		}
	}
}
