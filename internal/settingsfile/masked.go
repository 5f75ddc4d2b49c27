package settingsfile

import (
	"banyan/internal/text/secrettext"
	"banyan/model"
)

// placeOf returns the place of one of the context's settings.
func (c *Context) placeOf(s *Setting) secrettext.Place {
	return secrettext.At(c.Kind.Name, s.Name, func(name string) model.Value { return c.Values[name] })
}

// leavesMasked reports whether a setting stays as it is, because its desired and its present value differ
// at most in secrets that one of them has masked. A mask in the file always means "unchanged".
func (p *planner) leavesMasked(c *Context, s *Setting, desired, present model.Value) bool {
	at := c.placeOf(s)
	if at.Hides(desired, present) {
		return true
	}
	if !at.Hides(present, desired) || p.options.RenewSecrets || p.options.RenewMasked {
		return false
	}
	p.plan.Masked = append(p.plan.Masked, model.Address{Path: c.Path, Name: s.Name})
	return true
}
