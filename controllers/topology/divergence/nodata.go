package divergence

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// RecordWithoutData lists the replicas' transactions without data, which makes a MySQL primary commit their GTIDs. It
// emits an event for new ones.
func RecordWithoutData(p *plan.Plan) {
	if !p.Primary().Running() {
		return
	}
	before := p.Status.GTIDsWithoutData
	p.Status.GTIDsWithoutData = nil
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		set, remedy := withoutData(p, i)
		if set.IsEmpty() {
			continue
		}
		if p.Status.GTIDsWithoutData == nil {
			p.Status.GTIDsWithoutData = map[string]string{}
		}
		p.Status.GTIDsWithoutData[i.Name] = set.String()
		if known, err := gtid.ParseAny(before[i.Name]); err != nil || !known.Contains(set) {
			p.Event(api.EventGTIDsWithoutData, "%s logged statements that change no data, such as FLUSH (%s); %s; FLUSH LOCAL avoids this", i.Name, set, remedy)
		}
	}
}

func withoutData(p *plan.Plan, i *snapshot.Instance) (set gtid.Set, remedy string) {
	if !i.Running() || !i.Joined() || p.Diverged(i.Name) {
		return set, ""
	}
	m := i.Report.MySQL
	if !m.RemovedWithoutData.IsEmpty() {
		return m.RemovedWithoutData, "it has restarted its binary log to remove them"
	}
	if set = m.WithoutData.Minus(p.LastSeen()); !set.IsEmpty() {
		p.Recheck(5 * time.Second) // A commit on the primary does not wake the operator.
	}
	return set, "the primary will commit empty transactions under these GTIDs"
}
