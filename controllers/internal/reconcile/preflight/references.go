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

// reference is an object, or a key of one, without which the server's container does not start.
type reference struct{ field, kind, name, key string }

// Resolved checks that the Secrets, ConfigMaps and PVCs which the spec gives to the server exist. It returns nil if so,
// or if the present Pod serves no clients. c is the Cluster that the next Pod is built from.
func (k Checker) Resolved(ctx context.Context, c *api.Cluster, present *corev1.Pod) (*Refusal, error) {
	if !objects.PodReady(present) {
		return nil, nil
	}
	for _, r := range slices.Concat(envReferences(&c.Spec), volumeReferences(&c.Spec)) {
		found, err := k.exists(ctx, c.Namespace, r)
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
		return &Refusal{Reason: reason, Message: fmt.Sprintf("%s does not exist, so the new Pod would not start: create it, or correct %s", what, r.field)}, nil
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

func envReferences(s *api.ClusterSpec) (all []reference) {
	for _, from := range s.EnvFrom {
		if r := from.SecretRef; r != nil && required(r.Optional) {
			all = append(all, reference{"spec.envFrom", kindSecret, r.Name, ""})
		}
		if r := from.ConfigMapRef; r != nil && required(r.Optional) {
			all = append(all, reference{"spec.envFrom", kindConfigMap, r.Name, ""})
		}
	}
	for _, v := range s.Env {
		if v.ValueFrom == nil {
			continue
		}
		if r := v.ValueFrom.SecretKeyRef; r != nil && required(r.Optional) {
			all = append(all, reference{"spec.env", kindSecret, r.Name, r.Key})
		}
		if r := v.ValueFrom.ConfigMapKeyRef; r != nil && required(r.Optional) {
			all = append(all, reference{"spec.env", kindConfigMap, r.Name, r.Key})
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
		}
	}
	return all
}
