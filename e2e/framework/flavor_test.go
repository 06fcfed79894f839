package framework

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestParseFlavor(t *testing.T) {
	for _, tc := range []struct{ name, series, mysql, image, refusal string }{
		{image: "mysql:9.7"},
		{name: "mysql", series: "11.8", image: "mysql:9.7"},
		{mysql: "9.7", image: "mysql:9.7"},
		{mysql: "8.0", image: "mysql:8.0"},
		{mysql: "8.4.2", refusal: "use 8.0 or 8.4"},
		{name: "mariadb", image: "mariadb:11.8"},
		{name: "mariadb", series: "10.11", image: "mariadb:10.11"},
		{name: "maria", refusal: "use mysql or mariadb"},
		{name: "mariadb", series: "11.4", refusal: "use 11.8 or 10.11"},
	} {
		f, err := ParseFlavor(tc.name, tc.series, tc.mysql)
		if f.Image != tc.image || (err == nil) != (tc.refusal == "") || err != nil && !strings.Contains(err.Error(), tc.refusal) {
			t.Errorf("%+v: image %q, error %v", tc, f.Image, err)
		}
	}
}

func TestMariaDBHasExecutedTheLaterPositionOfDomainZero(t *testing.T) {
	for _, tc := range []struct{ logged, applied, want string }{
		{"", "", ""},
		{"0-1-7", "", "0-1-7"},
		{"", "0-1-7", "0-1-7"},
		{"0-2-9,10-2-40", "0-1-7", "0-2-9"},
		{"0-1-3", "10-1-40,0-1-7", "0-1-7"},
		{"0-2-7", "0-1-7", "0-2-7"},
	} {
		if got, err := MariaDB(NewestMariaDB).later(tc.logged, tc.applied); err != nil || got.String() != tc.want {
			t.Errorf("%+v: %q, error %v", tc, got, err)
		}
	}
}

func TestAClusterHasTheFlavorThatCreatedIt(t *testing.T) {
	for _, f := range []Flavor{MySQL(), MariaDB(OldestMariaDB)} {
		c := f.SmallCluster(client.ObjectKey{Name: "c"}, 3)
		if got := flavorOf(c); got.Client != f.Client || c.Spec.ImageName != f.Image {
			t.Errorf("%s: client %s, image %s", f.Image, got.Client, c.Spec.ImageName)
		}
	}
}
