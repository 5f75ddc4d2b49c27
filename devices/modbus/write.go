package modbus

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/internal/command"
	"banyan/model"
)

// readBackTimeout bounds the read after a write, not counting the device's configured delays.
const readBackTimeout = 3 * time.Second

// Write sets a point, reads it back, and publishes the device's value. The result depends on the
// device's response to the write, not on the read: a command register may be unreadable, and a device
// may restart on a write.
func (d *device) Write(ctx context.Context, variable int, value model.Value, publish devices.Publisher) error {
	at := variable - variablesOwn
	if at < 0 || at >= len(d.layout.points) || !d.layout.points[at].Writable {
		return model.Errorf(model.KindUnsupported, "the variable cannot be written")
	}
	p := d.layout.points[at]
	sent, err := p.encode(value)
	if err != nil {
		return err
	}
	if p.area.bits {
		err = d.client.writeCoil(ctx, uint16(p.first), sent[0] != 0)
	} else {
		err = d.client.writeRegisters(ctx, uint16(p.first), sent)
	}
	if err != nil && !errors.Is(err, errOtherEcho) {
		return withKind(err)
	}

	seen, readErr := d.readBack(ctx, at, sent, publish)
	switch { // some devices answer a write with the value that they have kept
	case err != nil && seen.State == command.Unseen:
		return unconfirmed(err)
	case err != nil && seen.State == command.Differs && !command.Confirms(ctx):
		return unconfirmed(fmt.Errorf("%w, and the device shows %s", err, seen.Found))
	}
	if readErr != nil {
		d.publishWritten(publish, devices.Update{Variable: variable, Value: value, Quality: model.QualityStale, Source: model.TimeOf(time.Now())})
	}
	if isWriteOnly(readErr) {
		command.Unverifiable(ctx, "the register can be written but not read")
		return nil
	}
	mapping.Expect(ctx, p.Point, value, command.Check{Seen: seen, Settle: command.ScanTime, Look: func(ctx context.Context) command.Observation {
		seen, _ := d.readBack(ctx, at, sent, publish)
		return seen
	}})
	return nil
}

// isWriteOnly reports whether a read was refused permanently, rather than by a busy or failing device.
func isWriteOnly(err error) bool {
	const illegalValue = 3 // after "illegal function" and "illegal data address"
	refused, is := errors.AsType[*Exception](err)
	return is && refused.Code <= illegalValue
}

// encode converts a value to what is sent: its registers, or one byte for a coil.
func (p *point) encode(value model.Value) ([]byte, error) {
	if p.area.bits {
		raw, err := p.Raw(value)
		if raw != 0 {
			return []byte{1}, err
		}
		return []byte{0}, err
	}
	if p.format.typ == model.TypeInt64 && value.Type() != model.TypeFloat64 {
		whole, err := p.RawInt(value)
		if err != nil {
			return nil, err
		}
		registers, err := p.format.encodeInt(whole)
		return arrange(registers, p.order), err
	}
	raw, err := p.Raw(value)
	if err != nil {
		return nil, err
	}
	registers, err := p.format.encode(raw)
	return arrange(registers, p.order), err
}

// readBack reads and publishes a point, and compares it with what was sent. It times out before ctx
// does, so that the caller still gets the result of the write.
func (d *device) readBack(ctx context.Context, at int, sent []byte, publish devices.Publisher) (command.Observation, error) {
	p := d.layout.points[at]
	limit := readBackTimeout + d.client.pause + d.client.connectDelay
	if deadline, set := ctx.Deadline(); set {
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	data, err := d.client.read(ctx, p.area, uint16(p.first), uint16(p.count))
	if err != nil {
		return mapping.NotRead(err), err
	}

	found := make([][]devices.Update, 1)
	d.collect(&span{area: p.area, first: p.first, count: p.count, locations: []location{{point: p, column: at, first: p.first}}}, data, model.TimeOf(time.Now()), found)
	update := found[0][0]
	d.publishWritten(publish, update)
	if p.format.name == "float32" && update.Value.Type() == model.TypeFloat64 { // 21.3, and not 21.299999237060547
		short, _ := strconv.ParseFloat(strconv.FormatFloat(update.Value.Float64(), 'g', -1, 32), 64)
		update.Value = model.Float64(short)
	}
	if bytes.Equal(data, sent) || p.area.bits && data[0]&1 == sent[0] {
		return command.Compare(true, model.Value{}, update.Value), nil
	}
	return mapping.Observe(false, model.Value{}, update.Value, update.Quality), nil
}

func (d *device) publishWritten(publish devices.Publisher, u devices.Update) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written[u.Variable] = true
	publish.Publish([]devices.Update{u})
}

// publishPolled publishes a poll's values, except those written during the poll, which may be outdated.
func (d *device) publishPolled(publish devices.Publisher, batch []devices.Update) {
	d.mu.Lock()
	defer d.mu.Unlock()
	publish.Publish(slices.DeleteFunc(batch, func(u devices.Update) bool { return d.written[u.Variable] }))
}
