package tests

import (
	"context"
	"slices"
	"strings"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	crdvalidation "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/validation"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"
)

// crd is the CRD as an API server sees it.
type crd struct {
	schema *structural.Structural
	values validation.SchemaValidator
	rules  *cel.Validator
}

func loadCRD(t *testing.T) crd {
	t.Helper()
	return loadCRDOf(t, "clusters")
}

func loadCRDOf(t *testing.T, plural string) crd {
	t.Helper()
	v1 := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.UnmarshalStrict(read(t, "crd/bases/mysql.cnmsql.co_"+plural+".yaml"), v1); err != nil {
		t.Fatal(err)
	}
	apiextensionsv1.SetDefaults_CustomResourceDefinition(v1)
	apiextensionsv1.SetDefaults_CustomResourceDefinitionSpec(&v1.Spec)
	v1.Status.StoredVersions = []string{"v1alpha1"}
	internal := &apiextensions.CustomResourceDefinition{}
	if err := apiextensionsv1.Convert_v1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(v1, internal, nil); err != nil {
		t.Fatal(err)
	}
	// This also refuses rules that do not compile and those that could cost too much.
	if errs := crdvalidation.ValidateCustomResourceDefinition(t.Context(), internal); len(errs) > 0 {
		t.Fatalf("an API server refuses the CRD: %v", errs.ToAggregate())
	}
	props := internal.Spec.Validation
	if props == nil {
		props = internal.Spec.Versions[0].Schema
	}
	schema, err := structural.NewStructural(props.OpenAPIV3Schema)
	if err != nil {
		t.Fatal(err)
	}
	values, _, err := validation.NewSchemaValidator(props.OpenAPIV3Schema)
	if err != nil {
		t.Fatal(err)
	}
	return crd{schema: schema, values: values, rules: cel.NewValidator(schema, true, celconfig.PerCallLimit)}
}

// update is the response of an API server with only the CRD to a new or changed Cluster; before may be nil.
func (c crd) update(ctx context.Context, before, after map[string]any) field.ErrorList {
	var old any
	defaulting.Default(after, c.schema)
	if before != nil {
		defaulting.Default(before, c.schema)
		old = before
	}
	errs := validation.ValidateCustomResource(nil, after, c.values)
	found, _ := c.rules.Validate(ctx, nil, c.schema, after, old, celconfig.RuntimeCELCostBudget)
	return append(errs, found...)
}

// manifest is a Cluster as a user writes it, with additional spec, status or metadata.
func manifest(t *testing.T, more ...string) map[string]any {
	t.Helper()
	out := object(t, `{apiVersion: mysql.cnmsql.co/v1alpha1, kind: Cluster, metadata: {name: c1, namespace: shop}, spec: {instances: 3, storage: {size: 1Gi}}}`)
	for _, m := range more {
		merge(out, object(t, m))
	}
	return out
}

