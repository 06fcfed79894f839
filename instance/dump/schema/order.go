package schema

// Step is a statement that may depend on other steps.
type Step struct {
	Run func() error
	// Waits reports whether an error may go away once other steps have run.
	Waits func(error) bool
	// GiveUp is called with such an error when no other step is left that could help.
	GiveUp func(error) error
}

// RunInDependencyOrder repeats the steps that wait for as long as any step succeeds. The server knows the dependencies
// of a view, but neither flavor reports all of them.
func RunInDependencyOrder(steps []Step) error {
	for len(steps) > 0 {
		var waiting []Step
		var reasons []error
		for _, s := range steps {
			switch err := s.Run(); {
			case err == nil:
			case s.Waits(err):
				waiting, reasons = append(waiting, s), append(reasons, err)
			default:
				return err
			}
		}
		if len(waiting) == len(steps) {
			for i, s := range waiting {
				if err := s.GiveUp(reasons[i]); err != nil {
					return err
				}
			}
			return nil
		}
		steps = waiting
	}
	return nil
}
