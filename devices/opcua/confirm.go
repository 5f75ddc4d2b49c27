package opcua

import (
	"context"
	"fmt"
	"time"

	"banyan/devices/internal/mapping"
	"banyan/internal/command"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// rangeTimeout is how long a command waits for a variable's limits, unless strict_commands is true.
const rangeTimeout = 3 * time.Second

// checkRange refuses a value outside the variable's current EURange, or warns of it.
func (s *session) checkRange(ctx context.Context, it *item, value model.Value, strict command.Strictness) error {
	raw, problem := it.point.Raw(value)
	if numeric := problem == nil && value.Type() != model.TypeBool; !numeric {
		return nil
	}
	if strict != command.RefuseRisky {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, rangeTimeout)
		defer cancel()
	}

	limits, err := s.rangeOf(ctx, it.node)
	switch {
	case err != nil:
		return command.Caution(ctx, strict, "the variable's limits could not be read: "+err.Error())
	case limits.Low >= limits.High: // servers give 0 to 0 when none is configured
		return nil
	}

	low := scaled(it.point, limits.Low)
	high := scaled(it.point, limits.High)
	if nearest := min(max(raw, limits.Low), limits.High); nearly(it.point, scaled(it.point, nearest), scaled(it.point, raw)) {
		return nil
	}
	return command.OutOfRange(ctx, strict, fmt.Sprintf("%s is outside the device's limits of %.12g to %.12g", value, min(low, high), max(low, high)))
}

// rangeOf reads a variable's property EURange. It is zero if there is none.
func (s *session) rangeOf(ctx context.Context, node *ua.NodeID) (ua.Range, error) {
	found, err := s.children(ctx, []*ua.NodeID{node})
	if err != nil {
		return ua.Range{}, err
	}
	for _, child := range found[0].References {
		if child.BrowseName == nil || child.BrowseName.Name != "EURange" {
			continue
		}
		values, err := s.attribute(ctx, ua.AttributeIDValue, child.NodeID.NodeID)
		if err != nil {
			return ua.Range{}, err
		}
		if wrapped, ok := contentOf(values[0]).(*ua.ExtensionObject); ok {
			if limits, ok := wrapped.Value.(*ua.Range); ok {
				return *limits, nil
			}
		}
	}
	return ua.Range{}, nil
}

// expect arranges for a written variable to be read back. The subscription cannot confirm a command,
// because it reports only changes.
func (s *session) expect(ctx context.Context, it *item, sent any, before *ua.DataValue) {
	if status := before.Status & codeMask; status == ua.StatusBadNotReadable || status == ua.StatusBadUserAccessDenied {
		command.Unverifiable(ctx, "the variable can be written but not read")
		return
	}

	stateless := &item{point: it.point, typing: it.typing} // an item's state belongs to the stream
	wanted, _, _ := convert(it.point, sent)                // as the server's type holds it
	earlier, _, _ := stateless.reading(before)
	mapping.Expect(ctx, it.point, wanted, command.Check{Settle: command.ScanTime, Look: func(ctx context.Context) command.Observation {
		if err := s.check(ctx); err != nil {
			return mapping.NotRead(err)
		}
		values, err := s.attribute(ctx, ua.AttributeIDValue, it.node)
		if err != nil {
			return mapping.NotRead(err)
		}
		found, quality, _ := stateless.reading(values[0])
		return mapping.Observe(found.Equal(wanted), earlier, found, quality)
	}})
}