// object parses an object, keeping integers as integers, as an API server does.
func object(t *testing.T, text string) map[string]any {
	t.Helper()
	raw, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]any{}
	if err := json.Unmarshal(raw, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func merge(into, patch map[string]any) {
	for key, value := range patch {
		inner, is := value.(map[string]any)
		there, both := into[key].(map[string]any)
		if is && both {
			merge(there, inner)
			continue
		}
		into[key] = value
	}
}

func TestAnAPIServerAcceptsTheSamples(t *testing.T) {
	c := loadCRD(t)
	for _, file := range []string{"", "_full", "_single", "_backup", "_recovery", "_group", "_migration", "_standby", "_standby_archive"} {
		file = "samples/mysql_v1alpha1_cluster" + file + ".yaml"
		if errs := c.update(t.Context(), nil, object(t, string(read(t, file)))); len(errs) > 0 {
			t.Errorf("%s: %v", file, errs.ToAggregate())
		}
	}
}

const (
	established = `{status: {establishedAt: "2026-01-02T03:04:05Z", currentPrimary: c1-1, currentPrimaryGeneration: 1}}`
	binlog      = `{spec: {binlogStorage: {size: 1Gi}}}`
)

// raised requests larger volumes than the Cluster has.
const raised = `{spec: {storage: {size: 200Gi}, binlogStorage: {size: 50Gi}}, status: {reachedStorage: {size: 20Gi, binlogSize: 5Gi}}}`

// Without a webhook, the CRD still refuses changes that would lose data or run the wrong server on it.
func TestCRDRefusesUnsafeChangesToALiveCluster(t *testing.T) {
	c := loadCRD(t)
	for _, tc := range []struct {
		name          string
		before, after []string
		field, says   string
	}{
		{"a binlog volume added", nil, []string{binlog}, "spec", "binlogStorage cannot be added or removed"},
		{"a binlog volume removed", []string{binlog}, nil, "spec", "binlogStorage cannot be added or removed"},
		{"another flavor", []string{`{spec: {flavor: mysql}}`}, []string{`{spec: {flavor: mariadb}}`}, "spec", "flavor is immutable"},
		{"another flavor than the default", nil, []string{`{spec: {flavor: mariadb}}`}, "spec", "flavor is immutable"},
		{"the default flavor instead of another", []string{`{spec: {flavor: mariadb}}`}, nil, "spec", "flavor is immutable"},
		{"another mode", []string{`{spec: {replication: {mode: async}}}`}, []string{`{spec: {replication: {mode: groupReplication}}}`}, "spec", "replication.mode is immutable"},
		{"another mode than the default", nil, []string{`{spec: {replication: {mode: groupReplication}}}`}, "spec", "replication.mode is immutable"},
		{"another database", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {database: other}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"no database of its own any more", []string{established, `{spec: {bootstrap: {initdb: {database: other}}}}`}, []string{established}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"another owner", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {owner: me}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"another Secret of the owner", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {secret: {name: mine}}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"other statements", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {postInitSQL: [SELECT 1]}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"another character set", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {characterSet: latin1}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
		{"another collation", []string{established}, []string{established, `{spec: {bootstrap: {initdb: {collation: utf8mb4_bin}}}}`}, "spec.bootstrap", "immutable once the Cluster is initialized"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			errs := c.update(t.Context(), manifest(t, tc.before...), manifest(t, tc.after...))
			for _, err := range errs {
				if err.Field == tc.field && strings.Contains(err.Detail, tc.says) && strings.Contains(err.Detail, "revert the change") {
					return
				}
			}
			t.Errorf("no error about %q that says %q and what to do: %v", tc.field, tc.says, errs)
		})
	}
}

func TestCRDAcceptsValidChanges(t *testing.T) {
	c := loadCRD(t)
	defaults := `{spec: {flavor: mysql, replication: {mode: async}, bootstrap: {initdb: {database: app}}}}`
	for _, tc := range []struct {
		name          string
		before, after []string
	}{
		{"nothing changed", []string{established, binlog}, []string{established, binlog}},
		{"a binlog volume of another class", []string{established, binlog}, []string{established, binlog, `{spec: {binlogStorage: {storageClass: fast}}}`}},
		{"a smaller binlog volume", []string{established, binlog}, []string{established, `{spec: {binlogStorage: {size: 512Mi}}}`}},
		{"another class", []string{established, `{spec: {storage: {storageClass: slow}}}`}, []string{established, `{spec: {storage: {storageClass: fast}}}`}},
		{"a class added", []string{established}, []string{established, `{spec: {storage: {storageClass: fast}}}`}},
		{"a class removed", []string{established, `{spec: {storage: {storageClass: fast}}}`}, []string{established}},
		{"another class by the template", []string{established}, []string{established, `{spec: {storage: {pvcTemplate: {storageClassName: fast}}}}`}},
		{"a binlog volume of another class by the template", []string{established, binlog}, []string{established, binlog, `{spec: {binlogStorage: {pvcTemplate: {storageClassName: fast}}}}`}},
		{"a smaller volume", []string{established}, []string{established, `{spec: {storage: {size: 1023Mi}}}`}},
		{"less than the volumes have reached", []string{established, raised}, []string{established, raised, `{spec: {storage: {size: 19Gi}}}`}},
		{"less than the binlog volumes have reached", []string{established, raised}, []string{established, raised, `{spec: {binlogStorage: {size: 1Gi}}}`}},
		{"larger volumes", []string{established, binlog}, []string{established, `{spec: {storage: {size: 2Gi}, binlogStorage: {size: 3Gi}}}`}},
		{"sizes that the volumes did not reach are reverted", []string{established, raised}, []string{established, raised, `{spec: {storage: {size: 20Gi}, binlogStorage: {size: 6Gi}}}`}},
		{"more instances and another image", []string{established}, []string{established, `{spec: {instances: 5, imageName: "mysql:8.4"}}`}},
		{"defaults written out", []string{established}, []string{established, defaults}},
		{"written-out defaults removed", []string{established, defaults}, []string{established}},
		{"another class and a smaller volume before the first primary", []string{binlog}, []string{`{spec: {storage: {storageClass: fast, size: 512Mi}, binlogStorage: {storageClass: fast, size: 512Mi}}}`}},
		{"a class that moves to its own field", []string{established, `{spec: {storage: {pvcTemplate: {storageClassName: fast}}}}`}, []string{established, `{spec: {storage: {storageClass: fast}}}`}},
		{
			"initdb in place of a completed recovery",
			[]string{established, `{spec: {bootstrap: {recovery: {source: old}}}}`},
			[]string{established, `{spec: {bootstrap: {initdb: {database: other, owner: me}, recoverIfExists: {enabled: true}}}}`},
		},
		{"another database before the first primary", nil, []string{`{spec: {bootstrap: {initdb: {database: other}}}}`}},
		{"the first status", nil, []string{`{status: {phase: Provisioning}}`}},
		{"the first primary", []string{`{status: {phase: Provisioning}}`}, []string{established}},
		{"an upper bound of 0 for the acknowledgements, which means the lower one", nil, []string{`{spec: {minSyncReplicas: 1, maxSyncReplicas: 0}}`}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if errs := c.update(t.Context(), manifest(t, tc.before...), manifest(t, tc.after...)); len(errs) > 0 {
				t.Error(errs.ToAggregate())
			}
		})
	}
}

