package history

import (
	"fmt"
	"time"

	"banyan/model"
)

// maxSkew is the difference of clocks from which answers warn. The alert clock-skew has the same.
const maxSkew = 30 * time.Second

// SkewWarning says that the owner of a mounted context dates its samples by a clock that differs
// from this node's. It is empty if they agree.
func (h *History) SkewWarning(path model.Path) string {
	c, there := h.cfg.Tree.Lookup(path)
	if !there || len(c.Route) == 0 {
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
