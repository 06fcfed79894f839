package scope

import (
	"fmt"
	"hash/crc32"
	"strings"

	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/recorder"
)

// checksumMark separates an action from the checksum of its note.
const checksumMark = "\x00"

// notedRecorder keeps apart events that differ only in their note, such as those of one pass for two instances. The
// broadcaster would count the second as a repetition, and drop its note. It compares actions, so each gets a checksum of
// the note, which the sink removes.
type notedRecorder struct{ recorder.EventRecorder }

// Eventf implements recorder.EventRecorder.
func (r notedRecorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) { //nolint:revive // client-go fixes the signature
	r.AnnotatedEventf(regarding, related, nil, kind, reason, action, note, args...)
}

// AnnotatedEventf implements recorder.EventRecorder.
func (r notedRecorder) AnnotatedEventf(regarding, related runtime.Object, annotations map[string]string, kind, reason, action, note string, args ...any) { //nolint:revive // the interface's parameters
	action = fmt.Sprint(action, checksumMark, crc32.ChecksumIEEE(fmt.Appendf(nil, note, args...)))
	r.EventRecorder.AnnotatedEventf(regarding, related, annotations, kind, reason, action, note, args...)
}

// withoutChecksum returns a copy of an event with the action that its reconciler gave it.
func withoutChecksum(event *eventsv1.Event) *eventsv1.Event {
	plain := *event
	plain.Action, _, _ = strings.Cut(event.Action, checksumMark)
	return &plain
}
