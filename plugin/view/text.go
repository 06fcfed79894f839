package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Text formats the status for the terminal.
func (s Status) Text(on Screen) string {
	var b strings.Builder
	head := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	row := func(label, format string, args ...any) {
		_, _ = fmt.Fprintf(head, "%s\t%s\n", label, fmt.Sprintf(format, args...))
	}
	row("Cluster", "%s/%s (%s, image %s)", s.Namespace, s.Cluster, s.Flavor, s.Image)
	s.stateText(row)
	s.replicaText(row, on.Now)
	s.primaryText(row, on.Now)
	if s.Group != nil {
		row("Quorum", "%s", s.Group.quorumText())
	} else {
		s.leaseText(row, on.Now)
		s.semiSyncText(row)
	}
	if s.Brake != "" && !s.hasReason(api.ReasonFailoverBraked, api.ReasonHistoryUnreadable) {
		row("Failover", "%s", s.Brake)
	}
	if s.FailoverDelaySeconds > 0 {
		row("Delay", "a failover waits for %ds (failoverDelay)", s.FailoverDelaySeconds)
	}
	s.changesText(row)
	s.certificatesText(row, on.Now)
	s.backupText(row, on.Now)
	s.sidecarsText(row)
	_ = head.Flush()
	s.electionText(&b, on.Now)
	s.instancesText(&b, on)
	s.section(&b, "Problems", Instance.problems)
	s.section(&b, "Lag", Instance.whyLags)
	s.conditionsText(&b, on.Now)
	s.storageText(&b, on)
	for _, n := range s.Notes {
		fmt.Fprintf(&b, "\nNote: %s\n", n)
	}
	return on.Fit(b.String()) + s.keylessText(on)
}

type rowFunc func(label, format string, args ...any)

// operatorRuns is the hint for checking that the operator is running.
const operatorRuns = "check that the operator is running (kubectl get pods -A -l app.kubernetes.io/name=cnmsql) and watches this namespace (WATCH_NAMESPACE)"

func (s Status) stateText(row rowFunc) {
	reason := s.Reason
	if s.Election != nil {
		reason = without(reason, s.Election.Verdict) + "; no instance was promoted (see Election)"
	}
	row("State", "%s", join(s.Phase, reason))
	switch {
	case s.Phase == unknown: // the phase already shows that
	case !s.UpToDate:
		row("", "the operator has not processed the latest spec change yet")
	case s.Phase == string(api.PhaseReady) && s.Ready != nil && *s.Ready < s.Wanted:
		row("", "but only %d of %d instances are ready: if this persists, %s", *s.Ready, s.Wanted, operatorRuns)
	case (s.Phase == string(api.PhaseDegraded) || s.Phase == string(api.PhaseProvisioning)) && s.writable():
		row("", "the primary accepts writes, and ready instances serve reads")
	}
	if s.Next != "" {
		row("Next", "%s", s.Next)
	}
}

// writable reports whether -rw routes to a primary whose commits complete, as far as is known.
func (s Status) writable() bool {
	serves := func(i Instance) bool {
		return i.Name == s.Primary.Instance && i.Role == api.RolePrimary && i.Ready != nil && *i.Ready
	}
	waits := func(c Condition) bool {
		return slices.Contains([]string{api.ReasonSemiSyncStalled, api.ReasonCommitsWait, api.ReasonVolumeNotWritable, api.ReasonPrimaryUnreachable}, c.Reason)
	}
	if s.readOnly() || s.Group != nil && !s.Group.HasQuorum {
		return false
	}
	return s.Primary.FailingSince == nil && slices.ContainsFunc(s.Instances, serves) && !slices.ContainsFunc(s.Conditions, waits) && !s.tooFewAckers()
}

// tooFewAckers reports whether the primary waits for more acknowledgements than it can get.
func (s Status) tooFewAckers() bool {
	y := s.SemiSync
	return y != nil && y.Active && len(y.Ackers) < int(y.WaitFor) && !s.hasReason(api.ReasonOutsidersAcknowledge)
}

// hasReason reports whether any condition has one of the reasons.
func (s Status) hasReason(reasons ...string) bool {
	return slices.ContainsFunc(s.Conditions, func(c Condition) bool { return slices.Contains(reasons, c.Reason) })
}

