package sweeps

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// wrongSpec is a change of a Cluster's spec that is admitted but cannot work.
type wrongSpec struct {
	name string
	// wrong and right are merge patches of the spec in YAML. On a Cluster that exists, IMAGE is the server's image,
	// and SERIES its tag.
	wrong, right string
	// fields are separated by spaces, and lack "Cluster.".
	fields string
	// says are the words that the status must have, by default "spec." and each field. in is the condition that must be
	// False with them, by default Ready at creation and UpToDate later.
	says []string
	in   string
	// staysTrue is set if only the message of that condition changes.
	staysTrue bool
	// canary is set if only a running instance can show the fault. One replica may then be restarted.
	canary bool
}

// inRolesStatus stands for status.managedRolesStatus, because roles have no condition.
const inRolesStatus = "managedRolesStatus"

func (w wrongSpec) asMistake(when string) mistake {
	m := mistake{name: w.name + when}
	for field := range strings.FieldsSeq(w.fields) {
		m.fields = append(m.fields, specField("Cluster."+field))
	}
	return m
}

// inManifest makes the mistakes at creation. List them in the order in which a new Cluster meets them.
func inManifest(specs ...wrongSpec) (all []mistake) {
	for _, w := range specs {
		w.in = cmp.Or(w.in, api.ConditionReady)
		m := w.asMistake(" at creation")
		m.atCreation, m.commit = w.mergeInto, w.isReported
		m.correct = func(t *testing.T, r *sweepRun) { r.mergeSpecYAML(t, w.right) }
		all = append(all, m)
	}
	return all
}

// whileServing makes the mistakes on a Ready Cluster.
func whileServing(specs ...wrongSpec) (all []mistake) {
	for _, w := range specs {
		w.in = cmp.Or(w.in, api.ConditionUpToDate)
		var before map[string]string
		m := w.asMistake("")
		m.commit = func(t *testing.T, r *sweepRun) {
			before = r.podLives(t)
			r.mergeSpecYAML(t, w.wrong)
			w.isReported(t, r)
			if !w.canary {
				r.rolloutRests(t)
			}
			if err := r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin); err != nil {
				t.Error(err)
			}
		}
		m.correct = func(t *testing.T, r *sweepRun) {
			r.mergeSpecYAML(t, w.right)
			must(t, r.await(t, w.in+" to recover", sweepWithin, func(c *api.Cluster) bool { return w.complaint(c) == "" }))
			r.rolloutRests(t)
			r.settles(t)
			after := r.podLives(t)
			maps.DeleteFunc(before, func(name, life string) bool { return after[name] == life })
			if len(before) > 1 || len(before) == 1 && !w.canary {
				t.Errorf("the mistake took down %v", slices.Sorted(maps.Keys(before)))
			}
		}
		all = append(all, m)
	}
	return all
}

func (w wrongSpec) mergeInto(s *api.ClusterSpec) {
	patch, err := yaml.YAMLToJSON([]byte("{" + w.wrong + "}"))
	utilruntime.Must(err)
	spec, err := json.Marshal(s)
	utilruntime.Must(err)
	spec, err = strategicpatch.StrategicMergePatch(spec, patch, s)
	utilruntime.Must(err)
	*s = api.ClusterSpec{}
	utilruntime.Must(yaml.UnmarshalStrict(spec, s))
}

// complaint is empty if the status reports nothing where the case expects it.
func (w wrongSpec) complaint(c *api.Cluster) string {
	if s := c.Status.ManagedRolesStatus; w.in == inRolesStatus && s != nil && len(s.CannotReconcile) > 0 {
		return fmt.Sprint(s.CannotReconcile)
	}
	if found := meta.FindStatusCondition(c.Status.Conditions, w.in); found != nil && w.staysTrue && strings.Contains(found.Message, w.says[0]) {
		return found.Message
	}
	return conditionMessage(c, w.in)
}

func (w wrongSpec) isReported(t *testing.T, r *sweepRun) {
	t.Helper()
	words, said := w.says, ""
	if words == nil {
		for field := range strings.FieldsSeq(w.fields) {
			words = append(words, "spec."+field)
		}
	}
	err := r.await(t, fmt.Sprintf("%s to mention %q", w.in, words), reportedWithin, func(c *api.Cluster) bool {
		said = w.complaint(c)
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(said, word) })
	})
	if t.Log(said); err != nil {
		t.Error(err)
	}
}

func (r *sweepRun) mergeSpecYAML(t *testing.T, spec string) {
	t.Helper()
	series := r.flavor.Image[strings.LastIndex(r.flavor.Image, ":")+1:]
	patch, err := yaml.YAMLToJSON([]byte("spec: {" + strings.NewReplacer("IMAGE", r.flavor.Image, "SERIES", series).Replace(spec) + "}"))
	must(t, err)
	must(t, r.e.Client.Patch(t.Context(), status(t, r.e, r.cluster), client.RawPatch(types.MergePatchType, patch), client.FieldValidation("Strict")))
}

// rolloutRests waits until the operator has done all that it will do with the present spec.
func (r *sweepRun) rolloutRests(t *testing.T) {
	t.Helper()
	err := r.await(t, "the rollout to finish or stop", sweepWithin, func(c *api.Cluster) bool {
		s := c.Status.Rollout
		return s != nil && s.ObservedGeneration == c.Generation && s.State != api.RolloutChecking && s.State != api.RolloutProgressing
	})
	if err != nil {
		t.Error(err)
	}
}

// podLives has a value for each Pod that changes when the Pod is recreated or stops being Ready, however briefly.
func (r *sweepRun) podLives(t *testing.T) map[string]string {
	t.Helper()
	pods, err := r.e.Pods(t.Context(), r.cluster)
	must(t, err)
	lives := map[string]string{}
	for _, p := range pods {
		for _, c := range p.Status.Conditions {
			if c.Type == "Ready" && framework.PodReady(&p) {
				lives[p.Name] = fmt.Sprint(p.UID, c.LastTransitionTime)
			}
		}
	}
	return lives
}
