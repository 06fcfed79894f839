package flavor

import (
	"testing"

	"cnmsql.co/operator/internal/sql/errno"
)

func TestReleasedErrorNumbersMatchTheTable(t *testing.T) {
	for released, want := range map[uint16]uint16{
		ErrnoAccessDenied:    errno.AccessDenied,
		ErrnoUnknownDatabase: errno.UnknownDatabase,
		ErrnoUnknownColumn:   errno.UnknownColumn,
		ErrnoSyntax:          errno.Syntax,
		ErrnoUnknownThread:   errno.UnknownThread,
		ErrnoNoSuchTable:     errno.NoSuchTable,
		ErrnoUnknownVariable: errno.UnknownVariable,
		ErrnoOptionPrevents:  errno.OptionPrevents,
		ErrnoPluginNotLoaded: errno.PluginNotLoaded,
		ErrnoUnknownEvent:    errno.UnknownEvent,
		ErrnoOutOfOrder:      errno.OutOfOrder,
		ErrnoSourceReading:   errno.SourceReading,
	} {
		if released != want {
			t.Errorf("a released constant is %d, but the table has %d", released, want)
		}
	}
}
