package devices

import (
	"context"
	"errors"
	"strings"

	"banyan/model"
)

// PollNow polls the device once, outside its schedule, and returns when the values are published.
// The poll starts after the call, so it waits for a running poll to finish first. Concurrent
// callers share one poll. When ctx ends, the poll is cancelled unless it is still needed.
func (m *Manager) PollNow(ctx context.Context, id model.ContextID) (Poll, error) {
	l, err := m.instance(id)
	if err != nil {
		return Poll{}, withName(err, FunctionPollNow)
	}
	poll, err := l.pollNow(ctx)
	return poll, withName(err, FunctionPollNow)
}

// Call calls a device function by name, including poll_now, after checking the arguments against
// its declaration. When ctx ends, Call cancels the driver's work and returns within 250 ms. It does
// not check rights.
func (m *Manager) Call(ctx context.Context, id model.ContextID, function string, arguments []model.Argument) ([]model.Argument, error) {
	l, err := m.instance(id)
	if err != nil {
		return nil, withName(err, function)
	}
	schema := l.awaitSchema(ctx)
	index := schema.FunctionIndex(function)
	if index < 0 {
		return nil, withName(l.failure("", model.KindNotFound, "a %s has no such function", l.kind.name), function)
	}
	declared := &schema.Functions[index]
	if err := checkArguments(declared, arguments); err != nil {
		return nil, withName(l.failure("", model.KindInvalid, "%w", err), function)
	}
	if function == FunctionPollNow {
		poll, err := l.pollNow(ctx)
		if err != nil {
			return nil, withName(err, function)
		}
		return []model.Argument{
			{Name: "time", Value: model.Instant(poll.Began)},
			{Name: "duration", Value: model.Duration(poll.Took)},
			{Name: "polls", Value: model.Int64(poll.Polls)},
		}, nil
	}
	var results []model.Argument
	err = l.execute(ctx, target{name: function}, declared.Idempotent, func(ctx context.Context, d Device, p Publisher) error {
		answer, err := d.Call(ctx, index, arguments, p)
		if err == nil {
			results = answer
		}
		return err
	})
	if err != nil {
		return nil, withName(err, function) // an abandoned call may still write results
	}
	return results, nil
}

// Write sets a writable variable. It returns when the device has accepted the value and the result
// is published.
func (m *Manager) Write(ctx context.Context, id model.ContextID, variable string, value model.Value) error {
	l, err := m.instance(id)
	if err != nil {
		return withName(err, variable)
	}
	schema := l.awaitSchema(ctx)
	index := schema.VariableIndex(variable)
	if index < 0 {
		return withName(l.failure("", model.KindNotFound, "a %s has no such variable", l.kind.name), variable)
	}
	declared := &schema.Variables[index]
	if !declared.Writable {
		return withName(l.failure("", model.KindUnsupported, "the variable is read only"), variable)
	}
	if value.Type() != declared.Type {
		return withName(l.failure("", model.KindInvalid, "the variable is a %s, not a %s", declared.Type, value.Type()), variable)
	}
	err = l.execute(ctx, target{name: variable, write: true}, false, func(ctx context.Context, d Device, p Publisher) error {
		return d.Write(ctx, index, value, p)
	})
	return withName(err, variable)
}

// WriteChild sets a variable of the child at the given segments below the device. The caller, which
// knows the child's schema, must check that the variable is writable and has the value's type.
func (m *Manager) WriteChild(ctx context.Context, id model.ContextID, at []string, variable string, value model.Value) error {
	l, err := m.instance(id)
	if err != nil {
		return withName(err, variable)
	}
	err = l.execute(ctx, target{child: strings.Join(at, "/"), name: variable, write: true}, false, func(ctx context.Context, d Device, p Publisher) error {
		writer, able := d.(ChildWriter)
		if !able {
			return model.Errorf(model.KindUnsupported, "the contexts below a %s device are read-only", l.kind.name)
		}
		return writer.WriteChild(ctx, at, variable, value, p)
	})
	return withName(err, variable)
}

func (m *Manager) instance(id model.ContextID) (*instance, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := m.instances[id]; l != nil {
		return l, nil
	}
	return nil, model.Errorf(model.KindNotFound, "no device is running at this path")
}

// withName adds the name of the function or variable to an error that has the device's path.
func withName(err error, name string) error {
	var e *model.Error
	if !errors.As(err, &e) {
		return err
	}
	copied := *e
	copied.Name = name
	return &copied
}

// checkArguments checks that every argument is declared, given once and of its type, and that none is missing.
func checkArguments(f *model.Function, arguments []model.Argument) error {
	given := make(map[string]bool, len(arguments))
	for _, a := range arguments {
		if given[a.Name] {
			return model.Errorf(model.KindInvalid, "parameter %s is given twice", a.Name)
		}
		given[a.Name] = true
	}
	for _, p := range f.Parameters {
		v := Argument(arguments, p.Name)
		if v.IsNone() && !p.Optional {
			return model.Errorf(model.KindInvalid, "parameter %s (%s) is missing", p.Name, p.Type)
		}
		if !v.IsNone() && v.Type() != p.Type {
			return model.Errorf(model.KindInvalid, "parameter %s is a %s, not a %s", p.Name, p.Type, v.Type())
		}
		delete(given, p.Name)
	}
	for _, a := range arguments {
		if given[a.Name] {
			return model.Errorf(model.KindInvalid, "the function has no parameter %q", a.Name)
		}
	}
	return nil
}
