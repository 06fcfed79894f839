package v1alpha1

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// revisionVersion identifies how revisions are computed. It must change whenever an unchanged spec would get another
// hash. Pods with another version are annotated again instead of restarted.
const revisionVersion = "v1"

// revisionInputs are the spec fields that reach a Pod or my.cnf and can change. A value that equals its default is
// left out, so that defaulting does not change the revision. A new field must be omitted while it is unused.
type revisionInputs struct {
	Version string       `json:"version"`
	Pod     podInputs    `json:"pod"`
	Config  configInputs `json:"config"`
}

// podInputs need a new Pod.
type podInputs struct {
	Image              string                            `json:"image"`
	PullPolicy         corev1.PullPolicy                 `json:"imagePullPolicy,omitempty"`
	PullSecrets        []corev1.LocalObjectReference     `json:"imagePullSecrets,omitempty"`
	Resources          corev1.ResourceRequirements       `json:"resources"`
	Affinity           AffinityConfiguration             `json:"affinity"`
	Spread             []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
	PriorityClassName  string                            `json:"priorityClassName,omitempty"`
	SchedulerName      string                            `json:"schedulerName,omitempty"`
	Env                []corev1.EnvVar                   `json:"env,omitempty"`
	EnvFrom            []corev1.EnvFromSource            `json:"envFrom,omitempty"`
	Sidecars           []corev1.Container                `json:"sidecars,omitempty"`
	Volumes            []corev1.Volume                   `json:"volumes,omitempty"`
	VolumeMounts       []corev1.VolumeMount              `json:"volumeMounts,omitempty"`
	PodSecurityContext *corev1.PodSecurityContext        `json:"podSecurityContext,omitempty"`
	SecurityContext    *corev1.SecurityContext           `json:"securityContext,omitempty"`
	MaxStartDelay      int32                             `json:"maxStartDelay,omitempty"`
	MaxStopDelay       int32                             `json:"maxStopDelay,omitempty"`
	LogLevel           LogLevel                          `json:"logLevel,omitempty"`
	// Secrets are the mounted passwords and certificates. A change starts a rollout, but every new Pod gets the present
	// names: the former Secrets may be deleted, and their CA no longer trusted.
	Secrets []string `json:"secrets"`
}

// configInputs reach only my.cnf. Semi-synchronous replication is not among them: it is switched on all running
// servers at once, and a server must never start without it.
type configInputs struct {
	Parameters   map[string]string `json:"parameters,omitempty"`
	BinlogFormat string            `json:"binlogFormat,omitempty"`
	Files        map[string]string `json:"additionalConfigFiles,omitempty"`
	Plugins      []string          `json:"plugins,omitempty"`
	Components   []string          `json:"components,omitempty"`
	Group        groupInputs       `json:"groupReplication,omitzero"`
	Tuning       Tuning            `json:"tuning,omitempty"`
}

// groupInputs are the settings of Group Replication that can change.
type groupInputs struct {
	Consistency     GroupConsistency     `json:"consistency,omitempty"`
	ExitStateAction GroupExitStateAction `json:"exitStateAction,omitempty"`
	AutoRejoinTries *int32               `json:"autoRejoinTries,omitempty"`
}

func groupInputsOf(c *Cluster) groupInputs {
	g := c.GroupSettings()
	in := groupInputs{
		Consistency:     unless(g.Consistency, ConsistencyBeforeOnPrimaryFailover),
		ExitStateAction: unless(g.ExitStateAction, ExitReadOnly),
	}
	if *g.AutoRejoinTries != DefaultAutoRejoinTries {
		in.AutoRejoinTries = g.AutoRejoinTries
	}
	return in
}

// applyTo replaces the block, which is shared with the original Cluster, and keeps the group's name.
func (in groupInputs) applyTo(r *ReplicationConfiguration) {
	if r.GroupReplication == nil && in == (groupInputs{}) {
		return
	}
	g := &GroupReplicationConfiguration{Consistency: in.Consistency, ExitStateAction: in.ExitStateAction, AutoRejoinTries: in.AutoRejoinTries}
	if r.GroupReplication != nil {
		g.GroupName = r.GroupReplication.GroupName
	}
	r.GroupReplication = g
}