// A missing status counts as having no promotion, both before and after the write.
func TestTheGenerationGrowsByOneWithAPromotionAndNeverOtherwise(t *testing.T) {
	c := loadCRD(t)
	second := `{status: {currentPrimary: c1-2, currentPrimaryGeneration: 2}}`
	transition := func(to, generation string) string {
		return `{status: {primaryTransition: {attempt: a, kind: failover, from: c1-1, to: ` + to + `, generation: ` + generation + `, startedAt: "2026-01-02T03:04:05.000000Z"}}}`
	}
	for _, tc := range []struct {
		name          string
		before, after []string
		field         string
	}{
		{"the first", nil, []string{established}, ""},
		{"the second", []string{established, transition("c1-2", "2")}, []string{established, second}, ""},
		{"the same primary again", []string{established, transition("c1-1", "2")}, []string{established, `{status: {currentPrimaryGeneration: 2}}`}, ""},
		{"one without a transition", []string{established}, []string{established, second}, "status.currentPrimary"},
		{"one decided in the same write", []string{established}, []string{established, second, transition("c1-2", "2")}, "status.currentPrimary"},
		{"another than was decided", []string{established, transition("c1-3", "2")}, []string{established, second}, "status.currentPrimary"},
		{"one that was decided before", []string{established, transition("c1-2", "1")}, []string{established, second}, "status.currentPrimary"},
		{"another than the first", []string{transition("c1-1", "1")}, []string{`{status: {currentPrimary: c1-2, currentPrimaryGeneration: 1}}`}, "status.currentPrimary"},
		{"a first that is the second", nil, []string{second}, "status.currentPrimaryGeneration"},
		{"two at once", []string{established}, []string{established, `{status: {currentPrimaryGeneration: 3}}`}, "status.currentPrimaryGeneration"},
		{"back", []string{established, second}, []string{established}, "status.currentPrimaryGeneration"},
		{"back to none", []string{established}, []string{`{status: {currentPrimary: c1-1}}`}, "status.currentPrimaryGeneration"},
		{"no status any more", []string{established}, nil, "status.currentPrimaryGeneration"},
		{"without a primary", nil, []string{`{status: {currentPrimaryGeneration: 1}}`}, "status.currentPrimaryGeneration"},
		{"without a primary any more", []string{established}, []string{`{status: {currentPrimaryGeneration: 2}}`}, "status.currentPrimaryGeneration"},
		{"a primary without a generation", nil, []string{`{status: {currentPrimary: c1-1}}`}, "status.currentPrimary"},
		{"another primary in the same generation", []string{established}, []string{established, `{status: {currentPrimary: c1-2}}`}, "status.currentPrimary"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			errs := c.update(t.Context(), manifest(t, tc.before...), manifest(t, tc.after...))
			named := slices.ContainsFunc(errs, func(e *field.Error) bool { return e.Field == tc.field })
			if named != (tc.field != "") || tc.field == "" && len(errs) > 0 {
				t.Errorf("%v, want an error of %q", errs.ToAggregate(), tc.field)
			}
		})
	}
}

