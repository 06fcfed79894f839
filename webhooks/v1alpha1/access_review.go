package v1alpha1

import (
	"context"
	"fmt"
	"slices"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	// timeout is below the webhooks' timeoutSeconds.
	timeout = 3 * time.Second
	// maxFindings bounds the response, and the reviews that an author without rights can cause.
	maxFindings = 5
)

// accessReviewer checks the references of objects.
type accessReviewer struct {
	// Objects reads Clusters and Backups.
	Objects client.Reader
	// Allowed submits a review. The local kind needs only a RoleBinding, which is all that a namespaced operator has.
	Allowed func(context.Context, *authorizationv1.LocalSubjectAccessReview) (bool, error)
}

// accessVerdict has the references that an author may not use.
type accessVerdict struct {
	Refused  field.ErrorList
	Warnings []string
}

// Review checks the references that after adds or redirects. before is nil for a new object. After an error, the
// object must not be admitted.
func (r accessReviewer) Review(ctx context.Context, user authenticationv1.UserInfo, before, after client.Object) (v accessVerdict, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	added := usesOf(after)
	if clusterOf(before) == clusterOf(after) {
		added = added.without(usesOf(before))
	}
	if len(added) == 0 {
		return v, nil
	}
	a := author{r, user, after.GetNamespace(), map[right]bool{}}
	for _, u := range added.without(r.shared(ctx, after)) {
		if len(v.Refused) == maxFindings || u.warnOnly && len(v.Warnings) == maxFindings {
			continue
		}
		switch allowed, err := a.may(ctx, u.right); {
		case allowed, err != nil && u.warnOnly:
		case err != nil:
			return v, fmt.Errorf("%s: checking whether you may %s: %w", u.path, u.right, err)
		case u.warnOnly:
			v.Warnings = append(v.Warnings, fmt.Sprintf(
				"%s: you may not %s, but the Cluster's Pods get this access. Confirm it with the namespace's administrator", u.path, u.right))
		default:
			v.Refused = append(v.Refused, field.Forbidden(u.path, fmt.Sprintf(
				"setting this, or changing its destination, requires permission to %s: have it granted to %s", u.right, user.Username)))
		}
	}
	return v, nil
}

func usesOf(o client.Object) uses {
	template := specPath.Child("jobTemplate")
	switch o := o.(type) {
	case *api.Cluster:
		return clusterUses(o)
	case *api.Backup:
		return slices.Concat(objectStore(specPath.Child("objectStore"), o.Spec.ObjectStore), jobTemplate(template, o.Spec.JobTemplate))
	case *api.ScheduledBackup:
		return jobTemplate(template, o.Spec.JobTemplate)
	case *api.Restore:
		return slices.Concat(namedBackup(specPath.Child("backup"), o.Spec.Backup), jobTemplate(template, o.Spec.JobTemplate))
	case *api.Database:
		return database(o)
	case *api.DatabaseUser:
		return password(specPath, o.Spec.PasswordSecret, o.UserName(), o.Spec.Host)
	}
	return nil
}

// clusterOf is empty for the kinds that run no Job.
func clusterOf(o client.Object) string {
	switch o := o.(type) {
	case *api.Backup:
		return o.Spec.Cluster.Name
	case *api.ScheduledBackup:
		return o.Spec.Cluster.Name
	case *api.Restore:
		return o.Spec.Cluster.Name
	}
	return ""
}

// shared is what the object's Cluster already uses. If that cannot be read, the author's own rights decide.
func (r accessReviewer) shared(ctx context.Context, o client.Object) uses {
	found := func(name string, into client.Object) bool {
		return name != "" && r.Objects.Get(ctx, client.ObjectKey{Namespace: o.GetNamespace(), Name: name}, into) == nil
	}
	c := &api.Cluster{}
	if !found(clusterOf(o), c) {
		return nil
	}
	all := jobMetadata(c)
	switch o := o.(type) {
	case *api.Backup:
		all = append(all, sharedStores(c, o.Spec.ObjectStore)...)
	case *api.Restore:
		// backupID selects the same backup without any right.
		if b := (&api.Backup{}); o.Spec.Backup != nil && found(o.Spec.Backup.Name, b) && b.Spec.Cluster.Name == c.Name && b.Spec.ObjectStore == nil {
			all = append(all, namedBackup(specPath, o.Spec.Backup)...)
		}
	}
	return all
}

// author remembers the answers during one request.
type author struct {
	accessReviewer
	user      authenticationv1.UserInfo
	namespace string
	answers   map[right]bool
}

// may asks about the whole resource first, so that most authors cost one review however many Secrets they name.
func (a author) may(ctx context.Context, r right) (bool, error) {
	if allowed, known := a.answers[r]; known {
		return allowed, nil
	}
	if r.name != "" {
		if allowed, err := a.may(ctx, right{r.verb, r.group, r.resource, ""}); allowed || err != nil {
			return allowed, err
		}
	}
	extra := map[string]authorizationv1.ExtraValue{}
	for key, values := range a.user.Extra {
		extra[key] = authorizationv1.ExtraValue(values)
	}
	allowed, err := a.Allowed(ctx, &authorizationv1.LocalSubjectAccessReview{
		ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace},
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User: a.user.Username, UID: a.user.UID, Groups: a.user.Groups, Extra: extra,
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: a.namespace, Verb: r.verb, Group: r.group, Resource: r.resource, Name: r.name,
			},
		},
	})
	if err != nil {
		return false, err
	}
	a.answers[r] = allowed
	return allowed, nil
}
