package snapshot

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// AnswersHold is how long reports stay valid for an election. An operator that stalled queries the instances again.
const AnswersHold = 5 * time.Second

// Snapshot is every input of the rules, read before anything is decided. It can be dumped and parsed; see Dump.
type Snapshot struct {
	// Now is the operator's clock. It is compared with the wall clocks of instances and the API server only for waiting
	// times and records, never for the lease.
	Now time.Time `json:"now"`
	// NewAttempt is a fresh id for the transition that this pass may start.
	NewAttempt string `json:"newAttempt"`
	// Cluster is the object as read, with its defaults filled in memory.
	Cluster *api.Cluster `json:"cluster"`
	// Instances are all that the status, a Pod or a PVC names, by ordinal.
	Instances []Instance `json:"instances"`
	Lease     Lease      `json:"lease"`
	// DeletedNodes are the nodes in status.placements that no longer exist.
	DeletedNodes []string `json:"deletedNodes,omitempty"`
	// SharedZone is set if semi-sync is on and replicas are in the primary's zone, although the nodes span several.
	SharedZone *SharedZone `json:"sharedZone,omitempty"`
	// Pin is nil if none of the Cluster's Services routes writes.
	Pin *Pin `json:"pin,omitempty"`
	// Timeline reads the GTID positions in the status, the lease and the annotations as sets.
	Timeline gtid.Timeline `json:"-"`
	// Fresh is set if every report was requested in this pass, after the Lease was read and less than AnswersHold ago.
	Fresh bool `json:"fresh"`
	// PrimaryShutDown is true if this process saw the primary report Server.ShutDown, even if that Pod is gone.
	PrimaryShutDown bool `json:"primaryShutDown,omitempty"`
	// Patience is the time until the next instance that is waiting to start times out and is reported as a problem;
	// zero if none is waiting.
	Patience time.Duration `json:"-"`
	// SpecProblem is why the spec is invalid; empty when it is valid. SpecDanger is the part that would endanger
	// existing data. An existing instance is recreated despite any other error.
	SpecProblem string `json:"specProblem,omitempty"`
	SpecDanger  string `json:"specDanger,omitempty"`
	// NotReadyYet names the missing passwords or certificates that Pods need before they can be created; empty for
	// none.
	NotReadyYet string `json:"notReadyYet,omitempty"`
	// NextPodRefused is why the API server would reject the replacement of a Pod that the user wants restarted or
	// re-cloned, with the remedy. It is empty if the Pod would be accepted, or there is no such request.
	NextPodRefused string `json:"nextPodRefused,omitempty"`
	// UnfitCertificates is what is wrong with the user-provided certificates that a server would use if started now.
	UnfitCertificates string `json:"unfitCertificates,omitempty"`
	// Adoption is set while the Cluster could adopt the volumes of an earlier one and has not committed to it.
	Adoption *Adoption `json:"adoption,omitempty"`
	// Storage is nil before there is a primary.
	Storage *Storage `json:"storage,omitempty"`
}

// Instance is one instance as seen by the operator.
type Instance struct {
	Name    string `json:"name"`
	Ordinal int32  `json:"ordinal"`
	// Pod is nil when there is none.
	Pod *Pod `json:"pod,omitempty"`
	// Volumes are its existing PVCs, data first. MissingVolumes names the others.
	Volumes        []Volume `json:"volumes,omitempty"`
	MissingVolumes []string `json:"missingVolumes,omitempty"`
	// HeldBack names the finalizer that keeps one of its deleted objects from being replaced.
	HeldBack string `json:"heldBack,omitempty"`
	// Refused is a request for it that the API server rejects, with the remedy, and RefusedReason the condition reason.
	// They are empty if nothing is rejected, or the rejection is very recent.
	Refused       string `json:"refused,omitempty"`
	RefusedReason string `json:"refusedReason,omitempty"`
	// ReplacementRefused is why a pending restart or re-clone would leave it without a running Pod or a volume, with the
	// remedy. It is empty if nothing stands in the way, or nothing is pending.
	ReplacementRefused string `json:"replacementRefused,omitempty"`
	// CertificateReady is set if its server certificate exists.
	CertificateReady bool `json:"certificateReady"`
	// Report is its manager's last report; nil when the manager is unreachable. Age is how long ago it arrived.
	Report *protocol.Report `json:"report,omitempty"`
	Age    time.Duration    `json:"-"`
	// LastReport is the last report of a manager that has become unreachable, if this process received one. If it has the
	// server's state, Unread is its age.
	LastReport *protocol.Report `json:"lastReport,omitempty"`
	// Asked is set once its manager was queried since the Pod started. Only then does a missing report mean anything.
	Asked bool `json:"asked"`
	// Silence explains a missing report to the user. No decision depends on it.
	Silence string `json:"silence,omitempty"`
	// Unread is the time since its server's state was last read, or since the operator began waiting for it, by the
	// operator's monotonic clock. It is zero while reports have that state.
	Unread time.Duration `json:"-"`
}