// The user requests a switchover with targetPrimary. Every value that the operator writes is accepted: an instance in
// the status, the primary, or the transition's target.
func TestTargetPrimaryMustBeAnInstance(t *testing.T) {
	c := loadCRD(t)
	now := []string{established, `{status: {targetPrimary: c1-1, instanceNames: [c1-1, c1-2]}}`}
	for status, good := range map[string]bool{
		`{targetPrimary: c1-2}`:                              true,
		`{targetPrimary: c1-9}`:                              false,
		`{targetPrimary: c1}`:                                false,
		`{targetPrimary: ""}`:                                true,
		`{targetPrimary: c1-3, instanceNames: [c1-1, c1-3]}`: true,
		`{targetPrimary: c1-7, primaryTransition: {attempt: a, kind: failover, from: c1-1, to: c1-7, generation: 2, startedAt: "2026-01-02T03:04:05.000000Z"}}`: true,
		`{instanceNames: [c1-2]}`:                  true, // the earlier target has been removed since
		`{instanceNames: [], targetPrimary: c1-1}`: true,
	} {
		errs := c.update(t.Context(), manifest(t, now...), manifest(t, append(slices.Clone(now), `{status: `+status+`}`)...))
		if good != (len(errs) == 0) || !good && (errs[0].Field != "status.targetPrimary" || !strings.Contains(errs[0].Detail, "name one of status.instanceNames")) {
			t.Errorf("%s: %v", status, errs.ToAggregate())
		}
	}
}

