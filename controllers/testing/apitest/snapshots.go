package apitest

import (
	"strings"
	"testing"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// InstallSnapshots serves VolumeSnapshots and their classes, without a schema. A status is written with its object.
func (s *Server) InstallSnapshots(t testing.TB) {
	t.Helper()
	crd := func(kind, plural string, scope apiextensionsv1.ResourceScope) *apiextensionsv1.CustomResourceDefinition {
		return &apiextensionsv1.CustomResourceDefinition{
			ObjectMeta: metav1.ObjectMeta{
				Name: plural + "." + snapshotv1.GroupName, Annotations: map[string]string{apiextensionsv1.KubeAPIApprovedAnnotation: "unapproved, for tests"},
			},
			Spec: apiextensionsv1.CustomResourceDefinitionSpec{
				Group: snapshotv1.GroupName, Scope: scope,
				Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: plural, Singular: strings.ToLower(kind), Kind: kind},
				Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: "v1", Served: true, Storage: true, Schema: &apiextensionsv1.CustomResourceValidation{
					OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: new(true)},
				}}},
			},
		}
	}
	_, err := envtest.InstallCRDs(s.Config, envtest.CRDInstallOptions{MaxTime: startTimeout, CRDs: []*apiextensionsv1.CustomResourceDefinition{
		crd("VolumeSnapshot", "volumesnapshots", apiextensionsv1.NamespaceScoped),
		crd("VolumeSnapshotClass", "volumesnapshotclasses", apiextensionsv1.ClusterScoped),
	}})
	must(t, err)
}
