package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/plugin/control"
)

func sourceSecret() *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "west"}, Data: map[string][]byte{"password": []byte("hunter")}}
}

func noProblems(context.Context, protocol.SourceAccess, source.Requirements, source.Dialer) []protocol.SourceProblem {
	return nil
}

// aService routes port 3306 to port 3307 of the Pods. It also has an endpoint that is not ready.
func aService(namespace, name string, pods ...string) []client.Object {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: map[string]string{discoveryv1.LabelServiceName: name}},
		Ports:      []discoveryv1.EndpointPort{{Name: new("admin"), Port: new(int32(1))}, {Name: new("mysql"), Port: new(int32(3307))}},
	}
	for _, pod := range append([]string{"unready"}, pods...) {
		slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{
			Addresses: []string{"192.0.2.1"}, Hostname: &pod, TargetRef: &corev1.ObjectReference{Kind: "Pod", Name: pod},
			Conditions: discoveryv1.EndpointConditions{Ready: new(pod != "unready")},
		})
	}
	return []client.Object{slice, &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "mysql", Port: 3306}}},
	}}
}

func TestReplicaCheckReachesAServiceThroughItsPod(t *testing.T) {
	for host, want := range map[string]string{
		"old":                             "Pod a/old-0",
		"OLD.a":                           "Pod a/old-0",
		"old-1.old":                       "Pod a/old-1",
		"west-rw.b.svc":                   "Pod b/west-1",
		"old-1.old.a.svc.cluster.local.":  "Pod a/old-1",
		"west-rw.b.svc.clusterset.local":  "from this computer",
		"db.invalid":                      "from this computer",
		"192.0.2.1":                       "from this computer",
		"missing.a.svc":                   "There is no Service missing",
		"standby-rw":                      "no ready endpoint",
		"unready.old.a.svc.cluster.local": "no ready endpoint",
	} {
		c := follow(storedCluster())
		c.Spec.ExternalClusters = west(host)
		objects := slices.Concat(aService("a", "old", "old-0", "old-1"), aService("b", "west-rw", "west-1"), aService("a", "standby-rw"))
		var out strings.Builder
		o := newWorld(t, append(objects, c, sourceSecret())...).options(&out)
		o.Dial, o.checkSource = metricsDialer(t), noProblems
		err := execute(t, o, "replica check")
		if !strings.Contains(out.String(), want) || (err != nil) != strings.Contains(out.String(), api.ReasonSourceUnreachable) {
			t.Errorf("%s: %q, %v", host, &out, err)
		}
	}
}

// refusingServer answers a connection with the error of a server that has no account for the client's address.
func refusingServer() net.Conn {
	ours, theirs := net.Pipe()
	go func() {
		_, _ = io.WriteString(theirs, "\x05\x00\x00\x00\xff\x6a\x04no")
		_ = theirs.Close()
	}()
	return ours
}

func TestReplicaCheckDistinguishesTheSourcesRefusalFromTheAPIServers(t *testing.T) {
	forbidden := apierrors.NewForbidden(corev1.Resource("pods"), "old-0", errors.New("no"))
	for want, failure := range map[string]error{api.ReasonSourceAccessDenied: nil, "not allowed to forward ports": forbidden} {
		c := follow(storedCluster())
		c.Spec.ExternalClusters = west("old")
		var out strings.Builder
		o := newWorld(t, append(aService("a", "old", "old-0"), c, sourceSecret())...).options(&out)
		o.Dial = func() (control.Dialer, error) {
			return func(_ context.Context, namespace, pod string, port int) (net.Conn, error) {
				if namespace != "a" || pod != "old-0" || port != 3307 {
					t.Errorf("forwarded to %s/%s:%d", namespace, pod, port)
				}
				if failure != nil {
					return nil, failure
				}
				return refusingServer(), nil
			}, nil
		}
		if err := execute(t, o, "replica check"); ExitCode(err) != ExitFailed || !strings.Contains(fmt.Sprint(&out, err), want) {
			t.Errorf("%q, %v; want %q", &out, err, want)
		}
	}
}

const (
	replicaManifest = `
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata: {name: new}
spec:
  instances: 2
  imageName: mysql:8.4
  replica: {source: west, seed: dump}
  externalClusters:
  - {name: west, connectionParameters: {host: db.west.invalid, user: repl, port: 3307, sslMode: REQUIRED}, password: {name: west, key: password}}
---
`
	secretManifest = "{apiVersion: v1, kind: Secret, metadata: {name: west}, stringData: {password: hunter-2}}\n"
)

func TestReplicaCheckOfAManifestListsEveryProblemAndCreatesNothing(t *testing.T) {
	w := newWorld(t, sourceSecret())
	var out strings.Builder
	o := w.options(&out)
	o.In = strings.NewReader(replicaManifest + secretManifest)
	o.checkSource = func(_ context.Context, a protocol.SourceAccess, want source.Requirements, _ source.Dialer) []protocol.SourceProblem {
		if a.Password != "hunter-2" || a.Port != 3307 || want.Seed != api.SeedDump || want.Server.Version.Minor != 4 {
			t.Errorf("checked %+v for %+v", a, want)
		}
		return []protocol.SourceProblem{{Reason: api.ReasonSourcePrivileges, Message: "GRANT"}, {Reason: api.ReasonSourceEngines, Message: "ALTER"}}
	}
	err := execute(t, o, "replica check -f -")
	if text := out.String(); ExitCode(err) != ExitFailed || !strings.Contains(text, "GRANT") || !strings.Contains(text, "ALTER") || strings.Contains(text, "hunter") {
		t.Errorf("%q, %v", text, err)
	}
	if w.exists("new", &api.Cluster{}) {
		t.Error("the Cluster was created")
	}
}