// Pod holds the relevant state of a Pod.
type Pod struct {
	UID         string `json:"uid"`
	Terminating bool   `json:"terminating,omitempty"`
	// GraceSeconds is the total grace period of a Terminating Pod.
	GraceSeconds int64 `json:"graceSeconds,omitempty"`
	// GraceEnds is when that period ends.
	GraceEnds time.Time `json:"graceEnds,omitzero"`
	// Ended is the phase of a Pod that is Failed or Succeeded.
	Ended string `json:"ended,omitempty"`
	// Ready is the Pod's condition, never that of its containers.
	Ready bool `json:"ready"`
	// SidecarUnstable is set if a sidecar has exited within the last hour, so that Ready may not last.
	SidecarUnstable bool `json:"sidecarUnstable,omitempty"`
	// Node is empty until it is scheduled.
	Node string `json:"node,omitempty"`
	// Cordoned is set if the Pod is about to be removed: its node is unschedulable, or DeletionRequested is set.
	Cordoned bool `json:"cordoned,omitempty"`
	// DeletionRequested is set while the webhook delays the Pod's deletion or eviction for a switchover.
	DeletionRequested bool `json:"deletionRequested,omitempty"`
	// EndedBoots are the boot IDs of the managers whose containers have exited. None of their processes still runs.
	EndedBoots []string `json:"endedBoots,omitempty"`
	// Running is set if the server's container is running now.
	Running bool `json:"running"`
	// Role and Routable are its labels.
	Role     string `json:"role,omitempty"`
	Routable bool   `json:"routable,omitempty"`
	// NeverPromote is true if it has the label of an instance in failoverPolicy.neverPromote.
	NeverPromote bool `json:"neverPromote,omitempty"`
	// RoleGeneration is the generation in which the labels were last written; -1 when the Pod does not record it.
	RoleGeneration int64 `json:"roleGeneration,omitempty"`
	// RestartOrder is the restart request that was current when the Pod was created.
	RestartOrder string `json:"restartOrder,omitempty"`
	// Outdated is set if the Pod was created from an earlier spec.
	Outdated bool `json:"outdated,omitempty"`
	// Due is why the operator must recreate the Pod, such as "the spec has changed"; empty if it need not.
	Due string `json:"due,omitempty"`
	// Behind is set if a rollout has not yet updated the Pod to the revision of the current spec.
	Behind bool `json:"behind,omitempty"`
	// Stuck is set if its server is not running and will not start by itself: it never ran, or has been down too long.
	Stuck bool `json:"stuck,omitempty"`
	// Repelled is set if it cannot be scheduled while a rollout removes a required anti-affinity from the other Pods.
	Repelled bool `json:"repelled,omitempty"`
	// TokenInvalid is set if its token names a deleted ServiceAccount.
	TokenInvalid bool `json:"tokenInvalid,omitempty"`
	// OtherImage is set if its image differs from the spec's.
	OtherImage bool `json:"otherImage,omitempty"`
	// Trouble is why it is not running, and TroubleReason the condition reason. They are empty if it runs or nothing is
	// wrong yet.
	Trouble       string `json:"trouble,omitempty"`
	TroubleReason string `json:"troubleReason,omitempty"`
	// Overdue is set if its only known problem is a slow start, measured by the wall clocks of other nodes.
	Overdue bool `json:"overdue,omitempty"`
}

