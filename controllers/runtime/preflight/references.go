package preflight

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// The kinds that a Pod can refer to.
const (
	kindSecret    = "Secret"
	kindConfigMap = "ConfigMap"
	kindClaim     = "PVC"
)

// reference is an object, or a key of one, without which a container does not start.
type reference struct{ field, kind, name, key string }

// Resolved checks that the Secrets, ConfigMaps and PVCs which the spec gives to the Pod exist. It returns nil if so,
// or if the present Pod serves no clients. c is the Cluster that the next Pod is built from.
func (k Checker) Resolved(ctx context.Context, c *api.Cluster, present *corev1.Pod) (*Refusal, error) {
	if !objects.PodReady(present) {
		return nil, nil
	}
	s := &c.Spec
	all := slices.Concat(envReferences("spec", s.Env, s.EnvFrom), volumeReferences(s))
	for i := range s.Sidecars {
		all = append(all, envReferences(fmt.Sprintf("spec.sidecars[%d]", i), s.Sidecars[i].Env, s.Sidecars[i].EnvFrom)...)
	}
	return k.firstMissing(ctx, c.Namespace, all...)
}

// SecretsExist checks the Secrets with certificates and root's password that the present Pod does not mount yet. It
// returns nil if they exist, or if that Pod serves no clients.
func (k Checker) SecretsExist(ctx context.Context, c *api.Cluster, present *corev1.Pod) (*Refusal, error) {
	if !objects.PodReady(present) {
		return nil, nil
	}
	for _, r := range []reference{
		{"spec.rootPasswordSecret", kindSecret, c.RootSecretName(), api.SecretKeyPassword},
		{"spec.certificates", kindSecret, c.MySQLTLSSecretName(present.Name), corev1.TLSCertKey},
		{"spec.certificates", kindSecret, c.ReplicaTLSSecretName(), corev1.TLSCertKey},
	} {
		if mountsSecret(present, r.name) {
			continue
		}
		refusal, err := k.firstMissing(ctx, c.Namespace, r)
		if refusal != nil && r.key == corev1.TLSCertKey {
			refusal.Reason = api.ReasonCertificatePending
			refusal.Message = fmt.Sprintf("there is no certificate in the Secret %s yet: see the condition %s, or correct %s",
				r.name, api.ConditionCertificatesReady, r.field)
		}
		if refusal != nil || err != nil {
			return refusal, err
		}
	}
	return nil, nil
}

func mountsSecret(pod *corev1.Pod, name string) bool {
	projects := func(p corev1.VolumeProjection) bool { return p.Secret != nil && p.Secret.Name == name }
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Secret != nil && v.Secret.SecretName == name || v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, projects)
	})
}

func (k Checker) firstMissing(ctx context.Context, namespace string, all ...reference) (*Refusal, error) {
	for _, r := range all {
		found, err := k.exists(ctx, namespace, r)
		if apierrors.IsForbidden(err) || found {
			continue
		}
		if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading %s %s: %w", r.kind, r.name, err)
		}
		what, reason := "the "+r.kind+" "+r.name, api.ReasonServerDoesNotStart
		if err == nil && r.kind == kindClaim {
			return &Refusal{Reason: reason, Message: fmt.Sprintf("%s was deleted, and would be lost with the Pod: save its data, and correct %s", what, r.field)}, nil
		}
		if err == nil {
			what = "the key " + r.key + " of " + what
		}
		if r.kind == kindSecret {
			reason = api.ReasonSecretMissing
		}
		return &Refusal{Reason: reason, Message: fmt.Sprintf("%s does not exist, and the new Pod needs it: create it, or correct %s", what, r.field)}, nil
	}
	return nil, nil
}

func (k Checker) exists(ctx context.Context, namespace string, r reference) (bool, error) {
	key := client.ObjectKey{Namespace: namespace, Name: r.name}
	switch r.kind {
	case kindSecret:
		s := &corev1.Secret{}
		err := k.Live.Get(ctx, key, s)
		_, found := s.Data[r.key]
		return err == nil && (found || r.key == ""), err
	case kindConfigMap:
		m := &corev1.ConfigMap{}
		err := k.Live.Get(ctx, key, m)
		_, found := m.Data[r.key]
		_, binary := m.BinaryData[r.key]
		return err == nil && (found || binary || r.key == ""), err
	default:
		claim := &corev1.PersistentVolumeClaim{}
		err := k.Live.Get(ctx, key, claim)
		return err == nil && claim.DeletionTimestamp == nil, err
	}
}

func required(optional *bool) bool { return optional == nil || !*optional }

func envReferences(path string, env []corev1.EnvVar, envFrom []corev1.EnvFromSource) (all []reference) {
	for _, from := range envFrom {
		if r := from.SecretRef; r != nil && required(r.Optional) {
			all = append(all, reference{path + ".envFrom", kindSecret, r.Name, ""})
		}
		if r := from.ConfigMapRef; r != nil && required(r.Optional) {
			all = append(all, reference{path + ".envFrom", kindConfigMap, r.Name, ""})
		}
	}
	for _, v := range env {
		if v.ValueFrom == nil {
			continue
		}
		if r := v.ValueFrom.SecretKeyRef; r != nil && required(r.Optional) {
			all = append(all, reference{path + ".env", kindSecret, r.Name, r.Key})
		}
		if r := v.ValueFrom.ConfigMapKeyRef; r != nil && required(r.Optional) {
			all = append(all, reference{path + ".env", kindConfigMap, r.Name, r.Key})
		}
	}
	return all
}

// volumeReferences includes the volumes of sidecars, because no container starts until all mounts are set up.
func volumeReferences(s *api.ClusterSpec) (all []reference) {
	mounts := slices.Clone(s.VolumeMounts)
	for i := range s.Sidecars {
		mounts = append(mounts, s.Sidecars[i].VolumeMounts...)
	}
	add := func(kind, name string, items []corev1.KeyToPath) {
		all = append(all, reference{"spec.volumes", kind, name, ""})
		for _, item := range items {
			all = append(all, reference{"spec.volumes", kind, name, item.Key})
		}
	}
	for i := range s.Volumes {
		switch v := &s.Volumes[i]; {
		case !slices.ContainsFunc(mounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name }):
		case v.Secret != nil && required(v.Secret.Optional):
			add(kindSecret, v.Secret.SecretName, v.Secret.Items)
		case v.ConfigMap != nil && required(v.ConfigMap.Optional):
			add(kindConfigMap, v.ConfigMap.Name, v.ConfigMap.Items)
		case v.PersistentVolumeClaim != nil:
			add(kindClaim, v.PersistentVolumeClaim.ClaimName, nil)
		case v.Projected != nil:
			for _, p := range v.Projected.Sources {
				if p.Secret != nil && required(p.Secret.Optional) {
					add(kindSecret, p.Secret.Name, p.Secret.Items)
				}
				if p.ConfigMap != nil && required(p.ConfigMap.Optional) {
					add(kindConfigMap, p.ConfigMap.Name, p.ConfigMap.Items)
				}
			}
		}
	}
	return all
}
