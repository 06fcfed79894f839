package validate

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file lists the Secrets and volume claims that a Cluster's spec passes to its Pods. It is pure.

// PodResource is the name of a core resource, as in a Role.
type PodResource string

// The resources that hold private data.
const (
	Secrets PodResource = "secrets"
	Claims  PodResource = "persistentvolumeclaims"
)

// PodReference is a field that names an object.
type PodReference struct {
	Path     *field.Path
	Resource PodResource
	Name     string
	// OnlyKey is set if the Pod gets exactly one key of a Secret.
	OnlyKey string
}

type list []PodReference

// PodReferences returns the references of the volumes, and of every container's environment.
func PodReferences(c *api.Cluster) []PodReference {
	var l list
	spec := field.NewPath("spec")
	l.environment(spec, c.Spec.Env, c.Spec.EnvFrom)
	for i := range c.Spec.Sidecars {
		l.environment(spec.Child("sidecars").Index(i), c.Spec.Sidecars[i].Env, c.Spec.Sidecars[i].EnvFrom)
	}
	for i := range c.Spec.Volumes {
		l.volume(spec.Child("volumes").Index(i), &c.Spec.Volumes[i])
	}
	return l
}

func (l *list) secret(path *field.Path, name string, items ...corev1.KeyToPath) {
	r := PodReference{Path: path, Resource: Secrets, Name: name}
	if len(items) == 1 {
		r.OnlyKey = items[0].Key
	}
	*l = append(*l, r)
}

func (l *list) environment(parent *field.Path, env []corev1.EnvVar, from []corev1.EnvFromSource) {
	for i, v := range env {
		if s := v.ValueFrom; s != nil && s.SecretKeyRef != nil {
			l.secret(parent.Child("env").Index(i), s.SecretKeyRef.Name, corev1.KeyToPath{Key: s.SecretKeyRef.Key})
		}
	}
	for i, s := range from {
		if s.SecretRef != nil {
			l.secret(parent.Child("envFrom").Index(i), s.SecretRef.Name)
		}
	}
}

func (l *list) volume(path *field.Path, v *corev1.Volume) {
	switch {
	case v.Secret != nil:
		l.secret(path, v.Secret.SecretName, v.Secret.Items...)
	case v.Projected != nil:
		for i, p := range v.Projected.Sources {
			if p.Secret != nil {
				l.secret(path.Child("projected", "sources").Index(i), p.Secret.Name, p.Secret.Items...)
			}
		}
	case v.CSI != nil && v.CSI.NodePublishSecretRef != nil:
		l.secret(path, v.CSI.NodePublishSecretRef.Name)
	case v.PersistentVolumeClaim != nil:
		*l = append(*l, PodReference{Path: path, Resource: Claims, Name: v.PersistentVolumeClaim.ClaimName})
	}
}