func (s Status) hibernated() bool { return s.Phase == string(api.PhaseHibernated) }

func (s Status) primaryText(row rowFunc, now time.Time) {
	p := s.Primary
	if p.Instance == "" {
		row("Primary", "none")
	} else {
		long := ""
		if p.Since != nil {
			long = ", for " + since(p.Since, now)
		}
		row("Primary", "%s%s (%s; generation %d)", p.Instance, long, p.Why, p.Generation)
	}
	opening := slices.ContainsFunc(s.Conditions, func(c Condition) bool { return c.Type == api.ConditionReady && c.Reason == api.ReasonNoPrimary })
	switch {
	case p.FailingSince == nil || s.hibernated():
	case opening && s.readOnly():
		row("", "is not serving yet (%s)", since(p.FailingSince, now))
	case opening:
		row("", "is not writable yet (%s)", since(p.FailingSince, now))
	default:
		row("", "FAILED, detected %s ago", since(p.FailingSince, now))
	}
	switch t := s.Transition; {
	case t == nil && p.Asked != "":
		row("Requested", "switchover to %s; waiting for it to start", p.Asked)
	case t == nil:
	case s.Group != nil && t.Kind == string(api.TransitionBootstrap):
		row("Starting", "the group on %s (running for %s)", cmp.Or(t.To, "an instance that is not chosen yet"), age(now.Sub(t.Since)))
	case t.From == "":
		row("Promoting", "%s as the first primary (running for %s)", t.To, age(now.Sub(t.Since)))
	case t.From == t.To:
		row("Resuming", "%s as the primary (running for %s: %s)", t.To, age(now.Sub(t.Since)), t.Why)
	case t.Kind == string(api.TransitionFailover):
		row("Promoting", "%s → %s (failover, running for %s; %s when it began: %s)", t.From, cmp.Or(t.To, "undecided"), age(now.Sub(t.Since)), t.From, t.Why)
	default:
		row("Promoting", "%s → %s (%s, running for %s: %s)", t.From, cmp.Or(t.To, "undecided"), t.Kind, age(now.Sub(t.Since)), t.Why)
	}
}

func (s Status) leaseText(row rowFunc, now time.Time) {
	l := s.Lease
	switch {
	case !l.Known:
		row("Lease", "unknown")
	case l.Holder == "":
		row("Lease", "free: no instance may write")
	case l.FormerPod:
		row("Lease", "held by a previous Pod of %s for %s", l.Holder, since(l.Since, now))
	case l.Holder != s.Primary.Instance:
		row("Lease", "held by %s, which is not the primary, for %s", l.Holder, since(l.Since, now))
	default:
		row("Lease", "held by %s for %s", l.Holder, since(l.Since, now))
	}
}

