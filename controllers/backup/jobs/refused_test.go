package jobs

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// refusing answers every dry run with an error.
type refusing struct {
	client.Client
	err error
}

func (r refusing) Create(_ context.Context, _ client.Object, options ...client.CreateOption) error {
	if !slices.Contains((&client.CreateOptions{}).ApplyOptions(options).DryRun, metav1.DryRunAll) {
		panic("a Pod was created")
	}
	return r.err
}

func TestTheRefusalOfAJobsPodIsQuoted(t *testing.T) {
	refusal := apierrors.NewForbidden(corev1.Resource("pods"), "backup", errors.New("failed quota"))
	why := (&Runner{Client: refusing{err: refusal}}).whyNoPod(t.Context(), &batchv1.Job{})
	if !strings.Contains(why, refusal.Error()) {
		t.Errorf("the Job waits with %q", why)
	}
}
