package validate_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/webhooks/validate"
)

func TestSidecarsAndMonitoringAreRefusedOrWarnedAbout(t *testing.T) {
	const slowLog = "mysql: {parameters: {slow_query_log_file: /logs/slow.log}}, volumes: [{name: v}], "
	for text, want := range map[string]struct{ refused, warned string }{
		`sidecars: [{name: s, image: i, command: [run]}]`:                                  {},
		`sidecars: [{name: s, image: i}]`:                                                  {warned: "spec.sidecars[0].command"},
		`sidecars: [{name: mysql, image: i, command: [run]}]`:                              {refused: "spec.sidecars[0].name"},
		`sidecars: [{name: s, image: "a b", command: [run]}]`:                              {refused: "spec.sidecars[0].image"},
		`sidecars: [{name: s, image: i, command: [x], resources: {limits: {memory: 64}}}]`: {refused: "spec.sidecars[0].resources.limits[memory]"},
		slowLog + `volumeMounts: [{name: v, mountPath: /logs/}]`:                           {},
		slowLog + `volumeMounts: [{name: v, mountPath: /log}]`:                             {warned: "mysqld cannot write"},
		slowLog + `volumeMounts: [{name: v, mountPath: /logs, readOnly: true}]`:            {warned: "mysqld cannot write"},
		`monitoring: {metricsQueriesTTL: 10ms}`:                                            {refused: "spec.monitoring.metricsQueriesTTL"},
		`monitoring: {customQueriesSecret: [{name: s, key: a/b}]}`:                         {refused: "spec.monitoring.customQueriesSecret[0].key"},
		`monitoring: {customQueriesConfigMap: [{name: A, key: k}]}`:                        {refused: "spec.monitoring.customQueriesConfigMap[0].name"},
		`monitoring: {tls: {enabled: true}}`:                                               {warned: "the shared PodMonitor skips this Cluster"},
		`monitoring: {tls: {enabled: true}, enablePodMonitor: true}`:                       {},
		`serviceAccountTemplate: {metadata: {name: mine}}`:                                 {warned: "serviceAccountTemplate.metadata.name: is ignored"},
		`managed: {services: {template: {metadata: {name: mine}}}}`:                        {refused: "spec.managed.services.template.metadata.name"},
	} {
		c := valid()
		c.Spec.Instances = 1
		if err := yaml.UnmarshalStrict([]byte("{"+text+"}"), &c.Spec); err != nil {
			t.Fatal(err)
		}
		var refused []string
		for _, err := range validate.Cluster(c) {
			refused = append(refused, err.Field)
		}
		warned := strings.Join(validate.Advice(c), "\n")
		if strings.Join(refused, " ") != want.refused || !strings.Contains(warned, want.warned) || want.warned == "" && warned != "" {
			t.Errorf("%s: refused %v, warned %q; want %+v", text, refused, warned, want)
		}
	}
}
