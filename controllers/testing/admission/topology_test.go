package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/testing/apitest"
)

// topologySpecs are the spellings that manifests for replication, failover and routing rely on.
var topologySpecs = []string{
	`minSyncReplicas: 1, maxSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 1000}}`,
	`minSyncReplicas: 2, mysql: {semiSync: {enabled: true, dataDurability: preferred}}`,
	`minSyncReplicas: 2, mysql: {semiSync: {enabled: true, dataDurability: required}}`,
	`mysql: {parameters: {require_secure_transport: "ON"}}`,
	`replication: {maxReadyLag: 30s}`,
	`replication: {maxReadyLag: 3s}`,
	`replication: {heartbeat: {enabled: true, interval: 1s}}`,
	`failoverDelay: 0, maxSwitchoverDelay: 60`,
	`failoverPolicy: {maxTransactionsBehind: 100}`,
	`failoverPolicy: {maxReplicationLag: 5s}`,
	`failoverPolicy: {maxTransactionsBehind: 100, maxReplicationLag: 5s}`,
	`failoverPolicy: {preferredPrimary: [shop-2, shop-3]}`,
	`failoverPolicy: {preferredPrimary: [shop-7]}`,
	`failoverPolicy: {minTimeBetweenFailovers: 10m, primaryStabilityWindow: 2m}`,
	`failoverPolicy: {minTimeBetweenFailovers: 30s}, primaryUpdateMethod: switchover`,
	`primaryUpdateMethod: recreate`,
	`managed: {services: {disabledDefaultServices: [ro]}}`,
	`managed: {services: {template: {spec: {type: LoadBalancer}, metadata: {labels: {app.kubernetes.io/part-of: my-app},
	  annotations: {service.beta.kubernetes.io/aws-load-balancer-scheme: internal}}}}}`,
	`managed: {services: {additional: [
	  {name: mysql-lb, selectorType: rw, serviceTemplate: {spec: {type: LoadBalancer}}},
	  {name: mysql-internal-read, selectorType: ro, updateStrategy: replace,
	   serviceTemplate: {metadata: {labels: {pool: reporting}}, spec: {type: ClusterIP}}}]}}`,
	`managed: {services: {additional: [{name: edge, selectorType: r, updateStrategy: patch, serviceTemplate: {spec: {type: LoadBalancer,
	  externalTrafficPolicy: Local, sessionAffinity: ClientIP, loadBalancerSourceRanges: [192.0.2.0/24], healthCheckNodePort: 30100}}}]}}`,
	`managed: {services: {additional: [{name: alias, selectorType: r, serviceTemplate: {spec: {type: ExternalName, externalName: db.example.com}}}]}}`,
}

// Each is accepted in a new Cluster and as a change, for both flavors.
func topologySpecsAreAccepted(t *testing.T, s *apitest.Server) {
	t.Helper()
	for _, flavor := range []string{"mysql", "mariadb"} {
		base := "instances: 3, flavor: " + flavor
		u, other := newUser(t, s), newUser(t, s)
		running := other.cluster("{" + base + "}")
		must(t, other.Create(t.Context(), running))
		other.establish(running)
		for _, spec := range topologySpecs {
			c := u.cluster("{" + base + ", " + spec + "}")
			if err := u.Create(t.Context(), c, client.DryRunAll); err != nil {
				t.Errorf("creating %s with %s: %v", flavor, spec, err)
			}
			if err := other.patch(running.DeepCopy(), "{spec: {"+spec+"}}", client.DryRunAll); err != nil {
				t.Errorf("changing %s to %s: %v", flavor, spec, err)
			}
		}
	}
	u := newUser(t, s)
	must(t, u.Create(t.Context(), u.cluster(`{instances: 1, enablePrimaryLease: false}`), client.DryRunAll))
	must(t, u.Create(t.Context(), u.cluster(`{instances: 3, replication: {mode: groupReplication}, failoverPolicy: {preferredPrimary: [shop-2]}}`)))
}

