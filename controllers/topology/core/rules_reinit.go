package core

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
)

// ReinitRule is one thing that keeps an instance from being made anew although a person asked for that.
type ReinitRule struct {
	// Name is the situation, Does what follows, for the documentation.
	Name, Does string
	// Refuses tells that the order is taken out; else it waits.
	Refuses bool
	// keeps says why in this case; empty when it does not apply.
	keeps func(p *pass, name string) string
}

// ReinitRules is tried in order, the first that applies speaks. When none does, the instance's data are discarded: this
// is the only way in which the operator comes to delete a volume claim.
var ReinitRules = []ReinitRule{
	{"there is no such instance", "Correct the name.", true, noSuchInstance},
	{"it is being removed", "Lowering `instances` keeps its volume. Once it is gone, `kubectl cnmsql destroy` discards that.", true, reinitOfLeaving},
	{"it is the primary", "The others are cloned from it. Promote another, then ask again.", true, reinitOfPrimary},
	{"it is about to become the primary", "Ask again when that is over, if it is still wanted.", true, reinitOfTarget},
	{"it is fenced", "A fence keeps the data for somebody. End it (`kubectl cnmsql fence off`), then ask again.", true, reinitOfFenced},
	{"a volume claim is not this Cluster's", "Nobody knows whose data these are. Delete that claim and the Pod yourself.", true, foreignClaim},
	{"it only lacks a connection to the primary", "A clone would take the same way. Mend that: its data are whole.", true, wayIsCut},
	{"the primary is being changed", "It goes on by itself.", false, primaryChanges},
	{"there is no primary, and none is about to come", "These may be the last data that there are. Bring a primary back, then ask again.", true, noSource},
	{"the primary is not well", "It goes on by itself once the primary is writable and has room.", false, sourceNotWell},
	{"the primary runs another series of MySQL than the image has", "Nothing can be cloned from it. Restart the Cluster so that the primary runs the new image, or set `imageName` back.", false, otherSeries},
	{"it could not be made anew", "It goes on by itself once the specification, the credentials and the certificates are in order, and the API server would take its Pod.", false, notMakeable},
	{"a Pod is being deleted in this very moment", "It goes on by itself: one thing at a time is taken away.", false, oneAtATime},
	{"another has much to receive", "It goes on by itself. Until that one has what the primary had a while ago, this may be the only replica that holds it.", false, anotherCatchesUp},
	{"it follows the primary, and another does not yet", "It goes on by itself once that one is back, so that not all are away at once. One that has diverged, is broken, fenced or in trouble is not waited for; and whoever does not follow the primary need not wait for others.", false, anotherIsAway},
	{"commits need its acknowledgements", "Commits would block until it is back. First raise `spec.instances`, lower a `spec.minSyncReplicas` above 1, or disable `spec.mysql.semiSync`.", true, neededToAcknowledge},
}

func noSuchInstance(p *pass, name string) string {
	if p.isMember(name) {
		return ""
	}
	return "there is no such instance; there are " + strings.Join(p.st.InstanceNames, ", ")
}

func reinitOfLeaving(p *pass, name string) string {
	if name != p.st.LeavingInstance {
		return ""
	}
	return fmt.Sprintf("it is being removed, and its volume stays; once it is gone discard that with kubectl cnmsql destroy %s %s", p.c.Name, name)
}

func reinitOfPrimary(p *pass, name string) string {
	if name != p.st.CurrentPrimary {
		return ""
	}
	return fmt.Sprintf("it is the primary, which the others are cloned from: promote another first (kubectl cnmsql promote %s INSTANCE)", p.c.Name)
}

func reinitOfTarget(p *pass, name string) string {
	if t := p.pending(); t != nil && t.To == name || p.st.TargetPrimary == name {
		return "it is about to become the primary: ask again when that is over"
	}
	return ""
}

func reinitOfFenced(p *pass, name string) string {
	if !p.fenced(name) {
		return ""
	}
	return fmt.Sprintf("it is fenced, which keeps its data for somebody: end that first (kubectl cnmsql fence off %s %s)", p.c.Name, name)
}

func foreignClaim(p *pass, name string) string {
	for _, v := range p.orNothing(name).Volumes {
		if !v.Ours {
			return fmt.Sprintf("the volume claim %s does not belong to this Cluster, by its owner reference: delete it and the Pod %s yourself", v.Name, name)
		}
	}
	return ""
}

func wayIsCut(p *pass, name string) string {
	i := p.s.instance(name)
	if !p.unreached(i) {
		return ""
	}
	return "its data are whole, and a clone would take the same way: it " + p.whyBroken(i)
}

func primaryChanges(p *pass, _ string) string {
	if p.st.CurrentPrimary == "" || p.pending() == nil && (p.st.TargetPrimary == "" || p.st.TargetPrimary == p.st.CurrentPrimary) {
		return ""
	}
	return "the primary is being changed"
}

