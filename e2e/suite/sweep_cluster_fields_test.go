package suite

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepClusterFieldsOfOneInstance(t *testing.T) {
	extended(featureCluster).parallel(t)
	fieldsOfOneInstance().run(t)
}

func clusterFieldSweeps() []sweep {
	return []sweep{fieldsOfOneInstance()}
}

// A single instance has no replica to try a change on, so most cases run here.
func fieldsOfOneInstance() sweep {
	return sweep{
		name: "fields-one", flavor: api.FlavorMariaDB, instances: 1,
		prepare: surroundingsOfFields,
		mistakes: slices.Concat(
			inManifest(absentCatalog, absentPasswords, absentDataClass, absentBinlogClass, absentPriorityClass, absentNode, absentVolume,
				absentEnvFrom, unknownParameter, unknownCollation, badInitSQL, absentSidecarImage),
			whileServing(absentRootSecret, absentIssuer, absentCertificates, absentSidecarImage, absentCatalog, absentImage, absentPriorityClass,
				absentScheduler, absentNode, hugeRequest, absentVolume, absentEnvFrom, unknownParameter),
			whileServing(wrongPodSpecs...),
		),
	}
}

func surroundingsOfFields(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
	t.Helper()
	s.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("1Gi")}
	r.types(t, `kubectl create configmap settings --from-literal=present=yes`)
}

var (
	absentCatalog = wrongSpec{
		name: "no such catalog", fields: "imageCatalogRef.name", in: api.ConditionSpecValid, says: []string{"spec.imageCatalogRef", "absent"},
		wrong: `imageName: null, imageCatalogRef: {kind: ImageCatalog, name: absent, series: "11.8"}`, right: `imageName: "IMAGE", imageCatalogRef: null`,
	}
	absentImage = wrongSpec{
		name: "no such image or pull Secret", fields: "imageName imagePullSecrets",
		wrong: `imageName: "registry.invalid/mariadb:11.8", imagePullSecrets: [{name: absent}]`, right: `imageName: "IMAGE", imagePullSecrets: null`,
	}
	absentPasswords = wrongSpec{
		name: "no password Secrets", fields: "rootPasswordSecret bootstrap.initdb.secret",
		wrong: `rootPasswordSecret: {name: absent}, bootstrap: {initdb: {secret: {name: absent-too}}}`,
		right: `rootPasswordSecret: null, bootstrap: {initdb: {secret: null}}`,
	}
	absentRootSecret = wrongSpec{
		name: "no Secret for root", fields: "rootPasswordSecret", in: api.ConditionCredentialsReady,
		wrong: `rootPasswordSecret: {name: absent}`, right: `rootPasswordSecret: null`,
	}
	absentIssuer = wrongSpec{
		name: "no such issuer", fields: "certificates.issuerRef.name certificates.issuerRef.kind certificates.issuerRef.group",
		in: api.ConditionCertificatesReady, says: []string{"spec.certificates.issuerRef"},
		wrong: `certificates: {issuerRef: {name: absent, kind: Absent, group: issuers.invalid}}`, right: `certificates: null`,
	}
	absentCertificates = wrongSpec{
		name: "no certificate Secrets", fields: "certificates.serverTLSSecret certificates.replicationTLSSecret", in: api.ConditionCertificatesReady,
		wrong: `certificates: {serverCASecret: {name: a}, clientCASecret: {name: b}, serverTLSSecret: {name: c}, replicationTLSSecret: {name: d}}`,
		right: `certificates: null`,
	}
	absentDataClass = wrongSpec{
		name: "no such class for data", fields: "storage.storageClass",
		wrong: `storage: {storageClass: absent}`, right: `storage: {storageClass: null}`,
	}
	absentBinlogClass = wrongSpec{
		name: "no such class for binary logs", fields: "binlogStorage.storageClass",
		wrong: `binlogStorage: {storageClass: absent}`, right: `binlogStorage: {storageClass: null}`,
	}
	absentPriorityClass = wrongSpec{
		name: "no such priority class", fields: "priorityClassName", wrong: `priorityClassName: absent`, right: `priorityClassName: null`,
	}
	absentScheduler = wrongSpec{name: "no such scheduler", fields: "schedulerName", wrong: `schedulerName: absent`, right: `schedulerName: null`}
	absentNode      = wrongSpec{
		name: "no node has the label", fields: "affinity.nodeSelector", says: []string{"spec.affinity"},
		wrong: `affinity: {nodeSelector: {disk: absent}}`, right: `affinity: {nodeSelector: null}`,
	}
	hugeRequest  = wrongSpec{name: "more CPUs than a node has", fields: "resources", wrong: `resources: {requests: {cpu: "900"}}`, right: `resources: null`}
	absentVolume = wrongSpec{
		name: "no ConfigMap for a volume", fields: "volumes", says: []string{"spec.volumes", "exist"},
		wrong: `volumes: [{name: extra, projected: {sources: [{configMap: {name: absent}}]}}], volumeMounts: [{name: extra, mountPath: /mnt}]`,
		right: `volumes: null, volumeMounts: null`,
	}
	absentEnvFrom    = wrongSpec{name: "no Secret for envFrom", fields: "envFrom", wrong: `envFrom: [{secretRef: {name: absent}}]`, right: `envFrom: null`}
	unknownParameter = wrongSpec{
		name: "a mistyped parameter", fields: "mysql.parameters",
		wrong: `mysql: {parameters: {max_conections: "50"}}`, right: `mysql: {parameters: {max_conections: null}}`,
	}
	unknownCollation = wrongSpec{
		name: "no such collation", fields: "bootstrap.initdb.collation", says: []string{"spec.bootstrap.initdb", "collation", "utf8mb4_absent_ci"},
		wrong: `bootstrap: {initdb: {collation: utf8mb4_absent_ci}}`, right: `bootstrap: {initdb: {collation: null}}`,
	}
	badInitSQL = wrongSpec{
		name: "init SQL that fails halfway", fields: "bootstrap.initdb.postInitSQL",
		wrong: `bootstrap: {initdb: {postInitSQL: [CREATE DATABASE shop, SELEKT 1]}}`, right: `bootstrap: {initdb: {postInitSQL: [CREATE DATABASE shop]}}`,
	}
	absentSidecarImage = wrongSpec{
		name: "no image for a sidecar", fields: "sidecars",
		wrong: `sidecars: [{name: logs, image: "registry.invalid/logs:1", command: [sleep, 1d]}]`, right: `sidecars: null`,
	}
)

