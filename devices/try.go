package devices

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"banyan/model"
)

// Try opens a device that has no context, polls it once within its timeout, and closes it. It returns
// the number of good values, which it discards. The poll must end soon after ctx.
func (m *Manager) Try(ctx context.Context, kind string, given Settings) (good int, err error) {
	trial, err := m.Inspect(ctx, kind, given)
	return trial.Good, err
}

// Inspect is like Try, but returns the details of the poll, even if it failed.
func (m *Manager) Inspect(ctx context.Context, kind string, given Settings) (trial Trial, err error) {
	k, known := m.kinds[kind]
	if !known {
		return Trial{}, unknownKind(kind)
	}
	settings, t, err := k.resolve(given)
	if err != nil {
		return Trial{}, err
	}
	defer func() {
		if p := recover(); p != nil {
			m.config.Log.Error("driver panicked", "kind", kind, "call", "try", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = model.Errorf(model.KindInternal, "the %s driver failed unexpectedly; the node's log has the details", kind)
		}
	}()
	device, err := k.driver.Open(settings)
	if err != nil {
		return Trial{}, err
	}
	defer func() { _ = device.Close() }() // the poll is the result

	values := inspector{own: map[int]Update{}, tables: map[string]*counter{}}
	var shape *model.Schema
	for range 2 { // the first may only find the device's shape
		if shape, err = k.shapeOf(device, settings); err != nil {
			break
		}
		poll, cancel := newPace(ctx, t, false)
		err = device.Poll(poll, &values)
		cancel()
		if !errors.Is(err, ErrReshaped) {
			break
		}
	}
	return values.trial(device, shape), k.redact(err, settings)
}

// counter is a Publisher that counts good values and stores nothing.
type counter struct{ good atomic.Int64 }

func (c *counter) Publish(batch []Update) {
	for i := range batch {
		if batch[i].Quality == model.QualityGood && !batch[i].Value.IsNone() {
			c.good.Add(1)
		}
	}
}

func (c *counter) PublishScalars(_ int, _ model.Time, bits []uint64) { c.good.Add(int64(len(bits))) }

func (c *counter) Child(string, string, *model.Schema) (Publisher, error) { return c, nil }

func (*counter) Keep([]string) {}

func (*counter) Record(context.Context, []model.Event, []byte) error { return nil }

func (*counter) Mark(context.Context) ([]byte, error) { return nil, nil }
