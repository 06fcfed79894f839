package cmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// checkOfManifest prepares the check of the named Cluster of a manifest, or of its only one.
func checkOfManifest(ctx context.Context, o Options, name, file string) (*sourceCheck, error) {
	objects, err := readManifest(o, file)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", file, err)
	}
	clusters := slices.DeleteFunc(slices.Clone(objects), func(u *unstructured.Unstructured) bool {
		return u.GroupVersionKind() != api.GroupVersion.WithKind("Cluster") || name != "" && u.GetName() != name
	})
	switch {
	case len(clusters) == 0:
		return nil, fmt.Errorf("%s has no Cluster of %s%s", file, api.GroupVersion, parenthesized(name))
	case len(clusters) > 1:
		return nil, fmt.Errorf("%s has several Clusters: specify one", file)
	}
	c, namespace, err := o.Connect()
	if err != nil {
		return nil, err
	}
	u := clusters[0]
	u.SetNamespace(cmp.Or(u.GetNamespace(), namespace))
	k := &sourceCheck{request: &request{o, c, client.ObjectKeyFromObject(u)}, given: map[string]*corev1.Secret{}}
	if k.subject, err = dryRun(ctx, c, u); err != nil {
		return nil, err
	}
	for _, u := range objects {
		if u.GroupVersionKind() == corev1.SchemeGroupVersion.WithKind("Secret") && cmp.Or(u.GetNamespace(), namespace) == k.cluster.Namespace {
			if k.given[u.GetName()], err = secretOf(u); err != nil {
				return nil, err
			}
		}
	}
	return k, nil
}

func readManifest(o Options, file string) ([]*unstructured.Unstructured, error) {
	raw, err := readAll(o, file)
	if err != nil {
		return nil, err
	}
	const lookAhead = 4096 // bytes in which JSON is told from YAML
	var objects []*unstructured.Unstructured
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(raw), lookAhead); ; {
		u := &unstructured.Unstructured{}
		switch err := decoder.Decode(&u.Object); {
		case errors.Is(err, io.EOF):
			return objects, nil
		case err != nil:
			return nil, err
		}
		objects = append(objects, u)
	}
}

// dryRun returns the Cluster that applying u would store, after admission has expanded, defaulted and validated it.
func dryRun(ctx context.Context, c client.Client, u *unstructured.Unstructured) (*api.Cluster, error) {
	strict := client.FieldValidation(metav1.FieldValidationStrict)
	err := c.Get(ctx, client.ObjectKeyFromObject(u), &api.Cluster{})
	switch {
	case apierrors.IsNotFound(err):
		err = c.Create(ctx, u, client.DryRunAll, strict, fieldOwner)
	case err == nil:
		err = c.Patch(ctx, u, client.Merge, client.DryRunAll, strict, fieldOwner)
	default:
		return nil, unread(err, u.GetNamespace())
	}
	if err != nil {
		return nil, fmt.Errorf("the API server would refuse the Cluster %s: %w", u.GetName(), err)
	}
	stored := &api.Cluster{}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, stored); err != nil {
		return nil, fmt.Errorf("decoding the Cluster %s: %w", u.GetName(), err)
	}
	return stored, nil
}

// secretOf merges stringData into data, as the API server does.
func secretOf(u *unstructured.Unstructured) (*corev1.Secret, error) {
	s := &corev1.Secret{}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, s) != nil { // the error could quote a value
		return nil, fmt.Errorf("the Secret %s is invalid: data needs base64 values, and stringData needs strings", u.GetName())
	}
	if s.Data == nil {
		s.Data = map[string][]byte{}
	}
	for key, value := range s.StringData {
		s.Data[key] = []byte(value)
	}
	return s, nil
}
