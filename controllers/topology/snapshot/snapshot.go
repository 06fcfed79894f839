package snapshot

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// AnswersHold is for how long elections go by what instances answered: an operator that stood still asks again.
const AnswersHold = 5 * time.Second

// Snapshot is everything that a rule may look at, read before anything is decided. It can be written down and read
// again; see Dump.
type Snapshot struct {
	// Now is the operator's clock. The dates of instances and of the API server are compared with it only to tell for how long somebody is
	// waited for, and what is put on record; no lease goes by them.
	Now time.Time `json:"now"`
	// NewAttempt is a fresh id for the transition that this pass may start.
	NewAttempt string `json:"newAttempt"`
	// Cluster is the object as read, with its defaults filled in memory.
	Cluster *api.Cluster `json:"cluster"`
	// Instances are all that the status, a Pod or a volume names, by ordinal.
	Instances []Instance `json:"instances"`
	Lease     Lease      `json:"lease"`
	// Timeline reads the GTID positions in the status, the lease and the annotations as sets.
	Timeline gtid.Timeline `json:"-"`
	// Fresh tells that every report was asked for anew in this pass, after the Lease was looked at and less than AnswersHold ago.
	Fresh bool `json:"fresh"`
	// Patience is after how long the next thing that an instance waits for will count as its trouble; zero when
	// it waits for nothing.
	Patience time.Duration `json:"-"`
	// SpecProblem is why the specification cannot be carried out; empty when it can. SpecDanger is what of that would
	// endanger data that there are: an instance that was there is made again in spite of everything else.
	SpecProblem string `json:"specProblem,omitempty"`
	SpecDanger  string `json:"specDanger,omitempty"`
	// NotReadyYet is what instances need before their Pods can be made and is not there: passwords or
	// certificates. Empty when all is there.
	NotReadyYet string `json:"notReadyYet,omitempty"`
	// NextPodRefused is why the API server would not take the Pod that is to follow one which a person wants replaced, and what to do
	// about that; empty when it would, and when nobody wants any replaced.
	NextPodRefused string `json:"nextPodRefused,omitempty"`
	// UnfitCertificates is what is wrong with certificates that the user gives, which servers would use that are started now.
	UnfitCertificates string `json:"unfitCertificates,omitempty"`
}

// Instance is one instance as seen by the operator.
type Instance struct {
	Name    string `json:"name"`
	Ordinal int32  `json:"ordinal"`
	// Pod is nil when there is none.
	Pod *Pod `json:"pod,omitempty"`
	// Volumes are the claims that exist for it, with the data first; Missing names those that do not.
	Volumes        []Volume `json:"volumes,omitempty"`
	MissingVolumes []string `json:"missingVolumes,omitempty"`
	// Refused is what the API server refuses to do for it and what to do about that, with RefusedReason as a
	// condition's reason; empty when nothing is refused, or has only just been.
	Refused       string `json:"refused,omitempty"`
	RefusedReason string `json:"refusedReason,omitempty"`
	// CertificateReady tells that its server certificate exists.
	CertificateReady bool `json:"certificateReady"`
	// Report is what its manager last said; nil when it is silent. Age is how long ago that arrived.
	Report *protocol.Report `json:"report,omitempty"`
	Age    time.Duration    `json:"-"`
	// Asked tells that its manager was asked since its Pod runs: only then silence means anything.
	Asked bool `json:"asked"`
	// Silence is why it gave the operator no report, for people: nothing is decided by it.
	Silence string `json:"silence,omitempty"`
	// Unread is how long ago its server's facts were last had, by the operator's own monotonic clock, or since when it has
	// waited for them; zero while they come.
	Unread time.Duration `json:"-"`
}