// Revision identifies what the spec puts into Pods and my.cnf. It depends neither on the operator's image nor on
// whether Default was called. The revision that an instance should run is c.ForInstance(name).Revision().
func (c *Cluster) Revision() string {
	in := c.inputs()
	return revisionVersion + "-" + shortHash(&in.Pod) + "-" + shortHash(&in.Config)
}

// PodRevision identifies the part of Revision that needs a new Pod.
func (c *Cluster) PodRevision() string { return revisionVersion + "-" + shortHash(&c.inputs().Pod) }

// RevisionInputs encodes the inputs of Revision for status.rollout.
func (c *Cluster) RevisionInputs() string { return string(encode(c.inputs())) }

// KnownRevision reports whether a revision was computed the way that Revision computes it.
func KnownRevision(revision string) bool {
	return strings.HasPrefix(revision, revisionVersion+"-") && strings.Count(revision, "-") == 2
}

// SamePod reports whether two revisions differ at most in my.cnf, so that one Pod can run either.
func SamePod(a, b string) bool {
	return KnownRevision(a) && KnownRevision(b) && a[:strings.LastIndex(a, "-")] == b[:strings.LastIndex(b, "-")]
}

// ForInstance returns the Cluster that an instance's Pod and my.cnf are built from. Its spec.imageName is the resolved
// image. The result may share memory with c and must not be changed.
//
// Unless updates are manual, a changed spec reaches an instance only once status.rollout lists it. So an instance that
// is evicted during a rollout does not get a change that no other instance has run.
func (c *Cluster) ForInstance(name string) *Cluster {
	if out, ok := c.WithInputs(c.inputsFor(name)); ok {
		return out
	}
	out := *c
	out.Spec.ImageName, out.Spec.ImageCatalogRef = c.WantedImage(), nil
	if out.Spec.ImageName == "" {
		// The catalog is unresolved. The reference keeps the default image from being filled in.
		out.Spec.ImageCatalogRef = c.Spec.ImageCatalogRef
	}
	return &out
}

// inputsFor returns the encoded inputs that an instance is built from; empty for the present spec.
func (c *Cluster) inputsFor(name string) string {
	r := c.Status.Rollout
	if r == nil || c.UpdateStrategy() == UpdateManual && (!r.Underway() || r.Target != c.Revision()) {
		return ""
	}
	if slices.Contains(r.Instances, name) {
		return r.TargetInputs
	}
	for _, s := range r.Superseded {
		if slices.Contains(s.Instances, name) {
			return s.Inputs
		}
	}
	return r.Stable
}

// WithInputs returns the Cluster with encoded revision inputs in place of its own. ok is false if they are empty,
// damaged or of another version. The result may share memory with c and must not be changed.
func (c *Cluster) WithInputs(encoded string) (_ *Cluster, ok bool) {
	var in revisionInputs
	if encoded == "" || json.Unmarshal([]byte(encoded), &in) != nil || in.Version != revisionVersion || in.Pod.Image == "" {
		return nil, false
	}
	out := *c.WithImplied()
	out.Spec.Profile = "" // it must not fill what these inputs leave empty
	in.Pod.applyTo(&out.Spec)
	m := &out.Spec.MySQL
	m.Parameters, m.AdditionalConfigFiles = in.Config.Parameters, in.Config.Files
	m.Plugins, m.Components = in.Config.Plugins, in.Config.Components
	m.BinlogFormat, m.Tuning = cmp.Or(in.Config.BinlogFormat, DefaultBinlogFormat), in.Config.Tuning
	in.Config.Group.applyTo(&out.Spec.Replication)
	return &out, true
}

