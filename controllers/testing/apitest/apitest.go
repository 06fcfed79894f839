// Package apitest runs a real API server with the operator's CRDs for tests of controllers.
//
// There is no kubelet, Job controller or garbage collector: a test plays their part, for example with FinishJob.
package apitest

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/go-logr/logr"
	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/testing/manifests"
	"cnmsql.co/operator/internal/protocol"
)

// Server is a running API server.
type Server struct {
	// Client is an administrator's, without a cache.
	Client client.Client
	// Config is an administrator's. Operator has exactly the permissions of config/rbac/role.yaml.
	Config, Operator *rest.Config
	Scheme           *runtime.Scheme
}

// Start runs an API server until the test ends. That takes some seconds, so share one among subtests, each with its
// own Namespace. It skips the test unless KUBEBUILDER_ASSETS names a directory with etcd and kube-apiserver.
func Start(t testing.TB) *Server {
	if os.Getenv("KUBEBUILDER_ASSETS") == "" {
		t.Skip("KUBEBUILDER_ASSETS is not set")
	}
	ctrl.SetLogger(logr.Discard())
	s := &Server{Scheme: runtime.NewScheme()}
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, api.AddToScheme, cmv1.AddToScheme, snapshotv1.AddToScheme} {
		must(t, add(s.Scheme))
	}
	crds, err := manifests.Path("crd/bases")
	must(t, err)
	env := &envtest.Environment{
		CRDDirectoryPaths: []string{crds}, ErrorIfCRDPathMissing: true,
		UseExistingCluster: new(false), ControlPlaneStartTimeout: startTimeout, ControlPlaneStopTimeout: startTimeout,
	}
	env.ControlPlane.GetAPIServer().Configure().Append("enable-admission-plugins", "OwnerReferencesPermissionEnforcement")
	env.CRDInstallOptions.MaxTime = startTimeout
	s.Config, err = env.Start()
	t.Cleanup(func() { _ = env.Stop() })
	must(t, err)
	s.Client, err = client.New(s.Config, client.Options{Scheme: s.Scheme})
	must(t, err)
	s.bindOperator(t)
	user, err := env.AddUser(envtest.User{Name: "operator"}, s.Config)
	must(t, err)
	s.Operator = user.Config()
	return s
}

const startTimeout = 2 * time.Minute

func (s *Server) bindOperator(t testing.TB) {
	role, err := manifests.Role()
	must(t, err)
	s.Create(t, role, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: role.Name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role.Name},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: "operator"}},
	})
}

// Namespace creates a namespace that enforces the restricted Pod security standard, and returns its name.
func (s *Server) Namespace(t testing.TB) string {
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		GenerateName: "test-", Labels: map[string]string{"pod-security.kubernetes.io/enforce": "restricted"},
	}}
	s.Create(t, ns)
	return ns.Name
}

// Create creates the objects.
func (s *Server) Create(t testing.TB, objects ...client.Object) {
	for _, o := range objects {
		must(t, s.Client.Create(t.Context(), o))
	}
}

// Run runs a manager with the operator's permissions and cache until the test ends. setup adds the controllers.
func (s *Server) Run(t testing.TB, setup func(ctrl.Manager) error, namespaces ...string) {
	cache, err := scope.Cache(namespaces...)
	must(t, err)
	mgr, err := ctrl.NewManager(s.Operator, ctrl.Options{
		Scheme: s.Scheme, Cache: cache, Metrics: server.Options{BindAddress: "0"},
		Controller: config.Controller{SkipNameValidation: new(true)},
	})
	must(t, err)
	must(t, setup(mgr))
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Errorf("running the manager: %v", err)
		}
	})
}

// RunJob gives a Job a running Pod, unless it has one, and returns that Pod. It has no IP address.
func (s *Server) RunJob(t testing.TB, namespace, name string) *corev1.Pod {
	job := &batchv1.Job{}
	must(t, s.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, job))
	pod := &corev1.Pod{}
	if s.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name + "-pod"}, pod) == nil {
		return pod
	}
	pod = &corev1.Pod{ObjectMeta: job.Spec.Template.ObjectMeta, Spec: job.Spec.Template.Spec}
	pod.Namespace, pod.Name = namespace, name+"-pod"
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))}
	s.Create(t, pod)
	s.setState(t, pod, corev1.PodRunning, corev1.ContainerState{Running: &corev1.ContainerStateRunning{}})
	return pod
}

// FinishJob lets a Job's Pod exit with the result, and updates the Job as its controller would, to trigger watches.
func (s *Server) FinishJob(t testing.TB, namespace, name string, result protocol.JobResult) {
	message, err := json.Marshal(result)
	must(t, err)
	phase, exit := corev1.PodSucceeded, &corev1.ContainerStateTerminated{Message: string(message)}
	if result.Failure != nil {
		phase, exit.ExitCode = corev1.PodFailed, 1
	}
	s.setState(t, s.RunJob(t, namespace, name), phase, corev1.ContainerState{Terminated: exit})
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	touch := client.RawPatch(client.Merge.Type(), []byte(`{"status":{"ready":0}}`))
	must(t, client.IgnoreNotFound(s.Client.Status().Patch(t.Context(), job, touch)))
}

// EvictJob ends a Job's Pod as the kubelet does under node pressure.
func (s *Server) EvictJob(t testing.TB, namespace, name string) {
	pod := s.RunJob(t, namespace, name)
	pod.Status.Reason = "Evicted"
	s.setState(t, pod, corev1.PodFailed, corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}})
}

// Task is the content of a Job's Secret.
func (s *Server) Task(t testing.TB, namespace, name string) protocol.Job {
	secret := &corev1.Secret{}
	must(t, s.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, secret))
	var job protocol.Job
	must(t, json.Unmarshal(secret.Data[filepath.Base(protocol.JobFile)], &job))
	return job
}

func (s *Server) setState(t testing.TB, pod *corev1.Pod, phase corev1.PodPhase, state corev1.ContainerState) {
	pod.Status.Phase = phase
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: pod.Spec.Containers[0].Name, State: state}}
	must(t, s.Client.Status().Update(t.Context(), pod))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
