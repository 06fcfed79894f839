package sim

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The user's changes of the spec. These need Config.Rollouts. They are not in Kinds, so that the seeds of other
// schedules keep their meaning.
const (
	ChangePod       FaultKind = "the user changes the Pods"
	ChangeDynamic   FaultKind = "the user changes a dynamic parameter"
	ChangeStatic    FaultKind = "the user changes a static parameter"
	BreakPod        FaultKind = "the user changes the Pods so that mysqld crashes at start"
	BreakParameters FaultKind = "the user sets a parameter with which mysqld crashes at start"
	RevertChange    FaultKind = "the user reverts the last change"
	RetryRollout    FaultKind = "the user retries the rollout"
)

var (
	specChanges = []FaultKind{ChangePod, ChangeDynamic, ChangeStatic, BreakPod, BreakParameters}
	// RolloutKinds lists all of these faults.
	RolloutKinds = append(slices.Clone(specChanges), RevertChange, RetryRollout)
)

// variant is the part of the spec that the model changes. Each number counts the changes of its kind.
type variant struct {
	pod, dynamic, static        int
	brokenPod, brokenParameters bool
}

func (v variant) broken() bool { return v.brokenPod || v.brokenParameters }

func (v variant) applyTo(s *api.ClusterSpec) {
	s.Env = []corev1.EnvVar{{Name: "CHANGE", Value: strconv.Itoa(v.pod)}, {Name: "BROKEN", Value: strconv.FormatBool(v.brokenPod)}}
	s.MySQL.Parameters = map[string]string{
		"dynamic": strconv.Itoa(v.dynamic), "static": strconv.Itoa(v.static), "broken": strconv.FormatBool(v.brokenParameters),
	}
}

// rollouts is what the world knows of the spec's history.
type rollouts struct {
	// history has the variants that were not reverted, the present one last. variants has all of them, by revision.
	history  []variant
	variants map[string]variant
	// proven are the revisions that have been stable. listed are those that each instance has been listed for.
	proven map[string]bool
	listed [MaxInstances]map[string]bool
	// away has the UID of each Pod that a rollout has deleted, until the instance's server is back in another Pod.
	away      [MaxInstances]string
	failovers int
}

// initRollouts makes a new Cluster one whose first revision is stable and runs everywhere.
func (a *apiServer) initRollouts(c *api.Cluster) {
	c.Spec.PrimaryUpdateStrategy, c.Spec.MinReadySeconds = api.UpdateUnsupervised, new(int32(2))
	if a.w.cfg.RestartPrimary {
		c.Spec.PrimaryUpdateMethod = api.UpdateByRestart
	}
	if a.w.cfg.RestartAll {
		c.Spec.PrimaryUpdateMethod = api.UpdateByRecreate
	}
	variant{}.applyTo(&c.Spec)
	revision := c.Revision()
	c.Status.Rollout = &api.RolloutStatus{State: api.RolloutComplete, Target: revision, Stable: c.RevisionInputs(), ObservedGeneration: c.Generation}
	a.w.roll = rollouts{history: []variant{{}}, variants: map[string]variant{revision: {}}, proven: map[string]bool{revision: true}}
	for n := range a.w.roll.listed {
		a.w.roll.listed[n] = map[string]bool{}
	}
	for _, pod := range a.pods[:a.w.cfg.Instances] {
		pod.revision, pod.built, pod.createdAt = revision, revision, epoch.Add(-time.Hour)
	}
}

// changeSpec is a user's edit.
func (w *World) changeSpec(kind FaultKind) {
	r := &w.roll
	switch {
	case !w.cfg.Rollouts:
		return
	case kind == RetryRollout:
		w.api.annotate(map[string]*string{api.AnnotationRolloutRetry: new(strconv.Itoa(w.api.version))})
		return
	case kind == RevertChange:
		r.history = r.history[:max(len(r.history)-1, 1)]
	default:
		r.history = append(r.history, r.history[len(r.history)-1].after(kind))
	}
	c, v := *w.api.cluster.c, r.history[len(r.history)-1]
	c.Generation++
	v.applyTo(&c.Spec)
	r.variants[c.Revision()] = v
	w.say("user", "the spec has revision %s", c.Revision())
	w.api.store(&c)
}

// after returns the variant after a change. A good change also corrects a bad one of the same part.
func (v variant) after(kind FaultKind) variant {
	switch kind {
	case ChangePod, BreakPod:
		v.pod, v.brokenPod = v.pod+1, kind == BreakPod
	case ChangeStatic, BreakParameters:
		v.static, v.brokenParameters = v.static+1, kind == BreakParameters
	default:
		v.dynamic++
	}
	return v
}

// Rolling is the plan of a seed in which the user changes the spec. One in eight has no other fault.
func Rolling(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 5)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	p.Config.Rollouts, p.Config.RestartPrimary = true, r.IntN(5) == 0
	change := Fault{Kind: specChanges[r.IntN(len(specChanges))], At: 500*time.Millisecond + within(8*time.Second)}.written()
	if r.IntN(8) == 0 {
		p.Faults = []Fault{change}
		return p
	}
	// A rollout takes about 8 s for each instance. The other faults may meet any of its steps.
	shift := within(time.Duration(p.Config.Instances) * 6 * time.Second)
	for n := range p.Faults {
		p.Faults[n].At += shift
		p.Faults[n] = p.Faults[n].written()
	}
	p.Faults = append(p.Faults, change)
	for range r.IntN(3) {
		kind := RevertChange
		if r.IntN(2) == 0 {
			kind = RolloutKinds[r.IntN(len(RolloutKinds))]
		}
		p.Faults = append(p.Faults, Fault{Kind: kind, At: change.At + within(30*time.Second)}.written())
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}
