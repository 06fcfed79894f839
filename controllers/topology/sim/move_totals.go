package sim

import "fmt"

// volumeCases counts what runs reached of moves, of primaryUpdateMethod recreate and of accept-loss.
type volumeCases struct {
	// retired are the PVCs of removed instances that a move deleted.
	retired int
	// stops are the times that a rollout stopped all instances.
	stops int
	// accepted are the promotions with an accepted loss, and lossy those that gave up a successful commit.
	accepted, lossy int
}

func (c *volumeCases) add(other volumeCases) {
	c.retired += other.retired
	c.stops += other.stops
	c.accepted += other.accepted
	c.lossy += other.lossy
}

func (c *volumeCases) String() string {
	return fmt.Sprintf("PVCs retired by a move %d; stops of all instances for a rollout %d; accepted losses %d, of successful commits %d\n",
		c.retired, c.stops, c.accepted, c.lossy)
}
