package history

import (
	"fmt"
	"time"

	"banyan/model"
)

// maxSkew is the clock difference from which answers have a warning. The alert clock-skew uses the same.
const maxSkew = 30 * time.Second

// SkewWarning returns a warning if the owner of a mounted context has a clock that differs from this
// node's, and otherwise "".
func (h *History) SkewWarning(path model.Path) string {
	c, exists := h.cfg.Tree.Lookup(path)
	if !exists || len(c.Route) == 0 {
		return ""
	}
	hops, _ := h.cfg.Links().Freshness(c.Path, c.Route)
	var skew time.Duration
	for i := range hops {
		skew += hops[i].Skew
	}
	if skew.Abs() < maxSkew {
		return ""
	}

	direction := "ahead of"
	if skew < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("the clock of %s is %s %s that of %s: its samples are at the wrong times, and may be old or missing",
		h.Owner(&c).Name, skew.Abs().Round(time.Second), direction, h.cfg.Name)
}
