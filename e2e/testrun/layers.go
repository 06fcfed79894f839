package main

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"cnmsql.co/operator/e2e/internal/progress"
)

// layer is a step of make test.
type layer struct {
	step
	title string
	// needs are made before any layer starts.
	needs []progress.Target
	// background layers only use the processors. They run in turn and yield to the others, whose servers have timeouts.
	background bool
	// unavailable is why this platform cannot run the layer, with the remedy.
	unavailable string
}

// platform is what decides where the tests' servers come from.
type platform struct {
	linux, amd64, debian bool
	micromamba, promtool bool // on the PATH
	envtestAssets        bool // the user has set KUBEBUILDER_ASSETS
	serverChosen         bool // the user has set MYSQL_VERSION
}

//nolint:forbidigo // the variables of make test
func thisPlatform() platform {
	release, _ := os.ReadFile("/etc/os-release")
	_, noMicromamba := exec.LookPath("micromamba")
	_, noPromtool := exec.LookPath("promtool")
	return platform{
		linux: runtime.GOOS == "linux", amd64: runtime.GOARCH == "amd64", debian: slices.Contains(strings.Fields(string(release)), "ID=debian"),
		micromamba: noMicromamba == nil, promtool: noPromtool == nil,
		envtestAssets: os.Getenv("KUBEBUILDER_ASSETS") != "", serverChosen: os.Getenv("MYSQL_VERSION") != "",
	}
}

// layersFor returns the layers of make test, also those that the platform cannot run.
func layersFor(p platform) []layer {
	layers := []layer{mysqlLayer(p), envtestLayer(p)}
	var others []string
	for _, l := range layers {
		if l.unavailable == "" {
			others = append(others, l.name)
		}
	}
	unit := layer{
		step: step{name: "unit", make: "test-unit OTHER_LAYERS=" + strings.Join(others, ",")}, title: "unit tests", background: true,
		needs: []progress.Target{{Title: "download Go modules", Args: "test-modules"}, {Title: "compile", Args: "test-compile"}},
	}
	sim := layer{step: step{name: "sim", make: "test-sim", plain: true}, title: "simulators", background: true}
	alerts := layer{
		step: step{name: "alerts", make: "test-alerts"}, title: "alert rules", background: true,
		needs: []progress.Target{{Title: "install promtool", Args: "promtool"}},
	}
	if !p.debian && !p.promtool {
		alerts.unavailable = "put promtool on the PATH"
	}
	if !p.linux {
		layers = append(layers, layer{title: "unit tests of the instance manager, the manual and the lab", unavailable: "they need Linux"})
	}
	return append(layers, unit, sim, alerts)
}

func mysqlLayer(p platform) layer {
	l, version := layer{title: "real mysqld and S3 server"}, ""
	switch {
	case !p.linux || !p.amd64:
		l.unavailable = "the servers need Linux on amd64"
	case p.debian || p.serverChosen:
	case p.micromamba:
		l.title, version = "real mysqld (8.4 from conda-forge) and S3 server", " MYSQL_VERSION=8.4"
	default:
		l.unavailable = "put micromamba on the PATH, or use Debian"
	}
	l.step = step{name: "mysql", make: "test-mysql" + version}
	l.needs = []progress.Target{{Title: "install mysqld", Args: "test-server" + version}, {Title: "install an S3 server", Args: "s3-server"}}
	return l
}

func envtestLayer(p platform) layer {
	l := layer{step: step{name: "envtest", make: "test-envtest"}, title: "real API server (envtest)"}
	switch {
	case p.envtestAssets:
	case !p.linux || !p.amd64:
		l.unavailable = "set KUBEBUILDER_ASSETS, for example with setup-envtest"
	case p.micromamba:
		l.needs = []progress.Target{{Title: "install the API server", Args: "bin/envtest"}}
	default:
		l.needs = []progress.Target{{Title: "build the API server (much faster with micromamba)", Args: "bin/envtest"}}
	}
	return l
}
