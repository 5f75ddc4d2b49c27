// Package rings decides how many sites of a roll-out may begin their upgrade. It does not contact them.
package rings

import "fmt"

const (
	// growth is how many sites may be upgrading for each healthy upgraded one.
	growth = 4
	// One in tolerance upgraded sites may be unhealthy, since in a large fleet some always are.
	tolerance = 5
)

// Tally counts the sites of one platform.
type Tally struct {
	UnderWay  int // receiving the program, on trial, or upgraded a moment ago
	Healthy   int // upgraded
	Unhealthy int // upgraded, and now offline or with more devices or links down than before
}

// Admits returns "" if another site may begin, and otherwise why it must wait. first is the size of
// the first ring.
func (t Tally) Admits(first int) (reason string) {
	upgraded := t.Healthy + t.Unhealthy
	switch {
	case t.Unhealthy*tolerance > upgraded:
		return fmt.Sprintf("%d of %d upgraded sites are not healthy", t.Unhealthy, upgraded)
	case upgraded < first && upgraded+t.UnderWay >= first:
		return "the first ring is not finished"
	case upgraded >= first && t.UnderWay >= growth*t.Healthy:
		return "it is in a later ring"
	}
	return ""
}
