package manager

import (
	"fmt"
	"io"
	"os"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/manager/inplace"
	"cnmsql.co/operator/instance/manager/subsystem"
)

// The commands with which a manager runs the binary that replaces it.
const (
	// CommandManage calls Run, with its arguments in InPlace.
	CommandManage = "manage"
	// CommandSelfTest calls SelfTest with its argument.
	CommandSelfTest = "selftest"
)

// selfTestPassed is the output of a manager that can take over.
const selfTestPassed = "cnmsql instance manager: ok"

// InPlace lets a manager be upgraded in place. Run must then be called on the main thread, the only one that can remain
// mysqld's parent through every exec. The parent process must exit with this one, and its stop signals must outlast an
// exec.
type InPlace struct {
	// Args are the arguments of CommandManage; none at the container's start.
	Args []string
	// Keep stay open across an exec.
	Keep []*os.File
}

// SelfTest fails unless this binary can take over from a manager with the given format of its saved state.
func SelfTest(format string, out io.Writer) error {
	if format != subsystem.StateFormat {
		return fmt.Errorf("cannot take over from a manager with handover format %s; restart the instance instead", format)
	}
	_, err := fmt.Fprintln(out, selfTestPassed)
	return err
}

// TakingOver reports whether an uploaded manager has been started and has made no decision yet.
func TakingOver(p Paths) bool { return inplace.Dir(config.Paths(p)).TakingOver() }

func (p *InPlace) program() *inplace.Program {
	if p == nil {
		return nil
	}
	return &inplace.Program{Manage: CommandManage, SelfTest: CommandSelfTest, SelfTestPassed: selfTestPassed, Keep: p.Keep}
}

// inherit reads what the manager before the exec has passed on, if there was one.
func (c *Config) inherit() (err error) {
	if c.InPlace != nil && len(c.InPlace.Args) > 0 {
		c.inherited, err = inplace.Inherit(c.InPlace.Args[0])
	}
	return err
}
