package snmp

import (
	"context"
	"encoding/hex"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/internal/command"
	"banyan/model"
)

// Write sets an object, reads it back and publishes the result.
func (d *device) Write(ctx context.Context, variable int, value model.Value, publish devices.Publisher) error {
	p := d.currentPlan()
	if p == nil {
		return model.Errorf(model.KindUnavailable, "the device's profile has not been detected yet")
	}
	at := slices.IndexFunc(p.points, func(pt point) bool { return pt.variable == variable })
	if at < 0 || !p.points[at].declared.Writable {
		return model.Errorf(model.KindUnsupported, "the variable cannot be written")
	}
	return d.write(ctx, &p.points[at], "", value, publish)
}

// WriteChild sets an object of a row of a table.
func (d *device) WriteChild(ctx context.Context, at []string, variable string, value model.Value, publish devices.Publisher) error {
	d.mu.Lock()
	var row rowLocation
	if len(at) == 2 {
		row = d.locations[at[0]][at[1]]
	}
	d.mu.Unlock()
	if row.table == nil {
		return model.Errorf(model.KindNotFound, "the device has no row %s", strings.Join(at, "/"))
	}
	i := slices.IndexFunc(row.table.points, func(p point) bool { return p.declared.Name == variable })
	if i < 0 || !row.table.points[i].declared.Writable {
		return model.Errorf(model.KindNotFound, "the device has no variable %s there that can be written", variable)
	}
	folder, err := publish.Child(at[0], row.table.declared.Title, devices.FolderSchema)
	if err != nil {
		return err
	}
	child, err := folder.Child(at[1], row.label, row.table.schema)
	if err != nil {
		return err
	}
	defer d.writes.Add(1) // the column may be static
	return d.write(ctx, &row.table.points[i], "."+row.index, value, child)
}

// write finds which of the point's OIDs the device has, sets it with the SNMP type that the device
// reports, and reads it back.
func (d *device) write(ctx context.Context, p *point, suffix string, value model.Value, publish devices.Publisher) error {
	list := make([]oid, len(p.oids))
	for i, o := range p.oids {
		list[i] = o + oid(suffix)
	}
	answers := make([]reading, len(list))
	if err := d.session.get(ctx, list, answers); err != nil {
		return err
	}
	at := slices.IndexFunc(answers, reading.present)
	if at < 0 && p.set == "" {
		return model.Errorf(model.KindUnsupported, "the device does not have %s", list[0])
	}
	at = max(at, 0)
	as := answers[at].form
	if p.set != "" {
		as = setForms[p.set]
	}
	encoded, err := d.texts.encode(p, value)
	if err != nil {
		return err
	}
	v, err := p.encode(list[at], as, encoded)
	if err != nil {
		return err
	}
	if err := d.session.set(ctx, v); err != nil {
		return err
	}

	before, _ := d.texts.convert(p, answers[at])
	seen, err := d.readBack(ctx, p, &v, before, publish)
	switch {
	case err != nil:
		return model.Errorf(model.KindUnknownFate, "the value was sent, but could not be read back: %w", err)
	case seen.State == command.Unseen && !answers[at].present():
		command.Unverifiable(ctx, "the object can be written but not read")
		return nil
	}
	mapping.Expect(ctx, p.declared, value, command.Check{Seen: seen, Look: func(ctx context.Context) command.Observation {
		seen, _ := d.readBack(ctx, p, &v, before, publish)
		return seen
	}})
	return nil
}

// readBack reads and publishes an object, and compares it with what was sent.
func (d *device) readBack(ctx context.Context, p *point, sent *gosnmp.SnmpPDU, before model.Value, publish devices.Publisher) (command.Observation, error) {
	answer := make([]reading, 1)
	if err := d.session.get(ctx, []oid{oid(sent.Name)}, answer); err != nil {
		return mapping.NotRead(err), err
	}
	shown, quality := d.texts.convert(p, answer[0])
	publish.Publish([]devices.Update{{Variable: p.variable, Value: shown, Quality: quality, Source: model.TimeOf(time.Now())}})

	wanted, _ := d.texts.convert(p, read(sent)) // rounded and spelled as the device would show it
	return mapping.Observe(shown.Equal(wanted), before, shown, quality), nil
}

// set sends a SET request and explains a refusal. It does not retry after a timeout, because the
// first request may have taken effect.
func (s *session) set(ctx context.Context, v gosnmp.SnmpPDU) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	defer s.release()
	sent := false
	answer, err := s.send(ctx, func() (*gosnmp.SnmpPacket, error) {
		sent = true
		s.client.Retries = 0
		return s.client.Set([]gosnmp.SnmpPDU{v})
	})
	kind := model.KindOf(err)
	noUsableAnswer := kind == model.KindTimeout || kind == model.KindCanceled || kind == model.KindCorrupt
	switch {
	case err != nil && sent && noUsableAnswer:
		return model.Errorf(model.KindUnknownFate, "the write may or may not have taken effect: %w", err)
	case err != nil:
		return err
	case answer.Error == gosnmp.NoError:
		return nil
	}
	return refusedSet(answer.Error)
}

