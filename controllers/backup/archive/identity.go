package archive

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// A webhook of the provider gives a Pod its role when the Pod is created, and never later.
const (
	// annotationRole on a ServiceAccount becomes envRole in its new Pods.
	annotationRole = "eks.amazonaws.com/role-arn"
	envRole        = "AWS_ROLE_ARN"
	// envPodIdentity marks a Pod with EKS Pod Identity, whose roles are assigned outside Kubernetes.
	envPodIdentity = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
)

// identity is how one instance's Pod gets an IAM role or an Azure identity.
type identity struct {
	// wanted is the role of the ServiceAccount, role the one that the Pod was created with. Either may be empty.
	wanted, role string
	podIdentity  bool
}

func (i identity) outdated() bool { return i.wanted != "" && i.wanted != i.role }

// usesRole reports whether the store that the instances need now is reached with an IAM role.
func (f *facts) usesRole() bool {
	if s := f.neededStore(); s.ObjectStore != nil && s.ObjectStore.Credentials.InheritFromIAMRole {
		return true
	}
	// A Backup's store is not known here, so a role in the template stands for its use.
	source := bootstrap.SourceOf(f.cluster)
	return source != nil && source.Backup != nil && objects.ServiceAccount(f.cluster, "").Annotations[annotationRole] != ""
}

func (r *Reconciler) observeIdentities(ctx context.Context, f *facts) error {
	read := identityOf
	if f.workloadIdentity() == api.ProviderAzure {
		read = azureIdentityOf
	} else if !f.usesRole() {
		return nil
	}
	c := f.cluster
	f.identities = map[string]identity{}
	for _, instance := range c.Status.InstanceNames {
		// The stored ServiceAccount also has what the user has added to it directly.
		pod, account := &corev1.Pod{}, &corev1.ServiceAccount{}
		err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: api.InstanceServiceAccountName(instance)}, account)
		if apierrors.IsNotFound(err) {
			account, err = objects.ServiceAccount(c, instance), nil
		}
		if err == nil {
			err = r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: instance}, pod)
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading the Pod and ServiceAccount of %s: %w", instance, err)
		}
		if err == nil && pod.DeletionTimestamp == nil {
			f.identities[instance] = read(account, pod)
		}
	}
	return nil
}

func identityOf(account *corev1.ServiceAccount, pod *corev1.Pod) identity {
	id := identity{wanted: account.Annotations[annotationRole]}
	for _, container := range pod.Spec.Containers {
		if container.Name != podlayout.ContainerMySQL {
			continue
		}
		for _, env := range container.Env {
			if env.Name == envRole {
				id.role = env.Value
			}
			id.podIdentity = id.podIdentity || env.Name == envPodIdentity
		}
	}
	if id.podIdentity { // It takes precedence over the annotation.
		id.wanted = ""
	}
	return id
}

// storeFailure is the condition for an instance's failure, with the remedy if its IAM role may be the cause.
func (f *facts) storeFailure(instance string, failure protocol.Failure) *metav1.Condition {
	id, known := f.identities[instance]
	// A Pod without a role asks its node's metadata service, which is often blocked.
	hasRole := id.role != "" || id.podIdentity
	suspect := failure.Cause == protocol.CauseStoreAccessDenied || failure.Cause == protocol.CauseStoreUnreachable && !hasRole
	account := fmt.Sprintf("system:serviceaccount:%s:%s", f.cluster.Namespace, api.InstanceServiceAccountName(instance))
	switch {
	case f.workloadIdentity() != "":
		return f.workloadIdentityFailure(instance, account, failure)
	case !known || !suspect:
	case id.outdated():
		restart := f.restartForRole(instance)
		return condition(metav1.ConditionFalse, restart.Reason, restart.Message+". The error is: "+failure.Message)
	case hasRole:
		failure.Message += ". The role must trust " + account
	default:
		failure.Message += fmt.Sprintf(". Pod %s has no role of its own and uses its node's. Give %s a role, then run: %s",
			instance, account, f.restartCommand(instance))
	}
	return condition(metav1.ConditionFalse, string(failure.Cause), failure.Message)
}

func (f *facts) restartForRole(instance string) *metav1.Condition {
	return condition(metav1.ConditionFalse, api.ReasonArchiverOutdated, fmt.Sprintf(
		"Pod %s was created without the role %s of its ServiceAccount; run: %s. If a new Pod lacks it too, check the Pod identity webhook",
		instance, f.identities[instance].wanted, f.restartCommand(instance)))
}

func (f *facts) restartCommand(instance string) string {
	if f.cluster.Established() {
		return "kubectl cnmsql restart " + f.cluster.Name
	}
	return "kubectl delete pod " + instance
}
