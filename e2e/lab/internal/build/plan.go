package build

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
)

// defaultKubernetes is the newest packaged version.
const defaultKubernetes = "1.34"

// packagedVersions are the releases of Kubernetes that conda-forge has, by minor version.
var packagedVersions = map[string]string{"1.33": "1.33.4", "1.34": "1.34.3"}

// plan is where each program of a lab comes from.
type plan struct {
	// kubernetes is the full version.
	kubernetes string
	downloads  []download
	parts      []part
}

// KubernetesRelease returns the full version that a value of KUBERNETES_VERSION selects: 1.33.4 for 1.33.
func KubernetesRelease(want string) (string, error) {
	releases := maps.Clone(packagedVersions)
	releases[series(kubernetesVersion)] = kubernetesVersion
	for minor, full := range releases {
		if v := strings.TrimPrefix(want, "v"); v == minor || v == full {
			return full, nil
		}
	}
	return "", fmt.Errorf("KUBERNETES_VERSION=%s is not available: use one of %s", want, strings.Join(slices.Sorted(maps.Keys(releases)), ", "))
}

// choose prefers packages to compiling. An empty want is the default version, or the compiled one if that is not available.
func choose(want string, available func(download) bool) (plan, error) {
	p := plan{kubernetes: kubernetesVersion, downloads: []download{containerRuntime}, parts: []part{apps, addons}}
	if want == "" && available(packagedKubernetes(packagedVersions[defaultKubernetes])) {
		want = defaultKubernetes
	}
	if want != "" {
		var err error
		if p.kubernetes, err = KubernetesRelease(want); err != nil {
			return plan{}, err
		}
	}
	switch d := packagedKubernetes(p.kubernetes); {
	case p.kubernetes == kubernetesVersion:
		p.parts = append(p.parts, compiledKubernetes)
	case available(d):
		p.downloads = append(p.downloads, d, packagedEtcd)
	default:
		return plan{}, fmt.Errorf("KUBERNETES_VERSION=%s needs micromamba on the PATH: install it, or unset the variable to compile %s",
			want, kubernetesVersion)
	}
	if available(packagedCoreDNS) {
		p.downloads = append(p.downloads, packagedCoreDNS)
	} else {
		p.parts = append(p.parts, compiledCoreDNS)
	}
	return p, nil
}

// available reports whether a download from conda-forge is in the cache or can be fetched.
func (b *builder) available(d download) bool {
	kind, k, err := b.place(d)
	return hasMicromamba() || (err == nil && b.cache.has(kind, k))
}

func hasMicromamba() bool {
	_, err := exec.LookPath("micromamba")
	return err == nil
}
