package devices

import (
	"context"
	"strings"

	"banyan/model"
)

// ChildCaller is a device whose children have functions.
type ChildCaller interface {
	Device

	// CallChild calls a function of the child at the given segments below the device. The rules of
	// ChildWriter.WriteChild apply.
	CallChild(ctx context.Context, at []string, function string, arguments []model.Argument, publish Publisher) ([]model.Argument, error)
}

// CallChild calls a function of the child at the given segments below the device. The caller, which
// knows the child's schema, must check the arguments.
func (m *Manager) CallChild(ctx context.Context, id model.ContextID, at []string, function string, arguments []model.Argument) ([]model.Argument, error) {
	l, err := m.instance(id)
	if err != nil {
		return nil, withName(err, function)
	}

	var results []model.Argument
	err = l.execute(ctx, target{child: strings.Join(at, "/"), name: function}, false, func(ctx context.Context, d Device, p Publisher) (err error) {
		caller, able := d.(ChildCaller)
		if !able {
			return model.Errorf(model.KindUnsupported, "the contexts below a %s device have no functions", l.kind.name)
		}
		results, err = caller.CallChild(ctx, at, function, arguments, p)
		return err
	})
	if err != nil {
		return nil, withName(err, function) // an abandoned call may still write results
	}
	return results, nil
}
