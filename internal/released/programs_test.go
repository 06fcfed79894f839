package released

import (
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	_ "cnmsql.co/operator/controllers" // registers the operator's metrics
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/plugin/cmd"
)

// metricDescription parses Desc.String: the client library has no accessor for a name or its labels.
var metricDescription = regexp.MustCompile(`fqName: "(cnmsql_\w+)".*variableLabels: \{(.*?)\}`)

// addMetrics adds the cnmsql_ metrics of the operator and the instance manager, with their labels.
func (s surface) addMetrics(t *testing.T) {
	t.Helper()
	operator, ok := metrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("the operator's registry cannot describe its metrics")
	}
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		operator.Describe(descriptions)
		control.Reported(nil).Describe(descriptions)
	}()
	for d := range descriptions {
		m := metricDescription.FindStringSubmatch(d.String())
		if m == nil {
			continue
		}
		s.add("metric %s", m[1])
		for label := range strings.SplitSeq(m[2], ",") {
			if label != "" {
				s.add("metric %s %s", m[1], label)
			}
		}
	}
}

func (s surface) addPlugin() {
	root := cmd.New(cmd.Options{})
	s.addCommand("cnmsql", root)
}

// addCommand adds a command under each of its names. A flag may move to a parent command, so inherited flags count,
// except for the root's, which are listed once.
func (s surface) addCommand(path string, c *cobra.Command) {
	s.add("verb %s", path)
	addFlag := func(f *pflag.Flag) {
		s.add("plugin-flag %s --%s", path, f.Name)
		if f.Shorthand != "" {
			s.add("plugin-flag %s -%s", path, f.Shorthand)
		}
	}
	c.LocalFlags().VisitAll(addFlag)
	c.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if c.Root().PersistentFlags().Lookup(f.Name) == nil {
			addFlag(f)
		}
	})
	for _, sub := range c.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			s.addCommand(path+" "+name, sub)
		}
	}
}
