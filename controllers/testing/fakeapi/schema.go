package fakeapi

import (
	"encoding/json"
	"fmt"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/kube-openapi/pkg/validation/spec"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/manifests"
)

// clusterConverter gives the fake client the Cluster's schema, so that server-side apply merges conditions by type and
// tracks an owner for each. Without a schema it would replace the whole list. The CRD is read once for all servers.
var clusterConverter = sync.OnceValues(func() (managedfields.TypeConverter, error) {
	crd, err := manifests.Read[apiextensionsv1.CustomResourceDefinition]("crd/bases/mysql.cnmsql.co_clusters.yaml")
	if err != nil {
		return nil, err
	}
	raw, err := json.Marshal(crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
	if err != nil {
		return nil, fmt.Errorf("encoding the Cluster's schema: %w", err)
	}
	schema := &spec.Schema{}
	if err := json.Unmarshal(raw, schema); err != nil {
		return nil, fmt.Errorf("decoding the Cluster's schema: %w", err)
	}
	gv := api.GroupVersion
	schema.AddExtension("x-kubernetes-group-version-kind", []any{
		map[string]any{"group": gv.Group, "version": gv.Version, "kind": "Cluster"},
	})
	return managedfields.NewTypeConverter(map[string]*spec.Schema{"co.cnmsql.mysql.v1alpha1.Cluster": schema}, true)
})
