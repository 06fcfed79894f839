package archive

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// Azure's webhook sets these in a Pod that it gives an identity.
const (
	envAzureClientID  = "AZURE_CLIENT_ID"
	envAzureTokenFile = "AZURE_FEDERATED_TOKEN_FILE"
)

// neededStore is the store that the instances need now. It is not set while they load a Backup that is given by name.
func (f *facts) neededStore() api.Store {
	source := bootstrap.SourceOf(f.cluster)
	if source == nil {
		return f.cluster.BackupStore()
	}
	store, _ := source.External()
	return store
}

// workloadIdentity is the provider whose workload identity the instances need now; empty if there is none.
func (f *facts) workloadIdentity() api.StoreProvider {
	if o := f.neededStore().ObjectStore; o != nil && o.Credentials.WorkloadIdentity {
		return o.Provider
	}
	if objects.BootstrapsWithAzureIdentity(f.cluster) {
		return api.ProviderAzure
	}
	return ""
}

func azureIdentityOf(account *corev1.ServiceAccount, pod *corev1.Pod) identity {
	id := identity{wanted: account.Annotations[objects.AnnotationAzureClientID]}
	for _, container := range pod.Spec.Containers {
		if container.Name != podlayout.ContainerMySQL || !slices.ContainsFunc(container.Env, func(e corev1.EnvVar) bool { return e.Name == envAzureTokenFile }) {
			continue
		}
		for _, env := range container.Env {
			if env.Name == envAzureClientID {
				id.role = env.Value
			}
		}
	}
	return id
}

// workloadIdentityFailure is storeFailure for Google and Azure. GKE looks an identity up for each token, so only Azure's
// needs a restart.
func (f *facts) workloadIdentityFailure(instance, account string, failure protocol.Failure) *metav1.Condition {
	switch id, known := f.identities[instance]; {
	case failure.Cause != protocol.CauseStoreAccessDenied:
	case id.outdated():
		restart := f.restartForRole(instance)
		return condition(metav1.ConditionFalse, restart.Reason, restart.Message+". The error is: "+failure.Message)
	case known && id.role == "":
		failure.Message += ". Add the annotation to spec.serviceAccountTemplate, then run: " + f.restartCommand(instance)
	default:
		failure.Message += ". The Pod runs as " + account
	}
	return condition(metav1.ConditionFalse, string(failure.Cause), failure.Message)
}
