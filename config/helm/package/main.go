// Command package builds the chart's archive for a given operator image.
package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/Masterminds/semver/v3"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
)

func main() {
	var r release
	flag.StringVar(&r.version, "version", "", "`version` of the operator, as git describe prints it")
	flag.StringVar(&r.image, "image", "", "`image` of the operator, with its tag")
	flag.StringVar(&r.repository, "repository", "", "`URL` of the source repository on GitHub, for links")
	out := flag.String("out", ".", "`directory` for the archive")
	flag.Parse()
	if err := run(flag.Arg(0), r, *out); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

// release is what the archive is built for. The repository may be empty.
type release struct{ version, image, repository string }

func run(directory string, r release, out string) error {
	c, err := loader.LoadDir(directory)
	if err != nil {
		return fmt.Errorf("loading the chart: %w", err)
	}
	if err := r.applyTo(c); err != nil {
		return err
	}
	file, err := chartutil.Save(c, out)
	if err != nil {
		return fmt.Errorf("writing the archive: %w", err)
	}
	_, err = fmt.Fprintln(os.Stdout, file, "installs", r.image)
	return err
}

// applyTo sets the chart's version, default image and links. Helm requires a semantic version, so any other becomes a
// prerelease of 0.0.0.
func (r release) applyTo(c *chart.Chart) error {
	image, tag, tagged := cutTag(r.image)
	if !tagged {
		return fmt.Errorf("the image %q has no tag: name it as repository:tag", r.image)
	}
	v, err := semver.StrictNewVersion(strings.TrimPrefix(r.version, "v"))
	if err != nil {
		if v, err = semver.StrictNewVersion("0.0.0-git-" + r.version); err != nil {
			return fmt.Errorf("version %q: %w", r.version, err)
		}
	}
	c.Metadata.Version, c.Metadata.AppVersion = v.String(), tag
	if r.repository != "" {
		c.Metadata.Home, c.Metadata.Sources = r.repository, []string{r.repository}
		if err := setDefault(c, "runbookBaseURL", r.repository+"/blob/"+r.version); err != nil {
			return err
		}
	}
	return setDefault(c, "repository", image)
}

// setDefault replaces the value of a key that occurs once in values.yaml. It edits the text to keep the comments.
func setDefault(c *chart.Chart, key, value string) error {
	line := regexp.MustCompile(`(?m)^( *` + key + `:) .*$`)
	for _, f := range c.Raw {
		if f.Name == chartutil.ValuesfileName && len(line.FindAll(f.Data, -1)) == 1 {
			f.Data = line.ReplaceAll(f.Data, []byte("$1 "+value))
			return nil
		}
	}
	return fmt.Errorf("values.yaml must have the key %s exactly once", key)
}

// cutTag splits an image into its repository and tag. A colon before a slash belongs to the registry's port.
func cutTag(image string) (repository, tag string, tagged bool) {
	i := strings.LastIndex(image, ":")
	if i < 0 || strings.Contains(image[i:], "/") || strings.Contains(image, "@") {
		return image, "", false
	}
	return image[:i], image[i+1:], image[i+1:] != "" && image[:i] != ""
}
