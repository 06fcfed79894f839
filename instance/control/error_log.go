package control

import (
	stdlog "log"
	"log/slog"

	"github.com/go-logr/logr"
)

// ErrorLog returns a value for Listener.Errors that logs at debug level, because port scanners and clients that
// disconnect are routine.
func ErrorLog(log logr.Logger) *stdlog.Logger {
	return slog.NewLogLogger(logr.ToSlogHandler(log.V(1)), slog.LevelInfo)
}
