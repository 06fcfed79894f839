package scope

import (
	"context"
	"fmt"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	eventsclient "k8s.io/client-go/kubernetes/typed/events/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/recorder"

	"cnmsql.co/operator/controllers/runtime/queue"
)

// NamespaceGuard returns mgr with a client that stops creating objects in a terminating namespace, and with event recorders
// that drop the events which such a namespace refuses. They merge only events with the same note. A new event
// keeps its time, but is stored only after a surge of failovers.
func NamespaceGuard(mgr manager.Manager, failovers *queue.SurgeTracker) (manager.Manager, error) {
	eventsAPI, err := eventsclient.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return nil, fmt.Errorf("creating the client for events: %w", err)
	}
	g := &guardedManager{
		Manager: mgr,
		client:  &guardedClient{Client: mgr.GetClient(), now: time.Now, refusals: map[string]refusal{}},
		events:  broadcaster{events.NewBroadcaster(sink{&events.EventSinkImpl{Interface: eventsAPI}, failovers})},
	}
	if err := mgr.Add(g.events); err != nil {
		return nil, fmt.Errorf("adding the event broadcaster: %w", err)
	}
	return g, nil
}

type guardedManager struct {
	manager.Manager
	client client.Client
	events broadcaster
}

// GetClient implements manager.Manager.
func (g *guardedManager) GetClient() client.Client { return g.client }

// GetEventRecorder implements manager.Manager.
func (g *guardedManager) GetEventRecorder(name string) recorder.EventRecorder {
	return notedRecorder{g.events.NewRecorder(g.GetScheme(), name).(recorder.EventRecorder)}
}

// broadcaster replaces the manager's own, which logs every refused event as an error.
type broadcaster struct{ events.EventBroadcaster }

// NeedLeaderElection is false, so that the broadcaster starts before the controllers and stops after them.
func (broadcaster) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (b broadcaster) Start(ctx context.Context) error {
	if err := b.StartRecordingToSinkWithContext(ctx); err != nil {
		return fmt.Errorf("recording events: %w", err)
	}
	<-ctx.Done()
	return nil
}

type sink struct {
	events.EventSink
	failovers *queue.SurgeTracker
}

// Create reports an event that a terminating namespace refuses as stored.
func (s sink) Create(ctx context.Context, event *eventsv1.Event) (*eventsv1.Event, error) {
	s.failovers.Wait(ctx) // each event has its own goroutine
	stored, err := s.EventSink.Create(ctx, withoutChecksum(event))
	if NamespaceRefused(err) {
		return event, nil
	}
	return stored, err
}