func (p *podInputs) applyTo(s *ClusterSpec) {
	s.ImageName, s.ImageCatalogRef = p.Image, nil
	s.ImagePullPolicy, s.ImagePullSecrets = cmp.Or(p.PullPolicy, corev1.PullIfNotPresent), p.PullSecrets
	s.Resources, s.Affinity, s.TopologySpreadConstraints = p.Resources, p.Affinity, p.Spread
	s.Affinity.EnablePodAntiAffinity = cmp.Or(p.Affinity.EnablePodAntiAffinity, new(true))
	orDefault(&s.Affinity.TopologyKey, DefaultTopologyKey)
	orDefault(&s.Affinity.PodAntiAffinityType, AntiAffinityPreferred)
	s.PriorityClassName, s.SchedulerName = p.PriorityClassName, p.SchedulerName
	s.Env, s.EnvFrom = p.Env, p.EnvFrom
	s.Sidecars, s.Volumes, s.VolumeMounts = p.Sidecars, p.Volumes, p.VolumeMounts
	s.PodSecurityContext, s.SecurityContext = p.PodSecurityContext, p.SecurityContext
	s.MaxStartDelay, s.MaxStopDelay = cmp.Or(p.MaxStartDelay, DefaultMaxStartDelay), cmp.Or(p.MaxStopDelay, DefaultMaxStopDelay)
	s.LogLevel = cmp.Or(p.LogLevel, LogLevelInfo)
}

func (c *Cluster) inputs() *revisionInputs {
	s := &c.WithImplied().Spec
	image := c.WantedImage()
	if image == "" && s.ImageCatalogRef == nil {
		image = s.Flavor.defaultImage()
	}
	affinity := s.Affinity
	if on := affinity.EnablePodAntiAffinity; on != nil && *on {
		affinity.EnablePodAntiAffinity = nil
	}
	affinity.TopologyKey = unless(affinity.TopologyKey, DefaultTopologyKey)
	affinity.PodAntiAffinityType = unless(affinity.PodAntiAffinityType, AntiAffinityPreferred)
	return &revisionInputs{
		Version: revisionVersion,
		Pod: podInputs{
			Image: image, PullPolicy: unless(s.ImagePullPolicy, corev1.PullIfNotPresent), PullSecrets: s.ImagePullSecrets,
			Resources: s.Resources, Affinity: affinity, Spread: s.TopologySpreadConstraints,
			PriorityClassName: s.PriorityClassName, SchedulerName: s.SchedulerName, Env: s.Env, EnvFrom: s.EnvFrom,
			Sidecars: s.Sidecars, Volumes: s.Volumes, VolumeMounts: s.VolumeMounts,
			PodSecurityContext: s.PodSecurityContext, SecurityContext: s.SecurityContext,
			MaxStartDelay: unless(s.MaxStartDelay, DefaultMaxStartDelay), MaxStopDelay: unless(s.MaxStopDelay, DefaultMaxStopDelay),
			LogLevel: unless(s.LogLevel.Canonical(), LogLevelInfo),
			Secrets:  []string{c.RootSecretName(), c.AppSecretName(), c.MySQLTLSSecretName("*"), c.ReplicaTLSSecretName()},
		},
		Config: configInputs{
			Parameters: s.MySQL.effectiveParameters(), BinlogFormat: unless(s.MySQL.BinlogFormat, DefaultBinlogFormat),
			Files: s.MySQL.AdditionalConfigFiles, Plugins: s.MySQL.Plugins, Components: s.MySQL.Components,
			Group: groupInputsOf(c), Tuning: unless(s.MySQL.Tuning, TuningNone),
		},
	}
}

// unless returns the zero value in place of a default.
func unless[T comparable](value, byDefault T) T {
	if value == byDefault {
		var zero T
		return zero
	}
	return value
}

func encode(inputs any) []byte {
	// The inputs were decoded from JSON, so they can be encoded.
	raw, _ := json.Marshal(inputs)
	return raw
}

func shortHash(inputs any) string {
	sum := sha256.Sum256(encode(inputs))
	return hex.EncodeToString(sum[:5])
}
