package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// look tells whether every instance is ready again, and how each stands; one that was refused is an error.
func (r *reinit) look(ctx context.Context) (done bool, how string, err error) {
	c, err := r.read(ctx)
	if err != nil {
		return false, "", err
	}
	done = true
	var all []string
	for _, name := range r.instances {
		pod, err := r.pod(ctx, name)
		if err != nil {
			return false, "", err
		}
		again, how, err := r.progress(c, name, pod)
		if err != nil {
			return false, "", err
		}
		done, all = done && again, append(all, how)
	}
	return done, strings.Join(all, "; "), nil
}

// progress tells whether one instance is done, and how it stands.
func (r *reinit) progress(c *api.Cluster, name string, pod *corev1.Pod) (done bool, how string, err error) {
	told := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReinitFollowed)
	before, had := r.pods[name]
	switch st := &c.Status; {
	case st.Discarding(name) != nil:
		return false, "the Pod and the volume claims of " + name + " are being deleted", nil
	case slices.Contains(api.ParseReinit(c.Annotations[api.AnnotationReinit]), name):
		if told != nil && told.Reason == api.ReasonReinitWaits {
			return false, told.Message, nil
		}
		return false, "waiting for the operator to start re-cloning " + name, nil
	case told != nil && told.Reason == api.ReasonReinitRefused && strings.Contains(told.Message, name+" is not"):
		return false, "", fmt.Errorf("the operator refused it: %s", told.Message)
	case !slices.Contains(st.InstanceNames, name):
		return false, "", fmt.Errorf("%s is no instance of %s any more", name, c.Name)
	case had && pod != nil && pod.UID == before:
		return false, "", fmt.Errorf("%s was not re-initialised: somebody took the order back (annotation %s), or the operator refused it and an event says why", name, api.AnnotationReinit)
	case !objects.PodReady(pod):
		return false, name + " is being made anew" + making(c, name), nil
	}
	return true, name + " is ready again, with a copy of the data of " + c.Status.CurrentPrimary, nil
}

// making is how far that is, for the end of a sentence.
func making(c *api.Cluster, name string) string {
	for _, p := range c.Status.Provisioning {
		if p.Instance != name {
			continue
		}
		text := ": " + p.Step
		if p.Percent > 0 {
			text += fmt.Sprintf(" (%d %%)", p.Percent)
		}
		if p.LastError != "" {
			text += "; the last attempt failed: " + p.LastError
		}
		return text
	}
	return ""
}