func topologyMistakesAreRejected(t *testing.T, s *apitest.Server) {
	t.Helper()
	u := newUser(t, s)
	for _, tc := range []struct{ spec, field string }{
		{`replication: {maxReadyLag: 30s, heartbeat: {enabled: false}}`, "maxReadyLag"},
		{`enablePrimaryLease: false`, "enablePrimaryLease"}, // ADR 11
		{`replication: {maxReadyLag: 2s}`, "maxReadyLag"},
		{`managed: {services: {disabledDefaultServices: [rw]}}`, "disabledDefaultServices"},
		{`managed: {services: {additional: [{name: ro, selectorType: ro}]}}`, "additional"},
		{`managed: {services: {additional: [{name: a, selectorType: ro}, {name: a, selectorType: rw}]}}`, "additional"},
		{`managed: {services: {template: {spec: {selector: {a: b}}}}}`, "selector"},
		{`managed: {services: {template: {spec: {ports: [{port: 1}]}}}}`, "ports"},
		{`managed: {services: {template: {spec: {clusterIP: None}}}}`, "clusterIP"},
		{`replication: {mode: groupReplication}, primaryUpdateMethod: recreate`, "primaryUpdateMethod"},
	} {
		err := u.Create(t.Context(), u.cluster("{instances: 3, "+tc.spec+"}"), client.DryRunAll)
		NewWithT(t).Expect(err).To(MatchError(ContainSubstring(tc.field)), tc.spec)
	}
}

func recreateGetsAWarning(t *testing.T, s *apitest.Server) {
	t.Helper()
	g, u := NewWithT(t), newUser(t, s)
	c := u.cluster(`{instances: 3}`)
	must(t, u.Create(t.Context(), c))
	g.Expect(u.warned()).NotTo(ContainElement(HavePrefix("spec.primaryUpdateMethod")))
	must(t, u.patch(c, `{spec: {primaryUpdateMethod: recreate}}`))
	g.Expect(u.warned()).To(ContainElement(HavePrefix("spec.primaryUpdateMethod: recreate restarts all instances")))
	must(t, u.patch(c, `{spec: {primaryUpdateStrategy: supervised}}`))
	g.Expect(u.warned()).To(ContainElement(HavePrefix("spec.primaryUpdateMethod: recreate has no effect")))
}

// The client is strict, so a field that the CRD lacks is an error.
func topologyIsOperatedThroughTheStatus(t *testing.T, s *apitest.Server) {
	t.Helper()
	g, u := NewWithT(t), newUser(t, s)
	c := u.cluster(`{instances: 3}`)
	must(t, u.Create(t.Context(), c))
	u.establish(c)
	write := func(fields string) error {
		return u.Status().Patch(t.Context(), c, mergePatch(t, "{status: {"+fields+"}}"))
	}
	must(t, write(`instanceNames: [shop-1, shop-2, shop-3], phase: Blocked, phaseReason: why, divergedInstances: [shop-3],
	  replicationBrokenInstances: [shop-3], fencedInstances: [shop-3], gtidExecutedByInstance: {shop-1: ""},
	  replicationLagByInstance: {shop-2: 40}, mariadbTimeline: [], continuousArchiving: {disownedGTIDs: ""}`))
	for _, field := range []string{"currentPrimaryTimestamp", "targetPrimaryTimestamp", "primaryFailingSince", "replicationLagUpdatedAt"} {
		must(t, write(field+`: "2030-01-02T03:04:05.000000Z"`))
	}
	must(t, write(`targetPrimary: shop-2`))
	g.Expect(write(`currentPrimaryGeneration: 2`)).To(Satisfy(apierrors.IsInvalid), "a generation without a promotion")

	must(t, u.Delete(t.Context(), c))
	g.Expect(u.Get(t.Context(), client.ObjectKeyFromObject(c), c)).To(Satisfy(apierrors.IsNotFound))
}
