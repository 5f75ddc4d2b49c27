package tree

import "banyan/model"

// Summary is the condition of one context's variables.
type Summary struct {
	// State is the text of the variable named "state", if there is one.
	State string
	// Worst is the worst quality among the variables that the device supports.
	Worst model.Quality
	// Unreachable is since when the owner cannot be reached, or 0.
	Unreachable model.Time
	// Outdated means that the state, or every value if there is no state, is from before a restart
	// of the owner or of this node.
	Outdated bool
}

// Survey is Walk with a summary of each context's variables. It reads only their qualities, so it
// is cheap enough for a whole tree. The arguments of visit are reused, and it must not call the tree.
func (t *Tree) Survey(path model.Path, descend func(model.Path) bool, visit func(*Context, *Summary)) {
	states := map[*model.Schema]int{}
	var s Summary
	t.Walk(path, descend, func(c *Context) bool {
		state, known := states[c.Schema]
		if !known {
			state = c.Schema.VariableIndex("state")
			states[c.Schema] = state
		}
		s = Summary{}
		if o, stale := t.overlays.outage(c.Path); stale {
			s.Unreachable = max(o.Since, 1)
		}
		if c.Slots.Count > 0 {
			t.summarize(c, state, &s)
		}
		visit(c, &s)
		return true
	})
}

// summarize reads the slots of a context. Tree.mu is held.
func (t *Tree) summarize(c *Context, state int, s *Summary) {
	restarted := t.overlays.staleBefore(c.Path)
	t.samples.Lock()
	defer t.samples.Unlock()
	var newest uint64
	valued := false
	for slot := c.Slots.First; slot < c.Slots.First+Slot(c.Slots.Count); slot++ {
		p, at := t.slots.page(slot)
		code := p.quality[at]
		if code&flagNone == 0 {
			newest, valued = max(newest, p.version[at]), true
		}
		code &^= flagNone
		if code != 0 {
			if q := model.QualityFromCode(code); q.Reason != model.ReasonUnsupported {
				s.Worst = s.Worst.Worse(q)
			}
		}
	}
	if state >= 0 {
		slot := c.Slots.First + Slot(state)
		if sample, _ := t.slots.sample(slot); sample.Value.Type() == model.TypeString {
			s.State = sample.Value.Text()
			newest = t.slots.version(slot)
			s.Outdated = sample.Quality.Reason == model.ReasonStale
		}
	}
	s.Outdated = s.Outdated || valued && newest <= restarted
}
