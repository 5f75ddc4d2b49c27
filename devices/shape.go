package devices

import (
	"context"
	"errors"
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// Shaper is a device whose variables and functions depend on its settings, for example on a
// profile. Its schema is called its shape. Other devices have their driver's schema.
type Shaper interface {
	Device

	// Shape is called once after Open, and must return the same for the same settings, because
	// binding the context to another shape costs a commit. It has the Kind and Settings of
	// Driver.Schema, may have other variables and functions, and must not be modified afterwards.
	// The indexes in Publish, Write and Call refer to the shape. An invalid shape makes the device
	// misconfigured.
	//
	// A driver that must query the device first returns nil until it knows. Meanwhile the context
	// keeps its schema and the device publishes nothing. The poll that determines the shape, or
	// finds that it has changed, returns ErrReshaped.
	Shape() *model.Schema
}

// ErrReshaped is returned by a Poll that published nothing because the device's shape has changed.
// The manager binds the context to the new shape and polls again at once.
var ErrReshaped = errors.New("the device's variables have changed")

// ChildWriter is a device that accepts writes to variables of the children that it made with
// Publisher.Child. The children of other devices are read-only.
type ChildWriter interface {
	Device

	// WriteChild sets a writable variable of the child at the given segments below the device to a
	// value of its type. The publisher is the device's own, valid for this call only; publish the
	// result through its Child. An unknown child or variable gives an error of kind not-found.
	WriteChild(ctx context.Context, at []string, variable string, value model.Value, publish Publisher) error
}

// WithParts returns a copy of the shape of a device that creates child contexts. Its diagnostic
// variables can name those children, so they are marked to be hidden from a reader who may not see
// all children. The mark is the right view: it has no other meaning on a read-only variable, and
// older relays pass it on.
func WithParts(shape *model.Schema) *model.Schema {
	marked := *shape
	marked.Variables = slices.Clone(shape.Variables)
	for i, v := range marked.Variables {
		if !v.Writable && (v.Name == "unreadable" || v.Name == "last_refused_message") {
			marked.Variables[i].Right = model.RightView
		}
	}
	return &marked
}

// ShapeOfProfile returns the shape of a device whose only parts are the rows of its profile's tables.
func ShapeOfProfile(p *profiles.Profile, base *model.Schema) *model.Schema {
	if len(p.Tables) > 0 {
		return WithParts(p.Schema(base))
	}
	return p.Schema(base)
}

// shapeOf returns the completed schema of an opened device: its own shape, or else its kind's. It
// returns nil if the shape is not known yet.
func (k kind) shapeOf(device Device, settings Settings) (*model.Schema, error) {
	shaper, shaped := device.(Shaper)
	if !shaped {
		return k.schema, nil
	}
	shape := shaper.Shape()
	own := k.driver.Schema()
	switch {
	case shape == nil:
		return nil, nil
	case shape.Kind != own.Kind:
		return nil, model.Errorf(model.KindInvalid, "the %s driver says that the device is a %s", own.Kind, shape.Kind)
	case !SameSettings(shape.Settings, own.Settings):
		return nil, model.Errorf(model.KindInvalid, "the %s driver declares other settings for this device than for its kind", own.Kind)
	}
	shape, err := k.yieldToPoints(shape, settings)
	if err != nil {
		return nil, err
	}
	completed := Complete(shape)
	if err := completed.Validate(); err != nil {
		return nil, model.Errorf(model.KindInvalid, "the device's variables do not form a valid schema: %w", err)
	}
	return completed, nil
}

// SameSettings reports whether two lists of setting declarations encode to the same bytes.
func SameSettings(a, b []model.Setting) bool {
	return slices.EqualFunc(a, b, func(x, y model.Setting) bool {
		sameValues := x.Type == y.Type && x.Unit == y.Unit && x.Default.Equal(y.Default)
		sameAccess := x.Right == y.Right && x.Secret == y.Secret && x.Local == y.Local
		sameTexts := x.Name == y.Name && x.Description == y.Description
		return sameTexts && sameValues && sameAccess
	})
}

// Fits reports whether a context can keep its bound schema, which may be a shape, after the schema
// of its kind has changed. It can if the settings are the same, and the common variables and
// functions are where the manager expects them. Both schemas must have been decoded from their bytes.
func Fits(kind, bound *model.Schema) bool {
	return bound.Kind == kind.Kind && SameSettings(settingsNotShadowed(kind, bound), bound.Settings) && hasCommon(bound)
}

// hasCommon reports whether a schema has all common variables, in order.
func hasCommon(s *model.Schema) bool {
	at := s.VariableIndex(VariableState)
	return at >= 0 && s.FunctionIndex(FunctionPollNow) >= 0 && slices.EqualFunc(s.Variables[at:], commonVariables, func(a, b model.Variable) bool {
		return a.Name == b.Name && a.Type == b.Type
	})
}

// pollDevice polls the device, and polls again if its shape has changed. It does not poll until the
// context is bound to the new shape, because the device would publish with new indexes into the old
// schema.
func (l *instance) pollDevice(ctx context.Context, publish Publisher) error {
	if !l.needsRebind() {
		if err := l.device.Poll(ctx, publish); !errors.Is(err, ErrReshaped) {
			return err
		}
	}
	err := l.reshape(ctx)
	l.setNeedsRebind(err != nil)
	if err != nil {
		return err
	}
	if err := l.device.Poll(ctx, publish); !errors.Is(err, ErrReshaped) {
		return err
	}
	l.setNeedsRebind(true)
	return model.Errorf(model.KindInternal, "the device's variables change at every poll")
}

// reshape binds the context to the device's current shape. It tries once; the next poll retries.
func (l *instance) reshape(ctx context.Context) error {
	defer PaceOf(ctx).Pause()()
	poll := l.pollGuard.poll.Load()
	poll.enterNode()
	defer poll.leaveNode()

	schema, err := l.kind.shapeOf(l.device, l.settings)
	if err != nil {
		return err
	}
	if schema == nil {
		return model.Errorf(model.KindInternal, "the %s driver has a new shape and does not say which", l.kind.name)
	}
	return asNodeFailure(l.rebind(ctx, schema))
}

func (l *instance) needsRebind() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unbound
}

func (l *instance) setNeedsRebind(needed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unbound = needed
}
