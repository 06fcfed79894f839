package proxies

import (
	"context"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

// maxMarker is the longest name of a user variable.
const maxMarker = 64

// ask queues a question. Outside a drain, no client can make the manager query its server.
func (h *Hub) ask(c *client, r rolestream.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.draining() || len(c.questions) >= rolestream.MaxQuestions || len(r.Marker) > maxMarker {
		c.answer(rolestream.Answer{Question: r.Question})
		return
	}
	c.questions = append(c.questions, r)
	signal(h.asked)
}

// answerQuestions runs one query at a time, for all the questions that arrived before it began.
func (h *Hub) answerQuestions(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.asked:
		}
		if batch := h.takeQuestions(); len(batch) > 0 {
			h.answerBatch(ctx, batch)
		}
	}
}

func (h *Hub) takeQuestions() map[*client][]rolestream.Request {
	h.mu.Lock()
	defer h.mu.Unlock()
	batch := map[*client][]rolestream.Request{}
	for c := range h.clients {
		if len(c.questions) > 0 {
			batch[c], c.questions = c.questions, nil
		}
	}
	return batch
}

func (h *Hub) answerBatch(ctx context.Context, batch map[*client][]rolestream.Request) {
	ctx, cancel := context.WithTimeout(ctx, rolestream.MaxDrainTime)
	defer cancel()
	marked, err := h.o.Marked(ctx)
	if err != nil {
		h.o.Log.Info("proxies will close the sessions that cannot be checked for user variables", "reason", err.Error())
	}
	for c, questions := range batch {
		for _, q := range questions {
			a := rolestream.Answer{Question: q.Question}
			if has, found := marked[q.Marker]; found {
				a.HasUserVariables = &has
			}
			c.answer(a)
		}
	}
}