func (s Status) semiSyncText(row rowFunc) {
	y := s.SemiSync
	switch {
	case y == nil && s.followsSource():
		row("Semi-sync", "off")
	case y == nil:
		row("Semi-sync", "off: a failover may lose the latest writes")
	case s.hibernated():
		row("Semi-sync", "idle while the Cluster is hibernated (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case s.followsSource():
		row("Semi-sync", "idle until the Cluster is promoted (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case !y.Known:
		row("Semi-sync", "unknown (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case s.Primary.FailingSince != nil || s.Transition != nil || s.hasReason(api.ReasonWaking):
		row("Semi-sync", "idle until a primary accepts writes (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case slices.ContainsFunc(s.Conditions, func(c Condition) bool {
		return c.Type == api.ConditionSemiSyncReady && c.Reason == api.ReasonPrimaryUnreachable
	}):
		row("Semi-sync", "unknown: the primary is unreachable (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case !y.Active && s.hasReason(api.ReasonSemiSyncStalled):
		row("Semi-sync", "LAPSED: commits wait, but earlier ones finished without an acknowledgement (%s configured)", api.Acknowledgements(int(y.Wanted)))
	case !y.Active:
		row("Semi-sync", "NOT ACTIVE: commits do not wait (%s configured)", api.Acknowledgements(int(y.Wanted)))
	default:
		row("Semi-sync", "%s", s.activeSemiSync())
	}
}

// activeSemiSync describes semi-sync on a primary that waits for acknowledgements.
func (s Status) activeSemiSync() string {
	y := s.SemiSync
	needed, ackers := api.Acknowledgements(int(y.WaitFor)), strings.Join(y.Ackers, ", ")
	switch {
	case s.tooFewAckers() && len(y.Ackers) == 0:
		return fmt.Sprintf("COMMITS BLOCKED: each needs %s, and no replica can acknowledge", needed)
	case s.tooFewAckers():
		return fmt.Sprintf("COMMITS BLOCKED: each needs %s, and only %s can acknowledge", needed, ackers)
	case s.hasReason(api.ReasonSemiSyncStalled):
		return fmt.Sprintf("COMMITS BLOCKED: each needs %s, and too few arrive from: %s", needed, ackers)
	case s.hasReason(api.ReasonOutsidersAcknowledge):
		ackers = strings.Join(append(slices.Clone(y.Ackers), "external replicas"), ", ")
	case s.hasReason(api.ReasonRelayLogLost):
		ackers += "; a replica may have lost acknowledged commits and has not caught up yet"
	}
	return fmt.Sprintf("each commit waits for %d of: %s", y.WaitFor, ackers)
}

// electionText explains why no instance is being promoted.
func (s Status) electionText(b *strings.Builder, now time.Time) {
	e := s.Election
	if e == nil {
		return
	}
	fmt.Fprintf(b, "\nElection, %s ago\n  %s\n", age(now.Sub(e.At.Time)), verdictAlone(e))
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, c := range e.Candidates {
		_, _ = fmt.Fprintf(w, "  %s\t%s\n", c.Instance, cmp.Or(c.Reason, "no other problem"))
	}
	_ = w.Flush()
}

// verdictAlone is an election's verdict without the candidates' reasons, which are printed below it.
func verdictAlone(e *api.Election) string {
	text := e.Verdict
	for _, c := range e.Candidates {
		if c.Reason != "" {
			text = without(text, c.Instance+" "+c.Reason)
		}
	}
	return text
}

// without removes a clause that is printed elsewhere. It only avoids repetition: the clause is another status field,
// never a known wording, and a text that does not quote it is printed in full.
func without(text, clause string) string {
	text = strings.TrimSuffix(strings.Replace(text, clause+"; ", "", 1), clause)
	return strings.TrimRight(text, ":;. ")
}

func (s Status) instancesText(b *strings.Builder, on Screen) {
	ready := unknown
	if s.Ready != nil {
		ready = fmt.Sprint(*s.Ready)
	}
	fmt.Fprintf(b, "\nInstances: %s of %d ready\n", ready, s.Wanted)
	if len(s.Instances) == 0 {
		return
	}
	t := table{
		indent: "  ",
		head:   []string{"NAME", "ROLE", "READY", "BEHIND", "LAG", "MEMBER", "POD", "AGE", "NODE"},
		spare:  []string{"AGE", "NODE", "LAG", "POD", "BEHIND"},
		omit:   []string{"MEMBER"},
	}
	values := "BEHIND and LAG"
	if s.Group != nil {
		t.omit, values = []string{"LAG"}, "it" // a group has no heartbeat to measure lag with
	}
	tree := s.tree()
	for n, i := range tree {
		t.row(s.branch(n, tree)+i.Name, i.Role, yesNo(i.Ready), s.behindText(i), lagText(i.LagMillis), i.Member, s.podText(i), since(i.Created, on.Now), cmp.Or(i.Node, "-"))
	}
	t.write(b, on.Width)
	recorded := func(i Instance) bool { return i.Behind != nil && !i.current }
	if slices.ContainsFunc(tree, func(i Instance) bool { return i.current }) && !slices.ContainsFunc(tree, recorded) {
		fmt.Fprint(b, "  (BEHIND counts transactions)\n")
	} else if s.RecordedAt != nil {
		fmt.Fprintf(b, "  (BEHIND counts transactions; %s last changed %s ago)\n", values, since(s.RecordedAt, on.Now))
	}
	if slices.ContainsFunc(tree, func(i Instance) bool { return i.Stale }) {
		fmt.Fprint(b, "  (stale: this instance or the primary has stopped reporting)\n")
	}
	for _, i := range tree {
		if remarks := i.remarks(); len(remarks) > 0 {
			fmt.Fprintf(b, "  %s  %s\n", i.Name, strings.Join(remarks, "; "))
		}
	}
}

// section lists lines about the instances, if there are any.
func (s Status) section(b *strings.Builder, title string, lines func(Instance) []string) {
	var rows strings.Builder
	w := tabwriter.NewWriter(&rows, 0, 0, 2, ' ', 0)
	for _, i := range s.tree() {
		for _, t := range lines(i) {
			_, _ = fmt.Fprintf(w, "  %s\t%s\n", i.Name, t)
		}
	}
	if _ = w.Flush(); rows.Len() > 0 {
		fmt.Fprintf(b, "\n%s\n%s", title, rows.String())
	}
}

// tree orders the instances: the primary, then its replicas, then the others.
func (s Status) tree() []Instance {
	rank := func(i Instance) int {
		switch {
		case i.Name == s.Primary.Instance:
			return 0
		case i.Source != "" && i.Source == s.Primary.Instance:
			return 1
		}
		return 2
	}
	out := slices.Clone(s.Instances)
	slices.SortStableFunc(out, func(a, b Instance) int { return rank(a) - rank(b) })
	return out
}

// branch is the tree prefix of a replica of the primary.
func (s Status) branch(n int, tree []Instance) string {
	follows := func(n int) bool { return n < len(tree) && tree[n].Source != "" && tree[n].Source == s.Primary.Instance }
	switch {
	case !follows(n):
		return ""
	case follows(n + 1):
		return "├─ "
	}
	return "└─ "
}

func (s Status) behindText(i Instance) string {
	switch {
	case i.Name == s.Primary.Instance:
		return "-"
	case i.Behind == nil:
		return unknown
	case i.Stale:
		return fmt.Sprintf("%d (stale)", *i.Behind)
	}
	return fmt.Sprint(*i.Behind)
}

func lagText(millis *int64) string {
	if millis == nil {
		return "-"
	}
	return (time.Duration(*millis) * time.Millisecond).String()
}

func (s Status) podText(i Instance) string {
	if i.Pod == podMissing && s.hibernated() {
		return "hibernated"
	}
	if i.Restarts > 0 {
		return fmt.Sprintf("%s (%d restarts)", i.Pod, i.Restarts)
	}
	return i.Pod
}

// conditionsText describes each condition that is unhealthy or in progress.
func (s Status) conditionsText(b *strings.Builder, now time.Time) {
	list := slices.DeleteFunc(slices.Clone(s.Conditions), func(c Condition) bool {
		return !s.AllConditions && c.Good && c.Reason != api.ReasonReinitialising && c.Reason != api.ReasonRestarting
	})
	if len(list) == 0 {
		return
	}
	fmt.Fprint(b, "\nConditions\n")
	slices.SortStableFunc(list, func(a, b Condition) int { return strings.Compare(a.Type, b.Type) })
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	for _, c := range list {
		message := c.Message
		if !c.Good && message == s.Reason {
			message = "see State"
		}
		_, _ = fmt.Fprintf(w, "  %s %s\t%s\t%s\t%s\n", c.mark(), c.Type, strings.ToLower(c.Status), age(now.Sub(c.Since)), join(c.Reason, message))
	}
	_ = w.Flush()
}

func (c Condition) mark() string {
	switch {
	case c.Good:
		return "✓"
	case c.Expected:
		return "·"
	}
	return "✗"
}

func yesNo(b *bool) string {
	switch {
	case b == nil:
		return unknown
	case *b:
		return "yes"
	}
	return "no"
}

func since(t *time.Time, now time.Time) string {
	if t == nil || t.IsZero() {
		return unknown
	}
	return age(now.Sub(*t))
}

// age is a duration as kubectl shows it: two units at most.
func age(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < 10*time.Minute:
		return fmt.Sprintf("%dm%ds", int(d.Minutes()), int(d.Seconds())%60)
	case d < 3*time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours())/24)
}