func TestReplicaCheckHeadsAWarningAsOne(t *testing.T) {
	var out strings.Builder
	o := newWorld(t, sourceSecret()).options(&out)
	o.In = strings.NewReader(replicaManifest + secretManifest)
	o.checkSource = func(context.Context, protocol.SourceAccess, source.Requirements, source.Dialer) []protocol.SourceProblem {
		return []protocol.SourceProblem{{Reason: api.ReasonSourceSettings, Message: "The source is a Galera node.", Warning: true}}
	}
	err := execute(t, o, "replica check -f -")
	if text := out.String(); err != nil || !strings.Contains(text, "Warning\n  The source is a Galera node.") || strings.Contains(text, api.ReasonSourceSettings) {
		t.Errorf("got %q and %v, want a warning without the reason of a refusal", text, err)
	}
}

func TestReplicaCheckRefusesWhatItCannotCheck(t *testing.T) {
	for want, text := range map[string]string{
		"has no Cluster":              secretManifest,
		"several Clusters":            replicaManifest + replicaManifest,
		"reading -":                   "a: [",
		"data needs base64":           replicaManifest + strings.Replace(secretManifest, "stringData", "data", 1),
		api.ReasonSourceSecretInvalid: replicaManifest,
	} {
		w := newWorld(t)
		w.in = strings.NewReader(text)
		w.expect("replica check -f -", ExitFailed, want)
	}
	c := follow(storedCluster())
	c.Spec.ExternalClusters[0].ConnectionParameters = nil
	newWorld(t, c).expect("replica check", ExitFailed, "no server to check")
}

func TestAClusterWithDataIsNotCheckedForSeeding(t *testing.T) {
	c := follow(storedCluster())
	if seed := requirements(c).Seed; seed != "" {
		t.Errorf("seed %q", seed)
	}
	c.Status = api.ClusterStatus{}
	if seed := requirements(c).Seed; seed != api.SeedClone {
		t.Errorf("before seeding: seed %q", seed)
	}
}

func TestReplicaCheckOfAWritableClusterReachesItsStandby(t *testing.T) {
	c := storedCluster()
	c.Spec.Replica, c.Spec.ExternalClusters = &api.ReplicaConfiguration{Source: "west", Enabled: new(false)}, west("west-rw.a")
	var out strings.Builder
	o := newWorld(t, slices.Concat(aService("a", "west-rw"), aService("a", "west-r", "west-1"), []client.Object{c, sourceSecret()})...).options(&out)
	o.Dial, o.checkSource = metricsDialer(t), noProblems
	if err := execute(t, o, "replica check"); err != nil || !strings.Contains(out.String(), "Pod a/west-1") {
		t.Errorf("%q, %v", &out, err)
	}
}

func TestReplicaCheckChecksTheServerOfAPendingImport(t *testing.T) {
	c := storedCluster()
	c.Status, c.Spec.ExternalClusters = api.ClusterStatus{}, west("old")
	c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: api.BackupReference{Source: "west"}}}}
	var out strings.Builder
	var asked source.Requirements
	o := newWorld(t, append(aService("a", "old", "old-0"), c, sourceSecret())...).options(&out)
	o.Dial = metricsDialer(t)
	o.checkSource = func(_ context.Context, _ protocol.SourceAccess, want source.Requirements, _ source.Dialer) []protocol.SourceProblem {
		asked = want
		return []protocol.SourceProblem{{Reason: api.ReasonSourceWritable}}
	}
	if err := execute(t, o, "replica check"); err == nil || !asked.Import || asked.Seed != api.SeedDump {
		t.Errorf("the check asked for %+v and returned %v, want a failed check of an import", asked, err)
	}
}

func TestReplicaCheckRefusesARootSecretWithoutThePasswordKey(t *testing.T) {
	for key, refused := range map[string]bool{"mysql-root-password": true, api.SecretKeyPassword: false} {
		c := storedCluster()
		c.Status, c.Spec.ExternalClusters = api.ClusterStatus{}, west("old")
		c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: api.BackupReference{Source: "west"}}}}
		c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "release"}
		root := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: "release"}, Data: map[string][]byte{key: []byte("old")}}
		var out strings.Builder
		o := newWorld(t, append(aService("a", "old", "old-0"), c, sourceSecret(), root)...).options(&out)
		o.Dial, o.checkSource = metricsDialer(t), noProblems
		err := execute(t, o, "replica check")
		if (err != nil) != refused || strings.Contains(out.String(), api.ReasonSecretIncomplete) != refused {
			t.Errorf("with the key %s, the check printed %q and returned %v; want a refusal: %t", key, &out, err, refused)
		}
	}
}
