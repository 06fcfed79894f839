package cmd

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestServerSideApplyUndoesOnlyWhatItsManagerHasLost(t *testing.T) {
	applied := func(spec string) *metav1.ObjectMeta {
		return &metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{{
			Manager: "flux", Operation: metav1.ManagedFieldsOperationApply, FieldsV1: metav1.NewFieldsV1(`{"f:spec":` + spec + `}`),
		}}}
	}
	const role = `{"f:roles":{"k:a":{"f:ensure":{}}}}`
	for name, tc := range map[string]struct {
		before, after string
		undone        bool
	}{
		"a whole field":   {`{"f:roles":{}}`, `{}`, true},
		"a changed item":  {role, `{"f:roles":{"k:a":{}}}`, true},
		"an added item":   {role, role, false},
		"another's field": {`{"f:size":{}}`, `{"f:size":{}}`, false},
	} {
		got := managedChange{path: []string{"spec", "roles"}}.Warning(applied(tc.before), applied(tc.after))
		if (got != "") != tc.undone {
			t.Errorf("%s: got %q, want a warning: %t", name, got, tc.undone)
		}
	}
}
