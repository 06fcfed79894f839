package v1alpha1

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/limitrange"
	"cnmsql.co/operator/internal/proxy/proxypatch"
	"cnmsql.co/operator/webhooks/validate"
)

// Injection fails closed, because the application would start without its database. It selects only new Pods with the
// label, so that no other Pod depends on a running operator.
//
// +kubebuilder:webhook:name=proxy.pods.mysql.cnmsql.co,path=/mutate-v1-pod,mutating=true,failurePolicy=fail,groups="",versions=v1,resources=pods,verbs=create,serviceName=operator-webhook,admissionReviewVersions=v1,matchPolicy=Equivalent,reinvocationPolicy=Never,sideEffects=None,timeoutSeconds=5,patch=`{"namespaceSelector":{"matchExpressions":[{"key":"kubernetes.io/metadata.name","operator":"NotIn","values":["kube-system","kube-node-lease"]}]},"rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":["pods"],"scope":"Namespaced"}],"objectSelector":{"matchExpressions":[{"key":"mysql.cnmsql.co/proxy","operator":"Exists"}]}}`

const pathInject = "/mutate-v1-pod"

// SetupProxyInjection serves the webhook that adds the proxy sidecar to Pods with api.LabelProxy. image is the operator's.
func SetupProxyInjection(mgr manager.Manager, image string) {
	mgr.GetWebhookServer().Register(pathInject, oneRequestEach(injection(newClient(mgr), image)))
}

func injection(objects client.Reader, image string) *admission.Webhook {
	w := &admission.Webhook{Handler: injector{objects: objects, image: image}}
	return enforceLimits(&corev1.Pod{}, w.WithRecoverPanic(true))
}

// injector reads only in the Pod's namespace. It mounts none of the operator's own keys, because a user may be allowed to
// set a Pod's annotations but not its volumes.
type injector struct {
	objects client.Reader
	image   string
}

// Handle implements admission.Handler.
func (i injector) Handle(ctx context.Context, request admission.Request) admission.Response {
	pod := &corev1.Pod{}
	if err := json.Unmarshal(request.Object.Raw, pod); err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	pod.Namespace = request.Namespace
	response, err := i.inject(ctx, pod)
	if problem, is := errors.AsType[*proxypatch.Problem](err); is {
		response = admission.Denied("cannot add the proxy sidecar: " + problem.Error())
		response.Result.Details = &metav1.StatusDetails{Causes: []metav1.StatusCause{
			{Type: metav1.CauseTypeFieldValueInvalid, Field: problem.Setting, Message: problem.Error()},
		}}
	} else if err != nil {
		return admission.Errored(http.StatusInternalServerError, err)
	}
	return response
}

func (i injector) inject(ctx context.Context, pod *corev1.Pod) (none admission.Response, err error) {
	s, err := proxypatch.Requested(pod, i.image)
	if err != nil {
		return none, err
	}
	// Replacing it would lose the accounts and arguments of its patch.
	if c := proxypatch.Find(pod, s.Cluster); c != nil {
		return admission.Allowed("").WithWarnings(fmt.Sprintf(
			"the sidecar %s is kept as it is: remove it and its volume to get the operator's version and the annotations' settings", c.Name)), nil
	}
	local := s.Cluster.Namespace == pod.Namespace
	if local {
		if err := i.readCluster(ctx, s); err != nil {
			return none, err
		}
	}
	more, err := s.Additions(&pod.Spec)
	if err != nil {
		return none, err
	}
	if s.Size.Cpu().IsZero() {
		limitrange.FitCPU(ctx, i.objects, pod.Namespace, more.InitContainers[0].Resources.Requests)
	}
	// A new Cluster's Secrets are about to be generated, and the kubelet waits for them.
	warnings, err := i.checkSecrets(ctx, pod.Namespace, s, local && !s.Cluster.Established())
	if err != nil {
		return none, err
	}
	// Encoding the Pod again would drop the fields of a newer Kubernetes.
	return admission.Patched("", slices.Concat(
		insert("/spec/initContainers", "0", pod.Spec.InitContainers, more.InitContainers),
		insert("/spec/volumes", "-", pod.Spec.Volumes, more.Volumes),
		insert("/spec/imagePullSecrets", "-", pod.Spec.ImagePullSecrets, more.ImagePullSecrets),
	)...).WithWarnings(warnings...), nil
}

func (i injector) readCluster(ctx context.Context, s *proxypatch.Sidecar) error {
	key := client.ObjectKeyFromObject(s.Cluster)
	switch err := i.objects.Get(ctx, key, s.Cluster); {
	case apierrors.IsNotFound(err):
		return proxypatch.Problemf(api.LabelProxy, ": there is no Cluster %s in namespace %s; create it, correct the label, or set the annotation %snamespace",
			key.Name, key.Namespace, proxypatch.Annotations)
	case err != nil:
		return fmt.Errorf("reading the Cluster %s for the proxy sidecar: %w", key, err)
	}
	user, secret := validate.ApplicationAccount(s.Cluster)
	return s.Inherit(proxypatch.Annotations, user, secret)
}

func (i injector) checkSecrets(ctx context.Context, namespace string, s *proxypatch.Sidecar, mayLack bool) (warnings []string, err error) {
	for _, m := range s.Mounts() {
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: m.Secret}}
		// What a missing Secret will hold is unknown, so its name decides.
		mayWait := mayLack && (m.Secret == s.Cluster.AppSecretName() || !operatorSecretName.MatchString(m.Secret))
		switch err := i.objects.Get(ctx, client.ObjectKeyFromObject(secret), secret); {
		case m.Secret != s.Cluster.TrustSecretName() && holdsOperatorKeys(s.Cluster, secret):
			return nil, proxypatch.Problemf(m.Setting(proxypatch.Annotations),
				": the Secret %s has the operator's own credentials; name the Secret of your application's account or certificate", m.Secret)
		case apierrors.IsNotFound(err) && mayWait:
			warnings = append(warnings, fmt.Sprintf("the Pod starts once the Secret %s exists", m.Secret))
			continue
		case apierrors.IsNotFound(err):
			return nil, proxypatch.Problemf(m.Setting(proxypatch.Annotations), ": there is no Secret %s in namespace %s; create or copy it, or correct the name",
				m.Secret, namespace)
		case err != nil:
			return nil, fmt.Errorf("reading the Secret %s for the proxy sidecar: %w", m.Secret, err)
		}
		if err := m.Check(proxypatch.Annotations, secret); err != nil {
			return nil, err
		}
	}
	return warnings, nil
}

// insert adds items at an index of a list that may be absent.
func insert[T any](path, index string, list, items []T) (patch []jsonpatch.Operation) {
	if len(list) == 0 && len(items) > 0 {
		return []jsonpatch.Operation{jsonpatch.NewOperation("add", path, items)}
	}
	for _, item := range items {
		patch = append(patch, jsonpatch.NewOperation("add", path+"/"+index, item))
	}
	return patch
}
