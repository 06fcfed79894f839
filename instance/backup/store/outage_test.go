package store_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

func TestATokenIsUsedUntilItExpiresWhileItsServiceIsDown(t *testing.T) {
	for status, want := range map[int]protocol.Cause{503: protocol.CauseStoreUnreachable, 404: protocol.CauseStoreAccessDenied} {
		var down, asked atomic.Bool
		outage := func(w http.ResponseWriter) bool {
			if asked.Store(true); down.Load() {
				w.WriteHeader(status)
			}
			return down.Load()
		}
		stores := map[string]store.Store{
			"IAM role": withRole(t, func(http.ResponseWriter, *http.Request) {}, func(w http.ResponseWriter, _ int32) bool { return outage(w) }),
		}
		settings, _ := tokenStores(t, outage)
		for name, c := range settings {
			stores[name] = hurried(t, c)
		}
		for name, s := range stores {
			t.Run(fmt.Sprint(name, " ", status), func(t *testing.T) {
				for _, step := range []struct {
					age        time.Duration
					down, asks bool
					want       protocol.Cause
				}{
					{asks: true},
					{age: 30 * time.Minute, down: true},
					{age: 56 * time.Minute, down: true, asks: true},
					{age: 59 * time.Minute, down: true, asks: true},
					{age: 61 * time.Minute, down: true, asks: true, want: want},
					{age: 61 * time.Minute, asks: true},
				} {
					store.SetClockAhead(s, step.age)
					down.Store(step.down)
					err := s.Delete(t.Context(), "k")
					if asks := asked.Swap(false); asks != step.asks || protocol.CauseOf(err) != step.want {
						t.Errorf("%+v: asked %v, %v", step, asks, err)
					}
				}
			})
		}
	}
}

func TestADeniedRequestReplacesTheRolesSessionOnlyIfSTSIsUp(t *testing.T) {
	for _, down := range []bool{false, true} {
		s := withRole(t, func(w http.ResponseWriter, r *http.Request) {
			if first := r.Header.Get("X-Amz-Security-Token") == "1"; !strings.HasSuffix(r.URL.Path, "/allowed") || first != down {
				refuse(w, http.StatusForbidden, "AccessDenied")
			}
		}, func(w http.ResponseWriter, call int32) bool {
			if down && call > 1 {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			return down && call > 1
		})
		wantCause(t, s.Delete(t.Context(), "denied"), protocol.CauseStoreAccessDenied)
		must(t, s.Delete(t.Context(), "allowed"))
	}
}