// wrongPodSpecs would need a new Pod or my.cnf.
var wrongPodSpecs = []wrongSpec{{
	name: "no such node", fields: "affinity.nodeAffinity", says: []string{"spec.affinity"}, right: `affinity: {nodeAffinity: null}`,
	wrong: `affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
		{nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [absent]}]}]}}}`,
}, {
	name: "affinity to no Pod", fields: "affinity.additionalPodAffinity", says: []string{"spec.affinity"}, right: `affinity: {additionalPodAffinity: null}`,
	wrong: `affinity: {additionalPodAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
		[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: absent}}}]}}`,
}, {
	name: "anti-affinity to every node", fields: "affinity.additionalPodAntiAffinity", says: []string{"spec.affinity"},
	wrong: `affinity: {additionalPodAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
		[{topologyKey: kubernetes.io/os, namespaces: [cert-manager], labelSelector: {}}]}}`,
	right: `affinity: {additionalPodAntiAffinity: null}`,
}, {
	name: "no such topology key", fields: "topologySpreadConstraints", right: `topologySpreadConstraints: null`,
	wrong: `topologySpreadConstraints: [{maxSkew: 1, topologyKey: absent, whenUnsatisfiable: DoNotSchedule}]`,
}, {
	name: "no key for a variable", fields: "env", wrong: `env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: absent}}}]`, right: `env: null`,
}, {
	name: "no Secret for a sidecar", fields: "sidecars", right: `sidecars: null`,
	wrong: `sidecars: [{name: logs, image: "IMAGE", command: [sleep, 1d], envFrom: [{secretRef: {name: absent}}]}]`,
}, {
	name: "a mount that needs privileges", fields: "volumeMounts", right: `volumes: null, volumeMounts: null`,
	wrong: `volumes: [{name: extra, emptyDir: {}}], volumeMounts: [{name: extra, mountPath: /mnt, mountPropagation: Bidirectional}]`,
}, {
	name: "no user to run as", fields: "podSecurityContext", wrong: `podSecurityContext: {fsGroup: 999}`, right: `podSecurityContext: null`,
}, {
	name: "a context that the namespace forbids", fields: "securityContext", wrong: `securityContext: {runAsUser: 999}`, right: `securityContext: null`,
}}
