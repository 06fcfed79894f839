package imagecheck

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/rehearsal"
)

func TestARehearsalLogsItsProgressAndEndsOnlyWhenItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, log, began := NewWithT(t), &strings.Builder{}, time.Now()
		ctx, report, stop := watchProgress(t.Context(), log)
		defer stop()
		for n := range 180 {
			report(rehearsal.Progress{Step: "tables", Done: n, Total: 200, Elapsed: time.Since(began)})
			time.Sleep(time.Minute)
		}
		g.Expect(ctx.Err()).To(Succeed())
		g.Expect(log.String()).To(ContainSubstring("50% of 200 tables, about 100 min left"))
		<-ctx.Done()
		g.Expect(context.Cause(ctx)).To(MatchError(rehearsal.ErrStalled))
	})
}
