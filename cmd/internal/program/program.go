// Package program holds the startup code that the programs share.
package program

import (
	"io"
	"runtime/debug"

	"github.com/go-logr/logr"
	"github.com/go-logr/zapr"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"k8s.io/klog/v2"
)

// version is set when a program is built, with -ldflags "-X cnmsql.co/operator/cmd/internal/program.version=v1.2.3".
var version string

// Version returns the program's version, or its module's version if none was set at build time.
func Version() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "unknown"
}

// Logger returns a logger that writes one JSON object per line. It also receives client-go's logs.
func Logger(level zapcore.Level, out io.Writer) logr.Logger {
	encoding := zap.NewProductionEncoderConfig()
	encoding.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	core := zapcore.NewCore(zapcore.NewJSONEncoder(encoding), zapcore.Lock(zapcore.AddSync(out)), level)
	log := zapr.NewLogger(zap.New(core))
	klog.SetLogger(log.WithName("kubernetes"))
	return log
}
