package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// incarnation identifies an instance's data PVC and Pod. A re-clone replaces both. A UID is empty if the object does
// not exist, or for the PVC if the user may not list PVCs.
type incarnation struct {
	pvc, pod types.UID
	ready    bool
}

// same reports whether the instance still has the data that it had before. The PVC decides if it is known, because a
// Pod is also recreated for other reasons.
func (i incarnation) same(before incarnation) bool {
	if before.pvc != "" {
		return i.pvc == before.pvc
	}
	return before.pod != "" && i.pod == before.pod
}

func (r *reinit) incarnation(ctx context.Context, c *api.Cluster, name string) (i incarnation, err error) {
	pod, err := r.pod(ctx, name)
	if err != nil {
		return i, err
	}
	if pod != nil {
		i.pod, i.ready = pod.UID, objects.PodReady(pod)
	}
	pvcs := &corev1.PersistentVolumeClaimList{}
	err = r.c.List(ctx, pvcs, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector()))
	if err != nil && !apierrors.IsForbidden(err) {
		return i, fmt.Errorf("listing PVCs: %w", err)
	}
	if n := slices.IndexFunc(pvcs.Items, func(pvc corev1.PersistentVolumeClaim) bool { return pvc.Name == name }); n >= 0 {
		i.pvc = pvcs.Items[n].UID
	}
	return i, nil
}

// look reports whether every instance is ready again, and the progress of each. A refusal is an error.
func (r *reinit) look(ctx context.Context) (done bool, how string, err error) {
	c, err := r.read(ctx)
	if err != nil {
		return false, "", err
	}
	done = true
	var all []string
	for _, name := range r.instances {
		now, err := r.incarnation(ctx, c, name)
		if err != nil {
			return false, "", err
		}
		again, how, err := r.progress(c, name, now)
		if err != nil {
			return false, "", err
		}
		done, all = done && again, append(all, how)
	}
	return done, strings.Join(all, "; "), nil
}

// progress reports whether one instance is done, and its progress.
func (r *reinit) progress(c *api.Cluster, name string, now incarnation) (done bool, how string, err error) {
	answer := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReinitFollowed)
	refused := answer != nil && answer.Reason == api.ReasonReinitRefused && !equality.Semantic.DeepEqual(answer, r.earlier)
	before := r.before[name]
	switch st := &c.Status; {
	case st.Discarding(name) != nil:
		return false, "deleting the Pod and PVCs of " + name, nil
	case slices.Contains(api.ParseReinit(c.Annotations[api.AnnotationReinit]), name):
		if answer != nil && answer.Reason == api.ReasonReinitWaits {
			return false, answer.Message, nil
		}
		return false, "waiting for the operator to start re-cloning " + name, nil
	case refused && (now.same(before) || before == incarnation{}):
		return false, "", fmt.Errorf("the operator refused the request: %s", answer.Message)
	case !slices.Contains(st.InstanceNames, name):
		return false, "", fmt.Errorf("%s is no longer an instance of %s", name, c.Name)
	case now.same(before):
		return false, "", fmt.Errorf("%s was not re-cloned: the request was removed (annotation %s) or refused; see kubectl describe mysql %s",
			name, api.AnnotationReinit, c.Name)
	case !now.ready:
		return false, name + " is being re-cloned" + provisioningProgress(c, name), nil
	}
	return true, name + " is ready again, cloned from " + c.Status.CurrentPrimary, nil
}

// provisioningProgress is the instance's current step, to append to a sentence.
func provisioningProgress(c *api.Cluster, name string) string {
	for _, p := range c.Status.Provisioning {
		if p.Instance != name {
			continue
		}
		text := ": " + p.Step
		if p.Percent > 0 {
			text += fmt.Sprintf(" (%d%%)", p.Percent)
		}
		if p.LastError != "" {
			text += "; the last attempt failed: " + p.LastError
		}
		return text
	}
	return ""
}