func refusedSet(e gosnmp.SNMPError) error {
	refused := &model.Error{Kind: model.KindInvalid, Detail: "the device refuses the value: " + status(e)}
	switch e {
	case gosnmp.NoAccess, gosnmp.AuthorizationError, gosnmp.ReadOnly, gosnmp.NotWritable, gosnmp.NoSuchName, gosnmp.NoCreation:
		refused.Kind = model.KindDenied
		refused.Detail = "the device does not allow setting it: " + status(e)
		refused.Remedy = "check that the community or user has write access"
	case gosnmp.GenErr, gosnmp.ResourceUnavailable, gosnmp.CommitFailed, gosnmp.UndoFailed:
		refused.Kind = model.KindUnavailable
		refused.Detail = "the device failed to set it: " + status(e)
	}
	return refused
}

// encode converts a value to a varbind of the given SNMP type.
func (p *point) encode(at oid, as form, value model.Value) (gosnmp.SnmpPDU, error) {
	v := gosnmp.SnmpPDU{Name: string(at)}
	switch as {
	case octets:
		raw, err := p.octets(value)
		v.Type, v.Value = gosnmp.OctetString, raw
		return v, err
	case objectID:
		o, err := parseOID(value.Text())
		v.Type, v.Value = gosnmp.ObjectIdentifier, string(o)
		return v, err
	case address:
		a, err := netip.ParseAddr(value.Text())
		v.Type, v.Value = gosnmp.IPAddress, a.String()
		if err != nil || !a.Is4() {
			return v, model.Errorf(model.KindInvalid, "%.80q is not an IPv4 address", value.Text())
		}
		return v, nil
	}
	n, err := p.rawInteger(as, value)
	if err != nil {
		return v, err
	}
	minimum, maximum := int64(0), int64(math.MaxUint32)
	switch as {
	case integer:
		minimum, maximum = math.MinInt32, math.MaxInt32
		v.Type, v.Value = gosnmp.Integer, int(n)
	case unsigned:
		v.Type, v.Value = gosnmp.Gauge32, uint32(n)
	case ticks:
		v.Type, v.Value = gosnmp.TimeTicks, uint32(n)
	default:
		return v, model.Errorf(model.KindUnsupported, "an object of the type %s cannot be set", reading{form: as}.typeName())
	}
	if n < minimum || n > maximum {
		return v, model.Errorf(model.KindInvalid, "%d is outside the range of the object's type", n)
	}
	return v, nil
}

// rawInteger converts a value to the integer to send.
func (p *point) rawInteger(as form, value model.Value) (int64, error) {
	if value.Type() == model.TypeBool {
		if value.Bool() {
			return p.on, nil
		}
		if p.on == 1 {
			return 2, nil // TruthValue of RFC 2579
		}
		return 0, nil
	}
	f, err := p.declared.Raw(value)
	if err != nil {
		return 0, err
	}
	if as == ticks && value.Type() == model.TypeDuration {
		f *= 100
	}
	if f = math.Round(f); f < math.MinInt32 || f > math.MaxUint32 {
		return 0, model.Errorf(model.KindInvalid, "%v is outside the range of the object's type", f)
	}
	return int64(f), nil
}

// octets converts a value to the bytes to send.
func (p *point) octets(value model.Value) ([]byte, error) {
	const maxOctets = 65535 // RFC 2578, 7.1.2
	raw := value.Bytes()
	switch {
	case value.Type() == model.TypeBytes:
	case p.as == asHex || p.as == asMAC || p.set == "hex":
		var err error
		if raw, err = hex.DecodeString(strings.NewReplacer(":", "", "-", "", " ", "").Replace(value.Text())); err != nil {
			return nil, model.Errorf(model.KindInvalid, "%.80q is not in hexadecimal", value.Text())
		}
	case p.as == asIP:
		a, err := netip.ParseAddr(value.Text())
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "%.80q is not an IP address", value.Text())
		}
		raw = a.AsSlice()
	case p.as == asTime || p.as == asBits:
		return nil, model.Errorf(model.KindUnsupported, "a value in the format %s cannot be written", p.as)
	default:
		raw = []byte(value.String())
	}
	if len(raw) > maxOctets {
		return nil, model.Errorf(model.KindInvalid, "%d bytes are more than an object can have", len(raw))
	}
	return raw, nil
}
