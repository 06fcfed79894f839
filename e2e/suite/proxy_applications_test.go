package suite

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/internal/django"
	"cnmsql.co/operator/e2e/internal/wordpress"
)

// siteVisitor alternates between a request that writes and one that reads.
type siteVisitor struct {
	name  string
	write func(ctx context.Context, text string) error
	// read returns a page that shows the last text.
	read func(context.Context) (string, error)
	// stored selects the written texts.
	stored string

	acknowledged []string
}

func (v *siteVisitor) visit(t *testing.T, stop <-chan struct{}) {
	for n := 0; ; n++ {
		text := fmt.Sprintf("entry_%d_", n)
		if err := v.write(t.Context(), text); err != nil {
			t.Errorf("%s: writing %s: %v", v.name, text, err)
			return
		}
		v.acknowledged = append(v.acknowledged, text)
		if page, err := v.read(t.Context()); err != nil || !strings.Contains(page, text) {
			t.Errorf("%s: the page lacks %s; error: %v", v.name, text, err)
			return
		}
		select {
		case <-stop:
			return
		case <-time.After(50 * time.Millisecond): // shorter than any switchover
		}
	}
}

func (p *proxied) startApplications(t *testing.T) []*siteVisitor {
	t.Helper()
	address, err := p.proxy.Expose(t.Context())
	must(t, err)
	db := wordpress.Database{Address: address, Name: "app"}
	db.User, db.Password = p.account(t)
	blog, err := wordpress.Start(t.Context(), t.TempDir(), db)
	must(t, err)
	t.Cleanup(blog.Stop)
	must(t, blog.Install(t.Context(), blogTitle))
	shop, err := django.Start(t.Context(), django.Database(db), t.Output())
	must(t, err)
	t.Cleanup(shop.Stop)
	return []*siteVisitor{
		{name: "Django", write: shop.Order, read: shop.Orders, stored: "SELECT text FROM app.shop_item ORDER BY id"},
		{
			name: "WordPress", write: blog.Comment, stored: "SELECT comment_content FROM app.wp_comments WHERE comment_ID > 1 ORDER BY comment_ID",
			read: func(ctx context.Context) (string, error) {
				// The front page uses SQL_CALC_FOUND_ROWS.
				if _, err := blog.Page(ctx, "/"); err != nil {
					return "", err
				}
				return blog.Page(ctx, wordpress.FirstPost)
			},
		},
	}
}

// closedSessions returns the counters of the sessions that their clients did not close.
func (p *proxied) closedSessions(t *testing.T) (series []string) {
	t.Helper()
	text, err := p.proxy.Metrics(t.Context())
	must(t, err)
	for line := range strings.Lines(text) {
		if rest, is := strings.CutPrefix(line, "cnmsql_proxy_sessions_closed_total"); is && !strings.HasPrefix(rest, `{reason="client"}`) {
			series = append(series, strings.TrimSpace(rest))
		}
	}
	NewWithT(t).Expect(series).NotTo(BeEmpty())
	return series
}

func (p *proxied) hidesRolloutFromApplications(t *testing.T) {
	g, visitors := NewWithT(t), p.startApplications(t)
	pods, old, closed := podUIDs(t, p.e, p.key), p.primary(t), p.closedSessions(t)
	done := make(chan struct{})
	var visits sync.WaitGroup
	stop := sync.OnceFunc(func() { close(done); visits.Wait() })
	defer stop()
	for _, v := range visitors {
		visits.Go(func() { v.visit(t, done) })
	}
	patch(`{"spec":{"env":[{"name":"ROLLOUT","value":"1"}]}}`)(t, p.e, p.key)
	rolloutReaches(t, p.e, p.key, api.RolloutComplete)
	stop()

	g.Expect(p.closedSessions(t)).To(Equal(closed), "WordPress would hide a closed session by reconnecting")
	g.Expect(recreatedPods(t, p.e, p.key, pods)).To(HaveLen(len(pods)))
	g.Expect(p.primary(t)).NotTo(Equal(old))
	for _, v := range visitors {
		g.Expect(asRoot(t, p.e, p.key, p.primary(t), v.stored)).To(Equal(v.acknowledged), v.name)
		t.Logf("%s: %d writes, each read back", v.name, len(v.acknowledged))
	}
}
