package apply_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"cnmsql.co/operator/controllers/runtime/apply"
)

func TestRemedyDistinguishesInvalidFromTransientErrors(t *testing.T) {
	immutable := apierrors.NewInvalid(schema.GroupKind{Kind: "Service"}, "c1-rw", field.ErrorList{
		field.Invalid(field.NewPath("spec", "loadBalancerClass"), "b", "may not change once set"),
	})
	for _, tc := range []struct {
		err  error
		says string
	}{
		{fmt.Errorf("applying Service shop/c1-rw: %w", immutable), "revert the named field"},
		{errors.Join(errors.New("quota exceeded"), fmt.Errorf("applying Service shop/c1-rw: %w", immutable)), "revert the named field"},
		{errors.New("quota exceeded"), "the operator retries"},
	} {
		got := apply.FailedMessage(tc.err)
		if !strings.Contains(got, tc.says) || strings.Contains(got, "\n") {
			t.Errorf("%q, want %q", got, tc.says)
		}
	}
}