// Volume holds the relevant state of a PVC.
type Volume struct {
	Name string `json:"name"`
	// UID distinguishes it from other PVCs of the same name.
	UID string `json:"uid,omitempty"`
	// Ours is set if it belongs to this Cluster, not to an earlier one of the same name.
	Ours        bool `json:"ours"`
	Terminating bool `json:"terminating,omitempty"`
	// Former is set if it belongs to a deleted Cluster of the same name. Kubernetes is about to delete it.
	Former bool `json:"former,omitempty"`
	// Misfit is set if it was never bound and does not match the spec.
	Misfit bool `json:"misfit,omitempty"`
	// Trouble is why it is not bound; empty when it is, or nothing is wrong yet.
	Trouble string `json:"trouble,omitempty"`
	// Small describes how it is smaller than the spec requests; empty when it is not.
	Small string `json:"small,omitempty"`
	// OtherClass describes how its class differs from one that the spec names; empty when it does not.
	OtherClass string `json:"otherClass,omitempty"`
	// Growing is set while it is being expanded online, and the storage driver has reported no error.
	Growing bool `json:"growing,omitempty"`
	// Expanding is set while it should stay unused, because it is being expanded offline.
	Expanding bool `json:"expanding,omitempty"`
	// StopsPod is set if the instance's present Pod must stop for that expansion.
	StopsPod bool `json:"stopsPod,omitempty"`
	// AwaitsWindow is set in place of StopsPod while that stop waits for a maintenance window.
	AwaitsWindow bool `json:"awaitsWindow,omitempty"`
	// DeletedNode is the node of its local volume, if that node no longer exists. NodeUnknown is why that could not be
	// checked. Both are empty unless failoverPolicy.autoReinit lists nodeDeleted and the instance has no Pod on a node.
	DeletedNode string `json:"deletedNode,omitempty"`
	NodeUnknown string `json:"nodeUnknown,omitempty"`
}

// Lease is the primary lease as this operator observed it.
type Lease struct {
	// Known is false while the object does not exist or was never read.
	Known  bool   `json:"known"`
	Holder string `json:"holder,omitempty"`
	// Version is the resourceVersion of the object.
	Version string `json:"version,omitempty"`
	// Unchanged is how long ago this operator saw the record change, by its own monotonic clock.
	Unchanged time.Duration `json:"-"`
	// Handoff is the executed GTID set that the last holder published after it became read-only; nil if there is none
	// or it cannot be parsed. HandoffAttempt is the transition that it was published for.
	Handoff        *gtid.Set `json:"handoff,omitempty"`
	HandoffAttempt string    `json:"handoffAttempt,omitempty"`
	// Kept is set if the holder does not renew it (enablePrimaryLease is false), so it never expires.
	Kept bool `json:"kept,omitempty"`
	// Boot is the boot ID of the manager process that acquired it.
	Boot string `json:"boot,omitempty"`
	// Grant has the terms on which the holder pauses its server.
	Grant protocol.GrantTerms `json:"grant,omitzero"`
	// Surrendered is set if that process has asked the operator to release it; see protocol.Lease.
	Surrendered bool `json:"surrendered,omitempty"`
}

// Expired reports whether the lease was watched for a whole TTL without a renewal.
func (l Lease) Expired() bool {
	return l.Known && l.Holder != "" && !l.Kept && l.Unchanged >= api.PrimaryLeaseTTL
}

// Free reports whether the lease allows no instance to write.
func (l Lease) Free() bool { return l.Known && (l.Holder == "" || l.Expired()) }

// HeldBy reports whether this instance holds the lease and it has not expired.
func (l Lease) HeldBy(instance string) bool {
	return l.Known && l.Holder != "" && !l.Expired() && api.HolderInstance(l.Holder) == instance
}

// Remaining is the time until the lease expires, unless it is renewed.
func (l Lease) Remaining() time.Duration {
	if l.Kept {
		return api.PrimaryLeaseTTL
	}
	return max(api.PrimaryLeaseTTL-l.Unchanged, 0)
}

// Instance finds an instance by name; nil when there is none.
func (s *Snapshot) Instance(name string) *Instance {
	for n := range s.Instances {
		if s.Instances[n].Name == name {
			return &s.Instances[n]
		}
	}
	return nil
}

// String describes the lease for the user.
func (l Lease) String() string {
	switch {
	case !l.Known:
		return "missing, or not read yet"
	case l.Holder == "" && l.Handoff != nil:
		return "released, with a handoff"
	case l.Holder == "":
		return "released, without a handoff"
	case l.Kept:
		return fmt.Sprintf("held by %s, which does not renew it (enablePrimaryLease is false), so it never expires", l.Holder)
	case l.Expired():
		return fmt.Sprintf("expired: held by %s, not renewed for %s or more", l.Holder, api.PrimaryLeaseTTL)
	}
	return fmt.Sprintf("held by %s, last changed %s ago", l.Holder, l.Unchanged.Round(100*time.Millisecond))
}
