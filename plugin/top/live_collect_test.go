package top

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// servers behave as their names say, and commit 10 times a second.
type servers struct {
	sync.Mutex
	started, running map[string]int
}

func (s *servers) locked(do func()) {
	s.Lock()
	defer s.Unlock()
	do()
}

func (s *servers) client(ctx context.Context, name string, in io.Reader, out io.Writer) error {
	var first bool
	s.locked(func() { s.started[name]++; s.running[name]++; first = s.started[name] == 1 })
	defer s.locked(func() { s.running[name]-- })
	limit := 100
	switch {
	case name == "hung" && first:
		<-ctx.Done()
		return ctx.Err()
	case name == "forbidden":
		return ForbiddenError("exec")
	case name == "full":
		limit = 5
	}
	for lines := bufio.NewScanner(in); lines.Scan(); {
		switch {
		case !strings.HasPrefix(lines.Text(), "SELECT 'end'"):
		case name == "refusing":
			fmt.Fprintln(out, "ERROR 1040 (HY000): Too many connections")
			return io.ErrClosedPipe
		default:
			fmt.Fprintf(out, "server\t%d\t%d\t\nThreads_connected\t5\nBinlog_commits\t%d\nend\n", time.Now().UnixMilli(), limit, 10*time.Now().Unix())
		}
	}
	return nil
}

func collector(names ...string) (Collector, *servers) {
	s := &servers{started: map[string]int{}, running: map[string]int{}}
	return Collector{
		Interval: 2 * time.Second, Dialect: flavor.Default(), Initial: Topology{Instances: names}, Client: s.client,
		Scrape: func(_ context.Context, _ string, out io.Writer) error {
			_, err := fmt.Fprintf(out, "cnmsql_instance_up 1\nmysql_global_status_threads_connected 5\nmysql_global_status_binlog_cache_use %d\n", 10*time.Now().Unix())
			return err
		},
	}, s
}

func TestOnceReportsEachInstanceWhateverTheOthersDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := collector("healthy", "hung", "full", "refusing", "forbidden")
		g, r := NewWithT(t), c.Once(t.Context())
		g.Expect(r.Instances).To(HaveExactElements(
			And(HaveField("Problem", BeNil()), HaveField("SessionsRead", true)),
			HaveField("Problem.Reason", NoAnswer),
			And(HaveField("Problem.Reason", TooManyConnections), HaveField("SessionsRead", true)),
			HaveField("Problem.Reason", TooManyConnections),
			And(HaveField("Problem", BeNil()), HaveField("SessionsRead", false)),
		))
		g.Expect(r.Instances).To(HaveEach(HaveField("CommitsPerSecond", HaveValue(Equal(10.0)))))
		g.Expect(r.Notes).To(HaveLen(1))
	})
}

func TestTheLiveViewFollowsTheClusterAndReconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := collector("hung", "removed", "full", "forbidden")
		c.Topology = func(context.Context) (Topology, error) {
			return Topology{Primary: "added", Instances: []string{"hung", "added", "full", "forbidden"}}, nil
		}
		g, model := NewWithT(t), Model{}
		go c.follow(t.Context(), func(e Event) { s.locked(func() { model.Apply(e) }) })
		time.Sleep(7 * time.Second)
		s.locked(func() {
			g.Expect(model.Report().Instances[:2]).To(HaveExactElements(
				HaveField("Problem.Reason", NoAnswer), And(HaveField("Role", "primary"), HaveField("SessionsRead", true))))
			g.Expect(s.running).To(Equal(map[string]int{"hung": 1, "added": 1, "removed": 0, "full": 0, "forbidden": 0}))
		})
		time.Sleep(time.Minute)
		s.locked(func() {
			g.Expect(model.Report().Instances[0].Problem).To(BeNil())
			g.Expect(s.started).To(And(HaveKeyWithValue("hung", 2), HaveKeyWithValue("added", 1), HaveKeyWithValue("forbidden", 1)))
		})
	})
}