// Pod is what matters of a Pod.
type Pod struct {
	UID         string `json:"uid"`
	Terminating bool   `json:"terminating,omitempty"`
	// GraceSeconds is how long a Terminating one may take in all.
	GraceSeconds int64 `json:"graceSeconds,omitempty"`
	// Ended tells that it is Failed or Succeeded.
	Ended string `json:"ended,omitempty"`
	// Ready is the Pod's condition, never that of its containers.
	Ready bool `json:"ready"`
	// Cordoned tells that its node takes no more Pods.
	Cordoned bool `json:"cordoned,omitempty"`
	// EndedBoots are the managers, as their reports name them, whose containers have ended. Nothing that these ran goes on.
	EndedBoots []string `json:"endedBoots,omitempty"`
	// Running tells that the server's container is running now.
	Running bool `json:"running"`
	// Role and Routable are its labels.
	Role     string `json:"role,omitempty"`
	Routable bool   `json:"routable,omitempty"`
	// RoleGeneration is the generation in which these were last written; -1 when it does not say so.
	RoleGeneration int64 `json:"roleGeneration,omitempty"`
	// RestartOrder is the order to restart that there was when it was made.
	RestartOrder string `json:"restartOrder,omitempty"`
	// Outdated tells that it was made from another specification than the present one.
	Outdated bool `json:"outdated,omitempty"`
	// Stuck tells that its server does not run and will not by itself: it never did, or has been away for too long.
	Stuck bool `json:"stuck,omitempty"`
	// OtherImage tells that its server is of another image than the specification names.
	OtherImage bool `json:"otherImage,omitempty"`
	// Trouble is why it does not run, in words, with TroubleReason as a condition's reason; empty when it
	// runs or nothing is wrong yet.
	Trouble       string `json:"trouble,omitempty"`
	TroubleReason string `json:"troubleReason,omitempty"`
	// Overdue tells that all that is known of its trouble is for how long it has been on its way to run, by the dates of other machines.
	Overdue bool `json:"overdue,omitempty"`
}

// Volume is what matters of a volume claim.
type Volume struct {
	Name string `json:"name"`
	// UID tells it from any other of its name.
	UID string `json:"uid,omitempty"`
	// Ours tells that it was made for this very Cluster, not for an earlier one of its name.
	Ours        bool `json:"ours"`
	Terminating bool `json:"terminating,omitempty"`
	// Former tells that it belongs to an earlier Cluster of this name, which is gone: Kubernetes is about to delete it.
	Former bool `json:"former,omitempty"`
	// Misfit tells that it never had a volume, and asks for another than the specification does.
	Misfit bool `json:"misfit,omitempty"`
	// Trouble is why it is not bound; empty when it is, or nothing is wrong yet.
	Trouble string `json:"trouble,omitempty"`
	// Small tells how it is smaller than the specification asks for, in words; empty when it is not.
	Small string `json:"small,omitempty"`
}

// Lease is the primary lease as this operator observed it.
type Lease struct {
	// Known is false while the object does not exist or was never read.
	Known  bool   `json:"known"`
	Holder string `json:"holder,omitempty"`
	// Unchanged is how long ago this operator saw the record change, by its own monotonic clock.
	Unchanged time.Duration `json:"-"`
	// Handoff is what the last holder had executed when it was read-only, HandoffAttempt the transition it
	// was recorded for; nil when there is none or it cannot be read.
	Handoff        *gtid.Set `json:"handoff,omitempty"`
	HandoffAttempt string    `json:"handoffAttempt,omitempty"`
	// Kept tells that the holder does not renew it (enablePrimaryLease), so that it never expires.
	Kept bool `json:"kept,omitempty"`
	// Boot is the manager process that took it, as its reports name it.
	Boot string `json:"boot,omitempty"`
}

// Expired tells that the lease was watched for a whole TTL without a renewal.
func (l Lease) Expired() bool {
	return l.Known && l.Holder != "" && !l.Kept && l.Unchanged >= api.PrimaryLeaseTTL
}

// Free tells that nobody may write by this lease.
func (l Lease) Free() bool { return l.Known && (l.Holder == "" || l.Expired()) }

// HeldBy tells that this instance holds the lease and it has not expired.
func (l Lease) HeldBy(instance string) bool {
	return l.Known && l.Holder != "" && !l.Expired() && api.HolderInstance(l.Holder) == instance
}

// Remaining is how long it takes until the lease has expired if it is not renewed.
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

// String is the lease in a sentence.
func (l Lease) String() string {
	switch {
	case !l.Known:
		return "there is none, or it was not read"
	case l.Holder == "" && l.Handoff != nil:
		return "given back, with a handoff"
	case l.Holder == "":
		return "given back, without a handoff"
	case l.Kept:
		return fmt.Sprintf("held by %s, which does not renew it (enablePrimaryLease is false), so that it never expires", l.Holder)
	case l.Expired():
		return fmt.Sprintf("expired: of %s, not renewed for %s or more", l.Holder, api.PrimaryLeaseTTL)
	}
	return fmt.Sprintf("held by %s, seen to change %s ago", l.Holder, l.Unchanged.Round(100*time.Millisecond))
}
