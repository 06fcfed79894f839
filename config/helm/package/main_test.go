package main

import (
	"path/filepath"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
)

func TestTheArchiveInstallsItsImage(t *testing.T) {
	for version, want := range map[string]string{"v1.2.3": "1.2.3", "v1.2.3-4-gabc": "1.2.3-4-gabc", "2ec7e1b-dirty": "0.0.0-git-2ec7e1b-dirty", "0123456": "0.0.0-git-0123456"} {
		out := t.TempDir()
		if err := run("../cnmsql", release{version: version, image: "registry:5000/x/operator:v7"}, out); err != nil {
			t.Fatal(err)
		}
		c, err := loader.LoadFile(filepath.Join(out, "cnmsql-"+want+".tgz"))
		if err != nil {
			t.Fatal(err)
		}
		image, _ := c.Values["image"].(map[string]any)
		if c.Metadata.Version != want || c.Metadata.AppVersion != "v7" || image["repository"] != "registry:5000/x/operator" || image["tag"] != "" {
			t.Errorf("%s: %+v, %v", version, c.Metadata, image)
		}
	}
}

func TestRunbookLinksPointToTheReleasedVersion(t *testing.T) {
	const repository = "https://repository.invalid/owner/name"
	out := t.TempDir()
	if err := run("../cnmsql", release{version: "v1.2.3", image: "operator:v1.2.3", repository: repository}, out); err != nil {
		t.Fatal(err)
	}
	c, err := loader.LoadFile(filepath.Join(out, "cnmsql-1.2.3.tgz"))
	if err != nil {
		t.Fatal(err)
	}
	monitoring, _ := c.Values["monitoring"].(map[string]any)
	if monitoring["runbookBaseURL"] != repository+"/blob/v1.2.3" || c.Metadata.Home != repository {
		t.Errorf("%+v, %v", c.Metadata, monitoring)
	}
}

func TestImageWithoutTagIsRejected(t *testing.T) {
	for _, image := range []string{"", "operator", "registry:5000/operator", "operator:", "operator@sha256:00"} {
		if err := run("../cnmsql", release{version: "v1.0.0", image: image}, t.TempDir()); err == nil {
			t.Errorf("accepted: %q", image)
		}
	}
}
