package scope

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// eventServer reports each write of an event.
type eventServer struct {
	events.EventSink
	writes chan string
}

func (s eventServer) Create(_ context.Context, e *eventsv1.Event) (*eventsv1.Event, error) {
	s.writes <- e.Action + ": " + e.Note
	return e, nil
}

func (s eventServer) Patch(_ context.Context, e *eventsv1.Event, _ []byte) (*eventsv1.Event, error) {
	s.writes <- "repeated: " + e.Note
	return e, nil
}

type schemeManager struct{ manager.Manager }

func (schemeManager) GetScheme() *runtime.Scheme { return scheme.Scheme }

func TestOnlyEventsWithTheSameNoteAreMerged(t *testing.T) {
	g, server := NewWithT(t), eventServer{writes: make(chan string, 3)}
	mgr := &guardedManager{Manager: schemeManager{}, events: broadcaster{events.NewBroadcaster(sink{EventSink: server})}}
	g.Expect(mgr.events.StartRecordingToSinkWithContext(t.Context())).To(Succeed())
	about := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}}
	for _, name := range []string{"c1-2", "c1-3", "c1-3"} {
		mgr.GetEventRecorder("test").Eventf(about, nil, corev1.EventTypeWarning, "InstanceFenced", "Fence", "%s is fenced", name)
	}
	g.Expect([]string{<-server.writes, <-server.writes, <-server.writes}).
		To(ConsistOf("Fence: c1-2 is fenced", "Fence: c1-3 is fenced", "repeated: c1-3 is fenced"))
}
