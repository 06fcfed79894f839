package control

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

// objectsPerMessage keeps each write of a large inventory short.
const objectsPerMessage = 500

// participant takes part in a comparison of the Cluster's instances.
type participant interface {
	// Run returns soon after ctx ends.
	Run(ctx context.Context, q instances.Request, progress func(tablecompare.Progress), reply func(instances.Reply)) error
	Deliver(c instances.Command) error
}

// inventory streams the instance's part in a comparison.
func (c *Control) inventory(w http.ResponseWriter, r *http.Request) {
	var q instances.Request
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody)).Decode(&q); err != nil {
		problem(w, http.StatusBadRequest, "reading the request: "+err.Error())
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	var progress atomic.Pointer[tablecompare.Progress]
	progress.Store(&tablecompare.Progress{Step: tablecompare.StepListing})
	// A client waits for each reply, so at most a reply and an error are pending.
	messages := make(chan instances.Message, 2)
	queue := func(m instances.Message) {
		select {
		case messages <- m:
		default:
			cancel()
		}
	}
	go func() {
		defer close(messages)
		err := c.Participant.Run(ctx, q, func(p tablecompare.Progress) { progress.Store(&p) }, func(r instances.Reply) { queue(instances.Message{Reply: &r}) })
		if err != nil {
			queue(instances.Message{Error: err.Error()})
		}
	}()
	w.Header().Set("Content-Type", "application/jsonl")
	tick := time.NewTicker(tablecompare.Period)
	defer tick.Stop()
	for m, more := (instances.Message{Progress: progress.Load()}), true; more && sendInParts(w, m); {
		select {
		case m, more = <-messages:
		case <-c.Done:
			return
		case <-tick.C:
			m = instances.Message{Progress: progress.Load()}
		}
	}
}

func sendInParts(w http.ResponseWriter, m instances.Message) bool {
	if m.Reply != nil {
		for objects := range slices.Chunk(m.Reply.Inventory.Objects, objectsPerMessage) {
			if !sendLine(w, instances.Message{Objects: objects}) {
				return false
			}
		}
		m.Reply.Inventory.Objects = nil
	}
	return sendLine(w, m)
}

// sendLine reports whether the client is still there.
func sendLine[M tablecompare.Message | instances.Message](w http.ResponseWriter, m M) bool {
	out := http.NewResponseController(w)
	return out.SetWriteDeadline(time.Now().Add(exchangeTimeout)) == nil && json.NewEncoder(w).Encode(m) == nil && out.Flush() == nil
}

func (c *Control) inventoryCommand(w http.ResponseWriter, r *http.Request) {
	var command instances.Command
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody)).Decode(&command); err != nil {
		problem(w, http.StatusBadRequest, "reading the command: "+err.Error())
	} else if err := c.Participant.Deliver(command); err != nil {
		problem(w, http.StatusConflict, err.Error())
	}
}
