package ruletest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Now is the operator's clock in every test.
var Now = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

// UUIDs are the server UUIDs of c1-1, c1-2 and c1-3, and one from outside the Cluster.
var UUIDs = []string{
	"aaaaaaaa-0000-4000-8000-000000000001",
	"aaaaaaaa-0000-4000-8000-000000000002",
	"aaaaaaaa-0000-4000-8000-000000000003",
	"ffffffff-0000-4000-8000-000000000004",
}

// GTIDs parses "1:1-100" as transactions 1 to 100 of the server of c1-1. A comma separates several servers.
func GTIDs(text string) gtid.Set {
	var parts []string
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, UUIDs[part[0]-'1']+part[1:])
		}
	}
	s, err := gtid.Parse(strings.Join(parts, ","))
	if err != nil {
		panic(err)
	}
	return s
}

// World is a snapshot with methods that change it as the instances, Kubernetes or the user would.
type World struct {
	snapshot.Snapshot
	// Unaware keeps the managers from seeing a transition that Apply stores.
	Unaware bool
}

// Add adds a running instance: the primary if the status names it, otherwise a replica.
func (w *World) Add(n int) *snapshot.Instance {
	i := snapshot.Instance{
		Name: w.Cluster.InstanceName(int32(n)), Ordinal: int32(n), CertificateReady: true, Asked: true, Age: 100 * time.Millisecond,
		Pod: &snapshot.Pod{UID: fmt.Sprintf("pod-%d", n), Ready: true, Running: true, Role: api.RoleReplica, Routable: true},
	}
	i.Volumes = []snapshot.Volume{{Name: i.Name}}
	i.Report = &protocol.Report{
		Instance: i.Name, PodUID: i.Pod.UID, Server: protocol.Server{State: protocol.ServerRunning}, Preflight: &protocol.Preflight{},
		Role: protocol.Role{Name: "replica", Generation: w.Cluster.Status.CurrentPrimaryGeneration},
		MySQL: &protocol.MySQL{ServerUUID: UUIDs[n-1], ReadOnly: true, SuperReadOnly: true, Executed: GTIDs("1:1-100"), Replication: &protocol.Replication{
			SourceHost: w.Cluster.InstanceHost(w.Cluster.Status.CurrentPrimary), SourceUUID: UUIDs[0],
			IORunning: true, Connected: true, SQLRunning: true, Received: GTIDs("1:90-100"), HeartbeatAgeMillis: 500, SecondsBehind: new(int64(0)),
		}},
	}
	if i.Name == w.Cluster.Status.CurrentPrimary {
		i.Pod.Role = api.RolePrimary
		i.Report.Role.Name, i.Report.Lease.Held = "primary", true
		i.Report.MySQL.ReadOnly, i.Report.MySQL.SuperReadOnly, i.Report.MySQL.Replication = false, false, nil
	}
	w.Instances = append(w.Instances, i)
	return &w.Instances[len(w.Instances)-1]
}

// Decide returns the decision about the world as it is.
//
// A planned switchover that queries the instances gets the same reports again.
func (w *World) Decide() plan.Decision {
	s := w.Snapshot
	d := decide.Run(s)
	if d.Refresh && slices.Contains([]string{"SwitchoverRequested", "PrimaryCordoned", "PrimaryRestart", "Failback"}, d.Code) {
		s.Fresh = true
		return decide.Run(s)
	}
	return d
}

// Settle stores the status of a first pass, so that a test sees only the effect of its own changes.
func (w *World) Settle() { w.Cluster.Status = w.Decide().Status }

// Inst returns the instance with this ordinal.
func (w *World) Inst(n int) *snapshot.Instance { return w.Instance(w.Cluster.InstanceName(int32(n))) }

// Apply stores a decision's status and carries out its actions.
func (w *World) Apply(d plan.Decision) *World {
	d.Status.DeepCopyInto(&w.Cluster.Status)
	if !w.Unaware {
		w.noticeTransition()
	}
	for _, a := range slices.Concat(d.First, d.Actions) {
		if a.Kind == plan.RecordFailover {
			w.annotate(a.Record.Annotations())
			continue
		}
		if a.Kind == plan.ClearAcceptLoss {
			w.annotate(map[string]*string{api.AnnotationAcceptLoss: nil})
			continue
		}
		if a.Kind == plan.ClearForcePromotion {
			w.RemoveAnnotation(api.AnnotationForcePromotion)
			continue
		}
		if a.Kind == plan.FreeLease {
			w.Lease.Holder = ""
			continue
		}
		if a.Kind == plan.RewriteReinit {
			next := &a.Next
			if a.Next == "" {
				next = nil
			}
			w.annotate(map[string]*string{api.AnnotationReinit: next})
			continue
		}
		i := w.Instance(a.Instance)
		if i == nil {
			ordinal, _ := w.Cluster.InstanceOrdinal(a.Instance)
			w.Instances = append(w.Instances, snapshot.Instance{Name: a.Instance, Ordinal: ordinal, CertificateReady: true})
			i = &w.Instances[len(w.Instances)-1]
		}
		switch a.Kind {
		case plan.CreateVolumes:
			i.Volumes, i.MissingVolumes = []snapshot.Volume{{Name: i.Name}}, nil
		case plan.CreatePod:
			i.Pod = &snapshot.Pod{UID: "new-" + i.Name}
		case plan.DeletePod:
			i.Pod.Terminating, i.Pod.GraceSeconds = true, int64(a.Grace.Seconds())
		case plan.DeleteVolume:
			for n := range i.Volumes {
				i.Volumes[n].Terminating = i.Volumes[n].Terminating || i.Volumes[n].UID == a.VolumeUID
			}
		case plan.DeleteUnbound:
			i.Volumes, i.MissingVolumes = nil, []string{a.Volume}
		case plan.LabelPod:
			i.Pod.Role, i.Pod.Routable, i.Pod.RoleGeneration = a.Role, a.Routable, a.Generation
			i.Pod.NeverPromote = a.NeverPromote
		default:
		}
	}
	return w
}

// Commit stores only a decision's status, as if the operator then died.
func (w *World) Commit(d plan.Decision) { d.Status.DeepCopyInto(&w.Cluster.Status) }

// annotate sets annotations of the Cluster, and removes those whose value is nil.
func (w *World) annotate(values map[string]*string) {
	next := maps.Clone(w.Cluster.Annotations)
	if next == nil {
		next = map[string]string{}
	}
	for key, value := range values {
		if delete(next, key); value != nil {
			next[key] = *value
		}
	}
	w.Cluster.Annotations = next
}

// Annotate sets an annotation of the Cluster.
func (w *World) Annotate(annotation, value string) *World {
	w.annotate(map[string]*string{annotation: &value})
	return w
}

// RemoveAnnotation removes an annotation of the Cluster.
func (w *World) RemoveAnnotation(annotation string) *World {
	w.annotate(map[string]*string{annotation: nil})
	return w
}
