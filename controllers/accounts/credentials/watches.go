package credentials

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// indexSecrets finds Clusters by the name of a Secret that they use, generated or the user's.
const indexSecrets = "credentials.secrets"

func secretNames(o client.Object) []string {
	c, ok := o.(*api.Cluster)
	if !ok {
		return nil
	}
	return []string{c.RootSecretName(), c.AppSecretName(), c.ReplicationSecretName(), c.ControlSecretName()}
}

// established is the part of the status that this reconciler reads. An established Cluster gets no new root password,
// and a recovered one needs no application Secret.
func established(s *api.ClusterStatus) any {
	return [2]bool{(&api.Cluster{Status: *s}).Established(), s.Recovery != nil}
}
