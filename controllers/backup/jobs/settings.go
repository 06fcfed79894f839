package jobs

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Settings are what a delete Job takes from a Cluster. A Backup keeps them in status.jobSettings, because it can outlive
// its Cluster. They hold references to Secrets, never their content. The JSON names are stored: only add to them.
type Settings struct {
	// Store is the Cluster's, with its latest credentials.
	Store              api.Store                     `json:"store,omitzero"`
	Template           *api.JobTemplate              `json:"jobTemplate,omitempty"`
	ServiceAccount     *api.ServiceAccountTemplate   `json:"serviceAccountTemplate,omitempty"`
	InheritedMetadata  *api.EmbeddedMetadata         `json:"inheritedMetadata,omitempty"`
	ImagePullSecrets   []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	PodSecurityContext *corev1.PodSecurityContext    `json:"podSecurityContext,omitempty"`
	SecurityContext    *corev1.SecurityContext       `json:"securityContext,omitempty"`
	Env                []corev1.EnvVar               `json:"env,omitempty"`
	EnvFrom            []corev1.EnvFromSource        `json:"envFrom,omitempty"`
	Placement          Placement                     `json:"placement,omitzero"`
}

// EncodeSettings returns the Settings of c as text.
func EncodeSettings(c *api.Cluster) (string, error) {
	spec := &c.Spec
	s := Settings{
		Store: c.BackupStore(), ServiceAccount: spec.ServiceAccountTemplate, InheritedMetadata: spec.InheritedMetadata,
		ImagePullSecrets: spec.ImagePullSecrets, PodSecurityContext: spec.PodSecurityContext, SecurityContext: spec.SecurityContext,
		Env: spec.Env, EnvFrom: spec.EnvFrom, Placement: InheritedPlacement(c),
	}
	if spec.Backup != nil {
		s.Template = spec.Backup.JobTemplate
	}
	text, err := json.Marshal(s)
	if err != nil {
		return "", fmt.Errorf("encoding the Job settings of Cluster %s: %w", c.Name, err)
	}
	return string(text), nil
}

// DecodeSettings returns nil if text is empty or damaged. The Job then runs with the defaults.
func DecodeSettings(text string) *Settings {
	s := &Settings{}
	if json.Unmarshal([]byte(text), s) != nil {
		return nil
	}
	return s
}

func (s *Settings) applyTo(spec *api.ClusterSpec) {
	spec.ServiceAccountTemplate, spec.InheritedMetadata, spec.ImagePullSecrets = s.ServiceAccount, s.InheritedMetadata, s.ImagePullSecrets
	spec.PodSecurityContext, spec.SecurityContext, spec.Env, spec.EnvFrom = s.PodSecurityContext, s.SecurityContext, s.Env, s.EnvFrom
}
