package framework

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// ProxyOptions describe the Pod of a Proxy.
type ProxyOptions struct {
	// Name is the Pod's. Default: app.
	Name string
	// Node, if set, keeps the Pod on that node, even while the node is lost.
	Node string
	// Flags are for kubectl cnmsql proxy patch. They must not change the ports.
	Flags []string
}

// Proxy is the sidecar in a Pod that otherwise sleeps. Clients on this computer take the application's place.
type Proxy struct {
	Pod client.ObjectKey

	e         *Environment
	uid       types.UID
	container Container
	lastPID   atomic.Int64
}

// StartProxy creates a Pod with the plugin's patch in the Cluster's namespace, in place of an earlier one. It returns
// once the sidecar has found the primary.
func (e *Environment) StartProxy(ctx context.Context, cluster client.ObjectKey, o ProxyOptions) (*Proxy, error) {
	pod, err := e.proxyPod(ctx, cluster, o)
	if err != nil {
		return nil, fmt.Errorf("building the sidecar's Pod: %w", err)
	}
	p := &Proxy{Pod: client.ObjectKeyFromObject(pod), e: e}
	if err := p.Delete(ctx); err != nil {
		return nil, err
	}
	if err := e.Client.Create(ctx, pod); err != nil {
		return nil, fmt.Errorf("creating Pod %s: %w", p.Pod, err)
	}
	p.uid = pod.UID
	return p, Await(ctx, "the sidecar in "+p.Pod.String()+" to find the primary", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		_, unready := p.get(ctx, "/readyz")
		if err := e.Client.Get(ctx, p.Pod, pod); err != nil {
			return false, "", err
		}
		p.container = Container{Node: pod.Spec.NodeName, Namespace: pod.Namespace, Pod: pod.Name, Name: pod.Spec.InitContainers[0].Name}
		return unready == nil, fmt.Sprintf("%v; %v", unready, pod.Status.InitContainerStatuses), nil
	})
}

func (e *Environment) proxyPod(ctx context.Context, cluster client.ObjectKey, o ProxyOptions) (*corev1.Pod, error) {
	c, err := e.Cluster(ctx, cluster)
	if err != nil {
		return nil, err
	}
	text, err := e.Plugin(ctx, cluster.Namespace, append([]string{"proxy", "patch", cluster.Name, "--kind", "Pod"}, o.Flags...)...)
	if err != nil {
		return nil, err
	}
	patch, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	plain, err := json.Marshal(sleepingPod(cluster.Namespace, c.Spec.ImageName, o))
	if err != nil {
		return nil, err
	}
	pod := &corev1.Pod{}
	patched, err := strategicpatch.StrategicMergePatch(plain, patch, pod)
	if err != nil {
		return nil, err
	}
	return pod, json.Unmarshal(patched, pod)
}

func sleepingPod(namespace, image string, o ProxyOptions) *corev1.Pod {
	const arbitraryUID = int64(1000650000) // as OpenShift assigns
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: cmp.Or(o.Name, "app")},
		Spec: corev1.PodSpec{
			NodeName: o.Node, AutomountServiceAccountToken: new(false), TerminationGracePeriodSeconds: new(int64(0)),
			SecurityContext: &corev1.PodSecurityContext{RunAsUser: new(arbitraryUID)},
			Containers: []corev1.Container{{
				Name: "app", Image: image, Command: []string{"sleep", "1000000"},
				SecurityContext: &corev1.SecurityContext{
					RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
					SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
				},
			}},
		},
	}
	if o.Node != "" {
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	return pod
}

// Delete deletes the Pod, if it exists.
func (p *Proxy) Delete(ctx context.Context) error {
	return client.IgnoreNotFound(p.e.Client.Delete(ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: p.Pod.Namespace, Name: p.Pod.Name}}))
}

// Container selects the sidecar.
func (p *Proxy) Container() Container { return p.container }

// Through returns a copy that reaches the rw Service's name through a sidecar, without TLS. Other hosts stay direct.
func (d *Database) Through(p *Proxy) *Database {
	copied := *d
	copied.proxy = p
	return &copied
}

// Beside returns a copy that connects from the sidecar's Pod, but not through the sidecar. Unlike a partitioned node, its
// Pods still have a route to Services. It works only on the lab, and needs Resolve.
func (d *Database) Beside(p *Proxy) *Database {
	copied := *d
	copied.dial = func(ctx context.Context, _, address string) (net.Conn, error) {
		namespace, err := p.NetNS()
		if err != nil {
			return nil, err
		}
		return dialInNamespace(ctx, namespace, address)
	}
	return &copied
}

// Dial connects to the sidecar's MySQL port. On the lab, that needs neither a relay nor the API server.
func (p *Proxy) Dial(ctx context.Context) (net.Conn, error) { return p.DialPort(ctx, "3306") }

// DialPort connects to a loopback port in the Pod.
func (p *Proxy) DialPort(ctx context.Context, port string) (net.Conn, error) {
	if p.e.existing != nil {
		return p.e.forwardToPod(ctx, p.Pod, port)
	}
	namespace, err := p.NetNS()
	if err != nil {
		return nil, err
	}
	return dialInNamespace(ctx, namespace, "127.0.0.1:"+port)
}

// Expose is Environment.Expose for the sidecar.
func (p *Proxy) Expose(ctx context.Context) (string, error) { return expose(ctx, p.Dial) }

// Metrics returns the sidecar's metrics as text.
func (p *Proxy) Metrics(ctx context.Context) (string, error) { return p.get(ctx, "/metrics") }

// Metric returns the sum of a metric's series.
func (p *Proxy) Metric(ctx context.Context, name string) (sum float64, err error) {
	text, err := p.Metrics(ctx)
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' '):]), 64)
			if err != nil {
				return 0, fmt.Errorf("reading %s: %w", name, err)
			}
			sum += value
		}
	}
	return sum, err
}

func (p *Proxy) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1"+path, nil)
	if err != nil {
		return "", err
	}
	c := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return p.DialPort(ctx, "9306") },
	}}
	response, err := c.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", path, response.Status, text)
	}
	return string(text), err
}
