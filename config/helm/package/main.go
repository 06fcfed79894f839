// Command package makes the chart's archive for one image of the operator.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/Masterminds/semver/v3"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
)

func main() {
	version := flag.String("version", "", "`version` of the operator, as git describe tells it")
	image := flag.String("image", "", "`image` of the operator, with its tag")
	out := flag.String("out", ".", "`folder` for the archive")
	flag.Parse()
	if err := run(flag.Arg(0), *version, *image, *out); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func run(directory, version, image, out string) error {
	c, err := loader.LoadDir(directory)
	if err != nil {
		return fmt.Errorf("loading the chart: %w", err)
	}
	if err := stamp(c, version, image); err != nil {
		return err
	}
	file, err := chartutil.Save(c, out)
	if err != nil {
		return fmt.Errorf("writing the archive: %w", err)
	}
	_, err = fmt.Fprintln(os.Stdout, file, "installs", image)
	return err
}

// stamp gives the chart its version, and the image that it installs by default. A version of git that is none to Helm
// becomes a prerelease of nothing.
func stamp(c *chart.Chart, version, image string) error {
	repository, tag, tagged := cutTag(image)
	if !tagged {
		return fmt.Errorf("the image %q has no tag: name it as repository:tag", image)
	}
	v, err := semver.StrictNewVersion(strings.TrimPrefix(version, "v"))
	if err != nil {
		if v, err = semver.StrictNewVersion("0.0.0-git-" + version); err != nil {
			return fmt.Errorf("version %q: %w", version, err)
		}
	}
	c.Metadata.Version, c.Metadata.AppVersion = v.String(), tag
	const field = "repository: "
	given, _ := c.Values["image"].(map[string]any)
	before, _ := given["repository"].(string)
	for _, f := range c.Raw {
		if f.Name == chartutil.ValuesfileName && strings.Count(string(f.Data), field+before+"\n") == 1 {
			f.Data = []byte(strings.Replace(string(f.Data), field+before+"\n", field+repository+"\n", 1))
			return nil
		}
	}
	return errors.New("values.yaml does not name the image where it is to be replaced")
}

// cutTag takes the tag off an image; a colon before a slash is that of a registry's port.
func cutTag(image string) (repository, tag string, tagged bool) {
	i := strings.LastIndex(image, ":")
	if i < 0 || strings.Contains(image[i:], "/") || strings.Contains(image, "@") {
		return image, "", false
	}
	return image[:i], image[i+1:], image[i+1:] != "" && image[:i] != ""
}
