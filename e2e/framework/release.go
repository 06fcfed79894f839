package framework

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Release is the operator of an earlier commit, with its image on the lab's nodes.
type Release struct {
	Image string
	// Manifests is the folder for kubectl apply -k.
	Manifests string
}

// LoadRelease builds a commit, or the last release if that is empty, and loads its image. It writes that commit's own
// manifests to the empty folder work.
func (e *Environment) LoadRelease(ctx context.Context, commit, work string) (Release, error) {
	built, err := run(ctx, nil, filepath.Join(e.Lab.root(), "internal", "released", "build.sh"), commit)
	if err != nil {
		return Release{}, err
	}
	built = strings.TrimSpace(built)
	tag, archive, config := fmt.Sprintf("release-%.7s", filepath.Base(built)), filepath.Join(work, "operator.tar"), filepath.Join(work, "config")
	r := Release{Image: "cnmsql/operator:" + tag, Manifests: filepath.Join(config, "default")}
	if _, err := run(ctx, nil, e.Lab.Script, "image", "--user", "65532:65532", archive, r.Image, "/operator",
		"/operator="+filepath.Join(built, "operator"), "/instance="+filepath.Join(built, "instance")); err != nil {
		return r, err
	}
	if err := e.Lab.Load(ctx, archive); err != nil {
		return r, err
	}
	if _, err := run(ctx, nil, "cp", "-R", filepath.Join(built, "config"), config); err != nil {
		return r, err
	}
	file := filepath.Join(config, "manager", "kustomization.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		return r, err
	}
	return r, os.WriteFile(file, []byte(strings.Replace(string(text), "newTag: dev", "newTag: "+tag, 1)), 0o600)
}

// InstallRelease applies a release's manifests. Call RemoveOperator first.
func (e *Environment) InstallRelease(ctx context.Context, r Release) error {
	if _, err := e.Kubectl(ctx, "apply", "-k", r.Manifests); err != nil {
		return err
	}
	return e.OperatorReady(ctx)
}

// RemoveOperator removes the checkout's operator, and keeps the CRDs.
func (e *Environment) RemoveOperator(ctx context.Context) error {
	// First, so that no operator runs without its permissions.
	if err := e.ScaleOperator(ctx, 0); err != nil {
		return err
	}
	_, err := e.Kubectl(ctx, "delete", "--ignore-not-found", "--timeout=3m", "-k", filepath.Join(e.Lab.root(), "config", "operator"))
	return err
}