func noSource(p *pass, name string) string {
	hopeless := p.say.blocked || p.say.phase == api.PhaseBlocked || p.st.CurrentPrimary == ""
	if failed := p.evidence(p.primary()).state == failing && p.say.phase != api.PhaseFailingOver && p.waking() == nil; !hopeless && !failed {
		return ""
	}
	return fmt.Sprintf("there is no writable primary to clone it from, and none is about to come: the data of %s may be the last that there are. Bring a primary back first (kubectl cnmsql explain %s)", name, p.c.Name)
}

func sourceNotWell(p *pass, _ string) string { return p.sourceTrouble() }

// sourceTrouble says why nothing can be cloned from the primary now; empty when it can.
func (p *pass) sourceTrouble() string {
	if why := primaryChanges(p, ""); why != "" {
		return why
	}
	if p.st.CurrentPrimary == "" {
		return "there is no primary yet"
	}
	i := p.primary()
	if v := p.evidence(i); v.state != healthy {
		return joinWhy(fmt.Sprintf("the primary %s is not well (%s)", p.st.CurrentPrimary, v.state), v.why)
	}
	if i.going() {
		return fmt.Sprintf("the Pod of the primary %s is being stopped", i.Name)
	}
	return ""
}

// otherSeries says why nothing can be cloned while the servers are on their way to another version.
func otherSeries(p *pass, _ string) string {
	next, unknown := flavor.ForImage(p.c.Spec.ImageName)
	now, unread := flavor.Detect(p.st.ServerVersion)
	if unknown != nil || unread != nil || next.Version.ClonesFrom(now.Version) {
		return ""
	}
	return fmt.Sprintf("MySQL %s of spec.imageName cannot be cloned from the primary %s, which runs %s: apply the new image first (kubectl cnmsql restart %s), or set imageName back",
		next.Version, p.st.CurrentPrimary, now.Version, p.c.Name)
}

func notMakeable(p *pass, name string) string {
	switch {
	case p.s.SpecProblem != "":
		return "the specification cannot be carried out: " + p.s.SpecProblem
	case p.configurationRefused() != "":
		return "it could not be made anew: " + p.configurationRefused()
	case p.s.NextPodRefused != "":
		p.recheck(lookAgain)
		return "it could not be made anew: " + p.s.NextPodRefused
	case p.s.NotReadyYet != "":
		return "it could not be made anew yet, for want of " + p.s.NotReadyYet
	case !p.orNothing(name).CertificateReady:
		return "it could not be made anew yet, for want of its certificate"
	case p.s.UnfitCertificates != "":
		return "it would use a certificate that others do not accept: " + p.s.UnfitCertificates
	}
	return ""
}

func oneAtATime(p *pass, _ string) string {
	if !p.disrupted {
		return ""
	}
	return "one thing at a time is taken away"
}

func anotherCatchesUp(p *pass, name string) string {
	for _, other := range p.st.InstanceNames {
		if other != name && p.serves(p.s.instance(other)) && !p.closeBehind(other) {
			return other + " has still to receive what the primary had a while ago"
		}
	}
	return ""
}

func anotherIsAway(p *pass, name string) string {
	i, follows := p.s.instance(name), p.serves
	switch {
	case !p.receives(i):
		return ""
	case !p.serves(i):
		// One whose applier has stopped may be the only one that acknowledges.
		follows = p.receives
	}
	var away []string
	for _, other := range p.st.InstanceNames {
		if other != name && other != p.st.CurrentPrimary && !follows(p.s.instance(other)) && (p.discards(other) || !p.staysAway(other)) {
			away = append(away, other)
		}
	}
	if len(away) == 0 {
		return ""
	}
	return fmt.Sprintf("%s does not follow the primary yet", strings.Join(away, ", "))
}

// staysAway tells that something is the matter with an instance that does not pass by itself.
func (p *pass) staysAway(name string) bool {
	message, _ := trouble(p.s.instance(name))
	return message != "" || p.unmended(name)
}

// unmended tells that an instance is out of service for what no restart mends.
func (p *pass) unmended(name string) bool {
	return p.diverged(name) || p.fenced(name) || slices.Contains(p.st.ReplicationBrokenInstances, name)
}

func neededToAcknowledge(p *pass, name string) string {
	if !p.serves(p.s.instance(name)) {
		return ""
	}
	others := 0
	for n := range p.s.Instances {
		if i := &p.s.Instances[n]; i.Name != name && p.serves(i) {
			others++
		}
	}
	need := minAckers(p.c)
	if others >= need {
		return ""
	}
	return fmt.Sprintf("commits wait for %s, and without it %d instances are left to give them, so commits would block: first %s", api.Acknowledgements(need), others, ackRemedy(p.c))
}

// serves tells that an instance is a replica that follows the primary, however far behind, and is to go on with that.
func (p *pass) serves(i *Instance) bool {
	return p.receives(i) && i.Report.MySQL.Replication.SQLRunning
}

// receives tells the same, whether it applies what it receives or not.
func (p *pass) receives(i *Instance) bool {
	if !i.running() || i.Name == p.st.LeavingInstance || i.going() || i.source() != p.st.CurrentPrimary || p.diverged(i.Name) || p.fenced(i.Name) || p.discards(i.Name) {
		return false
	}
	r := i.Report.MySQL.Replication
	return r.IORunning && r.Connected
}
