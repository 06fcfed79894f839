package sweeps

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepClusterFieldsOfOneInstance(t *testing.T) {
	extended(featureCluster).Parallel(t)
	fieldsOfOneInstance().run(t)
}

func TestSweepClusterFieldsWithReplicas(t *testing.T) {
	extended(featureCluster).Parallel(t)
	fieldsWithReplicas().run(t)
}

func TestSweepClusterFieldsOfAGroup(t *testing.T) {
	extended(featureGroup).Parallel(t)
	fieldsOfAGroup().run(t)
}

func clusterFieldSweeps() []sweep {
	return []sweep{fieldsOfOneInstance(), fieldsWithReplicas(), fieldsOfAGroup()}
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

func fieldsWithReplicas() sweep {
	return sweep{
		name: "fields-three", flavor: api.FlavorMariaDB, instances: 3,
		mistakes: slices.Concat(
			inManifest(absentCertificates, dualStack, absentScheduler, absentImage),
			whileServing(absentPlugin, exitingSidecar, tinyMemory, unmountableVolume),
		),
	}
}

func TestSweepClusterFieldsOfPlacement(t *testing.T) {
	extended(featureCluster).Parallel(t)
	instances := int32(len(labNodes(t, environment(t))) + 1)
	m := inManifest(wrongSpec{
		name: "more instances than nodes", says: []string{"spec.affinity", "anti-affinity"},
		wrong: `affinity: {podAntiAffinityType: required}`, right: `affinity: {podAntiAffinityType: preferred}`,
	})[0]
	reported := m.commit
	m.commit = func(t *testing.T, r *sweepRun) {
		must(t, r.await(t, "an instance on each node", sweepWithin, func(c *api.Cluster) bool { return c.Status.ReadyInstances == instances-1 }))
		reported(t, r)
	}
	sweep{name: "fields-placement", flavor: api.FlavorMariaDB, instances: instances, mistakes: []mistake{m}}.run(t)
}

func fieldsOfAGroup() sweep {
	return sweep{
		name: "fields-group", flavor: api.FlavorMySQL, instances: 3, group: true,
		prepare: surroundingsOfFields,
		mistakes: slices.Concat(
			inManifest(absentIssuer, invalidAnnotation, sharedAccessMode, tinyMemory),
			whileServing(absentCAs, oneTopologyDomain, absentPlugin, absentComponent, badOptionFile, neverPulled), whileServing(wrongAttachments...),
		),
	}
}

func surroundingsOfFields(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
	t.Helper()
	s.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("1Gi")}
	r.types(t, `kubectl create configmap settings --from-literal=present=yes`, `kubectl create service clusterip demo-taken --tcp=80`,
		`echo '{"apiVersion":"mysql.cnmsql.co/v1alpha1","kind":"ImageCatalog","metadata":{"name":"servers"},`+
			`"spec":{"images":[{"series":"8.0","image":"registry.invalid/mysql:8.0"}]}}' | kubectl create -f -`)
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
	absentCAs = wrongSpec{
		name: "no CA Secrets", fields: "certificates.serverCASecret certificates.clientCASecret", in: api.ConditionCertificatesReady,
		wrong: `certificates: {serverCASecret: {name: a}, clientCASecret: {name: b}}`, right: `certificates: null`,
	}
	absentCertificates = wrongSpec{
		name: "no certificate Secrets", fields: "certificates.serverTLSSecret certificates.replicationTLSSecret", in: api.ConditionCertificatesReady,
		wrong: `certificates: {serverCASecret: {name: a}, clientCASecret: {name: b}, serverTLSSecret: {name: c}, replicationTLSSecret: {name: d}}`,
		right: `certificates: null`,
	}
	absentDataClass = wrongSpec{
		name: "no such class for data", fields: "storage.storageClass",
		wrong: `storage: {storageClass: absent}, binlogStorage: {storageClass: local-path}`,
		right: `storage: {storageClass: null}, binlogStorage: {storageClass: null}`,
	}
	absentBinlogClass = wrongSpec{
		name: "no such class for binary logs", fields: "binlogStorage.storageClass",
		wrong: `binlogStorage: {storageClass: absent}`, right: `binlogStorage: {storageClass: null}`,
	}
	sharedAccessMode = wrongSpec{
		name: "an access mode that the class lacks", fields: "storage.pvcTemplate",
		wrong: `storage: {pvcTemplate: {accessModes: [ReadWriteMany]}}`, right: `storage: {pvcTemplate: null}`,
	}
	absentPriorityClass = wrongSpec{
		name: "no such priority class", fields: "priorityClassName", wrong: `priorityClassName: absent`, right: `priorityClassName: null`,
	}
	absentScheduler = wrongSpec{name: "no such scheduler", fields: "schedulerName", wrong: `schedulerName: absent`, right: `schedulerName: null`}
	absentNode      = wrongSpec{
		name: "no node has the label", fields: "affinity.nodeSelector", says: []string{"spec.affinity"},
		wrong: `affinity: {nodeSelector: {disk: absent}}`, right: `affinity: {nodeSelector: null}`,
	}
	oneTopologyDomain = wrongSpec{
		name: "more instances than topology domains", fields: "affinity.topologyKey affinity.podAntiAffinityType", says: []string{"spec.affinity", "anti-affinity"},
		wrong: `affinity: {topologyKey: kubernetes.io/os, podAntiAffinityType: required}`, right: `affinity: {topologyKey: kubernetes.io/hostname, podAntiAffinityType: preferred}`,
	}
	hugeRequest = wrongSpec{name: "more CPUs than a node has", fields: "resources", wrong: `resources: {requests: {cpu: "900"}}`, right: `resources: {requests: null}`}
	tinyMemory  = wrongSpec{
		name: "too little memory", fields: "resources", wrong: `resources: {limits: {memory: 40Mi}}`, right: `resources: {limits: {memory: 1Gi}}`,
	}
	unmountableVolume = wrongSpec{
		name: "no driver for a volume", fields: "volumes", right: `volumes: null, volumeMounts: null`,
		wrong: `volumes: [{name: extra, csi: {driver: absent.invalid}}], volumeMounts: [{name: extra, mountPath: /mnt}]`,
	}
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
	absentPlugin    = wrongSpec{name: "no such plugin", fields: "mysql.plugins", wrong: `mysql: {plugins: [absent]}`, right: `mysql: {plugins: null}`}
	absentComponent = wrongSpec{
		name: "no such component", fields: "mysql.components", wrong: `mysql: {components: [component_absent]}`, right: `mysql: {components: null}`,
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
	exitingSidecar = wrongSpec{
		name: "a sidecar that exits", fields: "sidecars", in: api.ConditionReady, canary: true,
		wrong: `sidecars: [{name: logs, image: "IMAGE", command: ["false"]}]`, right: `sidecars: null`,
	}
	invalidAnnotation = wrongSpec{
		name: "an annotation that is invalid on a Pod", fields: "inheritedMetadata.annotations", says: []string{"spec.inheritedMetadata"},
		wrong: `inheritedMetadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: high}}`, right: `inheritedMetadata: null`,
	}
	dualStack = wrongSpec{
		name: "dual-stack Services without IPv6", fields: "managed.services.template.spec.ipFamilyPolicy",
		in: api.ConditionServicesReady, says: []string{"spec.managed.services", "ipFamilyPolicy"},
		wrong: `managed: {services: {template: {spec: {ipFamilyPolicy: RequireDualStack}}}}`, right: `managed: null`,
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

var neverPulled = wrongSpec{
	name: "an image that is never pulled", fields: "imagePullPolicy",
	wrong: `imageName: "registry.invalid/IMAGE", imagePullPolicy: Never`, right: `imageName: "IMAGE", imagePullPolicy: IfNotPresent`,
}

var badOptionFile = wrongSpec{
	name: "a bad value in an option file", fields: "mysql.additionalConfigFiles", right: `mysql: {additionalConfigFiles: null}`,
	wrong: `mysql: {additionalConfigFiles: {more.cnf: "[mysqld]\nsql_mode=ABSENT\n"}}`,
}

// wrongAttachments concern the objects around the Pods.
var wrongAttachments = []wrongSpec{dualStack, {
	name: "a catalog of the other kind", fields: "imageCatalogRef.kind", in: api.ConditionSpecValid, says: []string{"spec.imageCatalogRef", "ClusterImageCatalog"},
	wrong: `imageName: null, imageCatalogRef: {kind: ClusterImageCatalog, name: servers, series: "SERIES"}`, right: absentCatalog.right,
}, {
	name: "a series that the catalog lacks", fields: "imageCatalogRef.series", in: api.ConditionSpecValid, says: []string{"spec.imageCatalogRef", "no series"},
	wrong: `imageName: null, imageCatalogRef: {kind: ImageCatalog, name: servers, series: "SERIES"}`, right: absentCatalog.right,
}, absentDataClass, absentBinlogClass, {
	name: "a volume that is too small for the data", fields: "storage.size",
	wrong: `storage: {size: 10Mi}`, right: `storage: {size: 1Gi}`,
}, {
	name: "a volume that is too small for binary logs", fields: "binlogStorage.size",
	wrong: `binlogStorage: {size: 10Mi}`, right: `binlogStorage: {size: 1Gi}`,
}, {
	name: "volumes that cannot grow", fields: "storage.size binlogStorage.size", in: api.ConditionVolumesReady,
	wrong: `storage: {size: 1Pi}, binlogStorage: {size: 1Pi}`, right: `storage: {size: 1Gi}, binlogStorage: {size: 1Gi}`,
}, {
	name: "a Service whose name is taken", fields: "managed.services.additional.name", in: api.ConditionServicesReady,
	says:  []string{"spec.managed.services", "demo-taken"},
	wrong: `managed: {services: {additional: [{name: taken, selectorType: rw}]}}`, right: `managed: null`,
}, {
	name: "a port outside the range of node ports", fields: "managed.services.additional.serviceTemplate", in: api.ConditionServicesReady,
	says: []string{"spec.managed.services", "demo-outside"}, right: `managed: null`,
	wrong: `managed: {services: {additional: [{name: outside, selectorType: rw,
		serviceTemplate: {spec: {type: LoadBalancer, externalTrafficPolicy: Local, healthCheckNodePort: 80}}}]}}`,
}, {
	name: "no such load balancer", fields: "managed.services.template.spec.type managed.services.template.spec.loadBalancerClass",
	in: api.ConditionServicesReady, says: []string{"spec.managed.services", "loadBalancerClass"}, staysTrue: true,
	wrong: `managed: {services: {template: {spec: {type: LoadBalancer, loadBalancerClass: balancers.invalid/absent}}}}`, right: `managed: null`,
}, {
	name: "no Prometheus operator", fields: "monitoring.enablePodMonitor", in: api.ConditionMonitoringReady,
	wrong: `monitoring: {enablePodMonitor: true}`, right: `monitoring: null`,
}, {
	name: "one more instance than gets a volume", fields: "instances binlogStorage.pvcTemplate",
	in: api.ConditionReady, says: []string{"spec.binlogStorage.pvcTemplate"},
	wrong: `instances: 4, binlogStorage: {pvcTemplate: {accessModes: [ReadWriteMany]}}`, right: `instances: 3, binlogStorage: {pvcTemplate: null}`,
}, {
	name: "no files of queries", fields: "monitoring.customQueriesConfigMap.name monitoring.customQueriesConfigMap.key monitoring.customQueriesSecret",
	in: api.ConditionMonitoringReady, says: []string{"spec.monitoring.customQueriesConfigMap", "spec.monitoring.customQueriesSecret", "no-map", "no-key"},
	wrong: `monitoring: {customQueriesConfigMap: [{name: no-map, key: a}, {name: settings, key: no-key}], customQueriesSecret: [{name: absent, key: a}]}`,
	right: `monitoring: null`,
}, {
	name: "roles without a password or a plugin", fields: "managed.roles.passwordSecret.name managed.roles.passwordSecret.key managed.roles.privileges",
	in: inRolesStatus, says: []string{"no-secret", "no-key", "FIREWALL_ADMIN"},
	wrong: `managed: {roles: [{name: a, passwordSecret: {name: no-secret, key: password}}, {name: b, passwordSecret: {name: demo-app, key: no-key}},
		{name: c, privileges: [{privileges: [FIREWALL_ADMIN], "on": "*.*"}]}]}`,
	right: `managed: {roles: [{name: a}, {name: b}, {name: c, privileges: [{privileges: [SELECT], "on": "app.*"}]}]}`,
}}