// Each case is a spec and the field or message with which the API server refuses it; empty for a valid one.
func TestCRDRefusesInvalidSpecs(t *testing.T) {
	c := loadCRD(t)
	for manifested, want := range map[string]string{
		`{imageCatalogRef: {kind: ImageCatalog, name: a, series: 8.4.2}}`:                          "first two numbers",
		`{replication: {maxReadyLag: 2s}}`:                                                         "three intervals",
		`{replication: {maxReadyLag: 3s}}`:                                                         "",
		`{replication: {maxReadyLag: 0s}}`:                                                         "three intervals",
		`{replication: {maxReadyLag: -1s}}`:                                                        "spec.replication.maxReadyLag",
		`{replication: {maxReadyLag: 5s, heartbeat: {interval: 2s}}}`:                              "three intervals",
		`{replication: {maxReadyLag: 6s, heartbeat: {interval: 2s}}}`:                              "",
		`{replication: {maxReadyLag: 30s, heartbeat: {enabled: false}}}`:                           "needs the heartbeat",
		`{replication: {heartbeat: {enabled: false}}}`:                                             "",
		`{replication: {heartbeat: {interval: 100ms}}}`:                                            "from 500ms to 1m",
		`{failoverPolicy: {maxReplicationLag: 30s}}`:                                               "",
		`{failoverPolicy: {maxReplicationLag: 999ms}}`:                                             "spec.failoverPolicy.maxReplicationLag",
		`{failoverPolicy: {maxReplicationLag: 1s}}`:                                                "",
		`{failoverPolicy: {maxReplicationLag: 1s}, replication: {heartbeat: {interval: 2s}}}`:      "at least one interval",
		`{storage: {pvcTemplate: {volumeMode: Block}}}`:                                            "spec.storage.pvcTemplate.volumeMode",
		`{storage: {pvcTemplate: {volumeMode: Filesystem}}}`:                                       "",
		`{storage: {pvcTemplate: {volumeName: pv1}}}`:                                              "spec.storage.pvcTemplate.volumeName",
		`{binlogStorage: {size: 1Gi, pvcTemplate: {dataSource: {kind: VolumeSnapshot, name: a}}}}`: "spec.binlogStorage.pvcTemplate.dataSource",
		`{podSecurityContext: {runAsUser: 0}}`:                                                     "spec.podSecurityContext.runAsUser",
		`{securityContext: {runAsUser: 0}}`:                                                        "spec.securityContext.runAsUser",
		`{podSecurityContext: {runAsUser: 0}, securityContext: {runAsUser: 999}}`:                  "",
		`{envFrom: [{}]}`: "either configMapRef or secretRef",
		`{envFrom: [{configMapRef: {name: a}}, {secretRef: {name: a}}]}`:       "",
		`{smartShutdownTimeout: 1800}`:                                         "spec.smartShutdownTimeout",
		`{smartShutdownTimeout: 59, maxStopDelay: 60}`:                         "",
		`{smartShutdownTimeout: 60, maxStopDelay: 60}`:                         "must be below maxStopDelay",
		`{managed: {services: {disabledDefaultServices: [ro, r]}}}`:            "",
		`{managed: {services: {disabledDefaultServices: [rw]}}}`:               "disabledDefaultServices[0]",
		`{managed: {services: {additional: [{name: a, selectorType: rw}]}}}`:   "",
		`{managed: {services: {additional: [{name: ro, selectorType: rw}]}}}`:  "choose another name",
		`{managed: {services: {additional: [{name: "2", selectorType: rw}]}}}`: "additional[0].name",
		`{managed: {services: {additional: [{name: a, selectorType: all}]}}}`:  "additional[0].selectorType",
		`{managed: {services: {template: {spec: {type: ExternalName}}}}}`:      "use ExternalName only for an additional Service",
		`{managed: {services: {template: {spec: {type: LoadBalancer}}}}}`:      "",
		`{managed: {services: {template: {spec: {healthCheckNodePort: 1}}}}}`:  "set it on an additional Service",
	} {
		errs := c.update(t.Context(), nil, manifest(t, `{spec: `+manifested+`}`))
		switch {
		case want == "" && len(errs) > 0:
			t.Errorf("%s: %v", manifested, errs.ToAggregate())
		case want != "" && (len(errs) == 0 || !strings.Contains(errs.ToAggregate().Error(), want)):
			t.Errorf("%s: %v, want %q", manifested, errs.ToAggregate(), want)
		}
	}
}

// Writers omit zeros, but kubectl get must still show them.
func TestNoInstancesAndNoneReadyAreShownAsZero(t *testing.T) {
	c := loadCRD(t)
	stored := manifest(t, `{status: {phase: Provisioning}}`)
	defaulting.Default(stored, c.schema)
	status, _ := stored["status"].(map[string]any)
	if status["instances"] != int64(0) || status["readyInstances"] != int64(0) {
		t.Errorf("status %v", status)
	}
}
