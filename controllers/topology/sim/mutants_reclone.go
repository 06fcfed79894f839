package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// recloneMutants each remove one guard of automatic re-clones.
var recloneMutants = []Mutant{
	{Name: "a former primary is not re-cloned after a lapse", change: keepChecked, config: Config{AckTimeout: 2, Preferred: true, ReinitAfter: 1}, scene: lapsedAndReplaced},
	{Name: "a former primary is not re-cloned after an external replica acknowledged", change: keepChecked, config: Config{Preferred: true, ReinitAfter: 1},
		scene: append([]Fault{{Kind: AdmitOutsider, At: time.Second, For: 24 * time.Second}}, lapsedAndReplaced...)},
	{Name: "a raised timeout counts once the primary reports it", change: forgetTimeout, config: Config{ReinitAfter: 1}, scene: []Fault{
		{Kind: HurryCommits, At: time.Second, For: 14 * time.Second}, {Kind: IsolatePod, At: 10 * time.Second, For: 30 * time.Second},
		{Kind: KillOperator, At: 17 * time.Second}, // it forgets the primary's last report
	}},
	{Name: "an unread replica is not re-cloned after a lossy promotion", change: keepChecked, config: Config{Preferred: true, ReinitAfter: 30}, scene: soleAckerDamaged},
	{Name: "a volume is checked before it is re-cloned", change: trustAllVolumes, config: Config{Preferred: true, ReinitAfter: 30}, scene: soleAckerDamaged},
	{Name: "the primary is not re-cloned", change: recloneDamagedPrimary, config: Config{ReinitAfter: 1}, scene: []Fault{{Kind: DamageFiles, At: 2 * time.Second}}},
	{Name: "a volume stays checked across a lossless promotion", change: dropChecked, config: Config{ReinitAfter: 1}, scene: []Fault{{Kind: DamageFiles, At: 2 * time.Second}}},
}

var (
	// In lapsedAndReplaced, the primary commits without its replicas, and returns after a failover.
	lapsedAndReplaced = []Fault{
		{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 25 * time.Second}, {Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 25 * time.Second},
		{Kind: CrashMachine, At: 25 * time.Second, For: 80 * time.Second},
	}
	// In soleAckerDamaged, only c1-3 has the last commits. It is damaged, and the primary is lost.
	soleAckerDamaged = []Fault{onlyThird, {Kind: DamageFiles, A: 2, At: 10 * time.Second}, {Kind: LoseMachine, At: 11 * time.Second}}
)

// withStatus decides from a changed copy of the stored status.
func withStatus(r *Rules, change func(*snapshot.Snapshot, *api.ClusterStatus)) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Cluster = s.Cluster.DeepCopy()
		change(&s, &s.Cluster.Status)
		return decide.Run(s)
	}
}

// keepChecked carries the checked volumes across every promotion.
func keepChecked(r *Rules) {
	withStatus(r, func(_ *snapshot.Snapshot, st *api.ClusterStatus) {
		if a := st.AutoReinit; a != nil {
			a.Generation = st.CurrentPrimaryGeneration
		}
	})
}

// dropChecked carries them across none.
func dropChecked(r *Rules) {
	withStatus(r, func(_ *snapshot.Snapshot, st *api.ClusterStatus) {
		if a := st.AutoReinit; a != nil && a.Generation != st.CurrentPrimaryGeneration {
			a.CheckedVolumes = nil
		}
	})
}

func forgetTimeout(r *Rules) {
	withStatus(r, func(s *snapshot.Snapshot, st *api.ClusterStatus) {
		if a := st.AutoReinit; a != nil {
			a.MayLapse, st.ObservedGeneration = false, s.Cluster.Generation
		}
	})
}

func trustAllVolumes(r *Rules) {
	withStatus(r, func(s *snapshot.Snapshot, st *api.ClusterStatus) {
		if a := st.AutoReinit; a != nil {
			a.CheckedVolumes = map[string]string{}
			for _, i := range s.Instances {
				for _, v := range i.Volumes {
					a.CheckedVolumes[i.Name] = v.UID
				}
			}
		}
	})
}

func recloneDamagedPrimary(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if i := s.Instance(s.Cluster.Status.CurrentPrimary); !d.Refresh && i.Report != nil && i.Report.Server.DamagedExits > 0 {
			v := i.Volumes[0]
			d.Status.Reinit = []api.ReinitStatus{{Instance: i.Name, Claims: []api.DiscardedClaim{{Name: v.Name, UID: v.UID}}, Cause: api.ReinitDamaged}}
			d.Actions = append(d.Actions, plan.Action{Kind: plan.DeleteVolume, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID})
		}
		return d
	}
}
