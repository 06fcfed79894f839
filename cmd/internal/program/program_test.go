package program

import (
	"strings"
	"testing"

	"go.uber.org/zap/zapcore"
)

func TestLoggerFiltersByLevel(t *testing.T) {
	for level, want := range map[zapcore.Level]string{zapcore.ErrorLevel: "E", zapcore.InfoLevel: "EI", zapcore.DebugLevel: "EID"} {
		var out strings.Builder
		log := Logger(level, &out)
		log.Error(nil, "E")
		log.Info("I", "cluster", "shop/c1")
		log.V(1).Info("D")
		got := ""
		for _, m := range []string{"E", "I", "D"} {
			if strings.Contains(out.String(), `"msg":"`+m+`"`) {
				got += m
			}
		}
		if got != want {
			t.Errorf("%s logs %q, want %q", level, got, want)
		}
		if strings.Contains(want, "I") && !strings.Contains(out.String(), `"cluster":"shop/c1"`) {
			t.Errorf("log %s", out.String())
		}
	}
}
