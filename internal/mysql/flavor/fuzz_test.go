package flavor

import (
	"fmt"
	"strings"
	"testing"
)

func FuzzAVersionRoundTrips(f *testing.F) {
	f.Add("mysqld  Ver 8.4.3 for Linux")
	f.Add("5.5.5-10.11.9-MariaDB")
	f.Fuzz(func(t *testing.T, text string) {
		_, v, err := Parse(text)
		if err != nil {
			return
		}
		if _, again, err := Parse(fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch)); err != nil || again != v {
			t.Fatalf("got %+v, %+v, %+v", v, again, err)
		}
	})
}

func FuzzAMariaDBLogLineInventsNoText(f *testing.F) {
	f.Add("2026-01-02  3:04:05 0 [Note] InnoDB: started")
	f.Fuzz(func(t *testing.T, text string) {
		if line := parseMariaDBLogLine(text); !strings.Contains(text, line.Message) {
			t.Fatalf("got %+v", line)
		}
	})
}

func FuzzAnImageTagIsPartOfItsName(f *testing.F) {
	f.Add("example.com:5000/library/mariadb:11.8-ubi@sha256:00")
	f.Fuzz(func(t *testing.T, image string) {
		if _, err := ForImage(image); err != nil {
			return
		}
		if _, tag := splitImage(image); !strings.Contains(image, tag) {
			t.Fatalf("got %q", tag)
		}
	})
}
