package manager

import (
	"reflect"
	"testing"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/testing/apitest"
)

// A source of the report or a route that no subsystem sets would be left out silently.
func TestTheSubsystemsProvideTheWholeReportAndControlAPI(t *testing.T) {
	s := apitest.New(t, api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", UID: "u"}})
	g, m := gomega.NewWithT(t), managerOf(t, s, "")

	var sources report.Options
	m.subsystems.Report(&sources)
	g.Expect(unsetFields(sources)).To(gomega.ConsistOf(
		"Instance", "PodUID", "ClusterUID", "Boot", "Version", "Clock", "Changed", "Log", // the manager's own
		"Group", "Executable", // only in a group, and with Config.InPlace
	))

	var routes control.Control
	m.subsystems.Routes(&routes)
	g.Expect(unsetFields(routes)).To(gomega.ConsistOf(
		"Cluster", "Reporter", "Done", // the manager's own
		"Copies", "Executables", // only on MariaDB, and with Config.InPlace
	))
}

func unsetFields[T any](of T) (names []string) {
	for field, value := range reflect.ValueOf(of).Fields() {
		if value.IsZero() {
			names = append(names, field.Name)
		}
	}
	return names
}
