package declared

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
)

// commitObject writes the status of a Database or DatabaseUser if it differs.
func (p *pass) commitObject(ctx context.Context, st *step) error {
	before, patch := st.object.DeepCopyObject(), optimisticPatch(st.object)
	var newProblem bool
	switch o := st.object.(type) {
	case *api.Database:
		newProblem = setApplied(&o.Status.AppliedStatus, st, metav1.NewTime(p.snapshot.now))
		o.Status.PasswordStatus = st.appliedVersions()
	case *api.DatabaseUser:
		newProblem = setApplied(&o.Status.AppliedStatus, st, metav1.NewTime(p.snapshot.now))
		o.Status.PasswordSecretResourceVersion = st.appliedVersions()[st.account(0)]
	}
	if equality.Semantic.DeepEqual(before, st.object) {
		return nil
	}
	if err := p.client.Status().Patch(ctx, st.object, patch, client.FieldOwner(Manager)); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("writing the status of %s: %w", st, err))
	}
	if newProblem {
		p.event(st, corev1.EventTypeWarning, api.EventNotApplied, st.result.message)
	}
	return nil
}

// setApplied reports whether the status now shows a problem that it did not show before.
func setApplied(s *api.AppliedStatus, st *step, now metav1.Time) bool {
	r, generation := st.result, st.object.GetGeneration()
	condition := metav1.Condition{
		Type: api.ConditionApplied, Status: metav1.ConditionTrue, Reason: r.reason, Message: "the primary matches the spec",
		ObservedGeneration: generation, LastTransitionTime: now.Rfc3339Copy(),
	}
	if names := st.generatedSecrets(); len(names) > 0 {
		condition.Message += "; generated Secrets: " + strings.Join(names, ", ")
	}
	if names := st.keptPasswords(); len(names) > 0 {
		condition.Message += "; kept their password: " + strings.Join(names, ", ")
	}
	message := status.Note(r.message)
	if !r.applied() {
		if st.deleting() {
			message += ". To delete this object without dropping anything, set spec.reclaimPolicy to retain"
		}
		condition.Status, condition.Message = metav1.ConditionFalse, message
	}
	changed := s.Message != message
	meta.SetStatusCondition(&s.Conditions, condition)
	s.Applied, s.Message, s.ObservedGeneration = new(r.applied()), message, generation
	return changed && !r.applied() && !r.waiting()
}

// appliedVersions has the resourceVersion of the Secret that each declared account was last given, by name@host.
func (st *step) appliedVersions() map[string]string {
	out := map[string]string{}
	for n := range st.declaration.Accounts {
		name := st.account(n)
		version := st.stored.versions[name]
		if st.result != nil {
			if newer, ok := st.result.versions[name]; ok {
				version = newer
			}
		}
		if version != "" {
			out[name] = version
		}
	}
	return out
}

// commitNewAccounts writes status.accounts if it lacks an account that this pass may send.
func (p *pass) commitNewAccounts(ctx context.Context) error {
	c := p.snapshot.cluster
	if c == nil || len(p.snapshot.listed) == len(c.Status.Accounts) {
		return nil
	}
	changed := c.DeepCopy()
	changed.Status.Accounts = p.snapshot.accountsStatus()
	_, err := status.Patch(ctx, p.client, Manager, c, changed)
	p.snapshot.cluster = changed
	return err
}

// commitCluster writes status.managedRolesStatus and status.accounts if they differ.
func (p *pass) commitCluster(ctx context.Context, steps []step) error {
	c := p.snapshot.cluster
	before := cmp.Or(c.Status.ManagedRolesStatus, &api.ManagedRolesStatus{})
	changed := c.DeepCopy()
	changed.Status.ManagedRolesStatus = rolesStatus(before, c.Generation, steps)
	changed.Status.Accounts = p.snapshot.accountsStatus()
	if written, err := status.Patch(ctx, p.client, Manager, c, changed); !written {
		return client.IgnoreNotFound(err)
	}
	for i := range steps {
		st := &steps[i]
		if r := st.result; st.kind == kindRole && r != nil && !r.applied() && !r.waiting() &&
			!slices.Contains(before.CannotReconcile[st.name], status.Note(r.message)) {
			p.event(st, corev1.EventTypeWarning, api.EventNotApplied, r.message)
		}
	}
	return nil
}

// rolesStatus is nil without roles.
func rolesStatus(before *api.ManagedRolesStatus, generation int64, steps []step) *api.ManagedRolesStatus {
	out := &api.ManagedRolesStatus{
		ObservedGeneration: generation,
		ByStatus:           map[string][]string{}, CannotReconcile: map[string][]string{}, PasswordStatus: map[string]api.PasswordState{},
	}
	for i := range steps {
		st := &steps[i]
		if st.kind != kindRole {
			continue
		}
		state := api.RolesPending
		if st.result.applied() {
			state = api.RolesReconciled
		} else if st.result != nil {
			out.CannotReconcile[st.name] = []string{status.Note(st.result.message)}
		}
		out.ByStatus[state] = append(out.ByStatus[state], st.name)
		if version := st.appliedVersions()[st.account(0)]; version != "" {
			password := before.PasswordStatus[st.name]
			if st.result.applied() {
				password = api.PasswordState{SecretName: st.passwords[0].Name, SecretResourceVersion: version}
			}
			out.PasswordStatus[st.name] = password
		}
	}
	if len(out.ByStatus) == 0 {
		return nil
	}
	for _, names := range out.ByStatus {
		slices.Sort(names)
	}
	return out
}
