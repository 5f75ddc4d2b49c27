package modbus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

var (
	qualityRefused = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
)

// device is one Modbus unit. Polls, calls and writes share the client, which serializes their
// requests. Only polls use the other fields, except where noted.
type device struct {
	devices.FixedChecks
	client *client
	shape  *model.Schema
	layout *layout

	mu      sync.Mutex   // guards written, and orders what polls and writes publish
	written map[int]bool // variables that were written since the last poll began

	spans []span
	rows  [][]devices.Publisher // publishers of each table's rows
	names [][]string            // labels of each table's rows
}

// Shape is the schema with the profile's points.
func (d *device) Shape() *model.Schema { return d.shape }

// Poll reads everything in the profile. Registers that the device refuses are published as bad; if
// it refuses all, the poll fails.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	clear(d.written)
	d.mu.Unlock()
	found := make([][]devices.Update, 1+d.rowCount())
	refused, last := 0, error(nil)
	for i := 0; i < len(d.spans); i++ {
		s := &d.spans[i]
		data, err := d.read(ctx, s.area, s.first, s.count)
		var exception *Exception
		switch {
		case errors.As(err, &exception) && exception.kind() == model.KindUnavailable:
			return model.Errorf(model.KindUnavailable, "%w", err)
		case errors.As(err, &exception) && exception.kind() == model.KindExhausted:
			return model.Errorf(model.KindExhausted, "the device is busy; if this persists, poll it less often: %w", err)
		case exception != nil:
			s.refused++
			if s.splits(exception) {
				d.split(i)
				i--
				continue
			}
			refused, last = refused+1, err
		case err != nil:
			if ctx.Err() != nil {
				d.spans = d.layout.plan(false) // single reads may outlast a poll, and the device may have recovered
			}
			return err
		default:
			s.refused = 0
		}
		d.collect(s, data, model.TimeOf(time.Now()), found)
	}
	if refused == len(d.spans) && refused > 0 {
		if whole := d.layout.plan(false); len(whole) < refused {
			d.spans = whole // a device that is starting may accept everything later
		}
		return model.Errorf(model.KindInvalid, "the device refuses every register of the profile: %w%s", last, d.layout.hint)
	}
	isUndecodable := func(u devices.Update) bool {
		return u.Quality == devices.QualityUndecodable && u.Value.Type() == model.TypeString
	}
	if slices.ContainsFunc(found, func(row []devices.Update) bool { return slices.ContainsFunc(row, isUndecodable) }) {
		devices.ReportUndecodable(publish, "")
	}
	return d.publish(publish, found)
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// split replaces a span that the device refuses with one request per value. The change persists across
// polls, because the device would refuse the span again.
func (d *device) split(at int) {
	whole := d.spans[at]
	parts := make([]span, 0, len(d.spans)+len(whole.locations))
	parts = append(parts, d.spans[:at]...)
	for _, p := range whole.locations {
		parts = append(parts, span{area: p.area, first: p.first, count: p.count, locations: []location{p}})
	}
	d.spans = append(parts, d.spans[at+1:]...)
}

func (d *device) read(ctx context.Context, a area, first, count int) ([]byte, error) {
	return d.client.read(ctx, a, uint16(first), uint16(count))
}

func (d *device) rowCount() int {
	rows := 0
	for i := range d.layout.tables {
		rows += d.layout.tables[i].count
	}
	return rows
}

// rowAt returns the index under which a value's updates are collected: first the device's own, then
// each row of each table.
func (d *device) rowAt(p *location) int {
	if p.row == 0 {
		return 0
	}
	at := p.row
	for i := range p.table {
		at += d.layout.tables[i].count
	}
	return at
}

// collect converts a span's data to updates. data is nil if the device refused the span.
func (d *device) collect(s *span, data []byte, now model.Time, found [][]devices.Update) {
	for i := range s.locations {
		p := &s.locations[i]
		u := devices.Update{Variable: p.column, Source: now, Quality: qualityRefused}
		if p.row == 0 {
			u.Variable += variablesOwn
		}
		if data != nil {
			value, quality, err := p.value(s, data, d.client.encoding)
			u.Value, u.Quality = value, quality
			if err != nil {
				u.Value = model.Value{}
				u.Quality = model.Quality{Level: model.Bad, Reason: model.ReasonRange}
			}
		}
		found[d.rowAt(p)] = append(found[d.rowAt(p)], u)
	}
}

// value decodes the value from the data of its span.
func (p *location) value(s *span, data []byte, encoding charset.Encoding) (model.Value, model.Quality, error) {
	at := p.first - s.first
	if s.area.bits {
		return p.Convert(float64(data[at/8] >> (at % 8) & 1))
	}
	raw := data[2*at : 2*(at+p.count)]
	if p.isMarker(arrange(raw, p.order)) {
		return model.Value{}, qualityNoValue, nil
	}
	switch p.format.name {
	case "string":
		v, quality := text(arrange(raw, bytesOnly(p.order)), encoding)
		return v, quality, nil
	case "bit":
		raw = arrange(raw, p.order)
		return p.Convert(float64((int(raw[0])<<8 | int(raw[1])) >> p.bit & 1))
	}
	if whole, i, fraction := p.format.number(arrange(raw, p.order)); whole {
		return p.ConvertInt(i)
	} else {
		return p.Convert(fraction)
	}
}

// bytesOnly reduces a byte order to what affects strings: whether each register's bytes are
// swapped.
func bytesOnly(order string) string {
	if order == orderByteSwapped || order == orderLittle {
		return orderByteSwapped
	}
	return orderBig
}

// publish publishes the results of a poll: the device's points, and a child context for each table
// row.
func (d *device) publish(publish devices.Publisher, found [][]devices.Update) error {
	now := model.TimeOf(time.Now())
	d.publishPolled(publish, append(found[0],
		devices.Update{Variable: variableRequests, Value: model.Int64(d.client.requests.Load()), Source: now},
		devices.Update{Variable: variableExceptions, Value: model.Int64(d.client.exceptions.Load()), Source: now}))
	rest := found[1:]
	var keep []string
	for t := range d.layout.tables {
		table := &d.layout.tables[t]
		if err := d.publishTable(publish, t, rest[:table.count]); err != nil {
			return err
		}
		rest = rest[table.count:]
		keep = append(keep, table.name)
	}
	publish.Keep(keep)
	return nil
}

func (d *device) publishTable(publish devices.Publisher, t int, rows [][]devices.Update) error {
	table := &d.layout.tables[t]
	if d.rows == nil {
		d.rows = make([][]devices.Publisher, len(d.layout.tables))
		d.names = make([][]string, len(d.layout.tables))
	}
	fresh := d.rows[t] == nil
	if fresh {
		d.rows[t] = make([]devices.Publisher, table.count)
		d.names[t] = make([]string, table.count)
	}
	folder, err := publish.Child(table.name, table.title, devices.FolderSchema)
	if err != nil {
		return err
	}
	segments := make([]string, table.count)
	for i, row := range rows {
		segments[i] = strings.ReplaceAll(table.row, "#", strconv.Itoa(i+1))
		if label := table.labelOf(row, segments[i]); d.rows[t][i] == nil || d.names[t][i] != label {
			if d.rows[t][i], err = folder.Child(segments[i], label, d.layout.schemas[t]); err != nil {
				return err
			}
			d.names[t][i] = label
		}
		d.rows[t][i].Publish(row)
	}
	if fresh {
		folder.Keep(segments)
	}
	return nil
}

// labelOf returns a row's label: the value of its label column, if it has one.
func (t *tableLayout) labelOf(row []devices.Update, otherwise string) string {
	for _, u := range row {
		if t.columns[u.Variable].Name == t.label && u.Value.Type() == model.TypeString && u.Value.Text() != "" {
			return u.Value.Text()
		}
	}
	return otherwise
}

// Call reads raw registers.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	if function != functionRead {
		return nil, model.Errorf(model.KindUnsupported, "a Modbus device has no such function")
	}
	name := devices.Argument(arguments, "area").Text()
	if name == "" {
		name = "holding"
	}
	a, known := areas[name]
	first := devices.Argument(arguments, "register").Int64()
	count := devices.Argument(arguments, "count").Int64()
	if devices.Argument(arguments, "count").IsNone() {
		count = 1
	}
	validCount := count >= 1 && count <= maxReadRegisters
	switch {
	case !known:
		return nil, model.Errorf(model.KindInvalid, "there is no area %.40q: write coil, discrete, holding or input", name)
	case !validCount || first < 0 || first+count > 1<<16:
		return nil, model.Errorf(model.KindInvalid, "cannot read from register %d with count %d: registers are 0 to 65535, and count is 1 to 125", first, count)
	}
	data, err := d.read(ctx, a, int(first), int(count))
	if err != nil {
		return nil, withKind(err)
	}
	values := model.Table{Columns: []model.Column{
		{Name: "register", Type: model.TypeInt64}, {Name: "value", Type: model.TypeInt64}, {Name: "hex", Type: model.TypeString},
	}}
	for i := range int(count) {
		v := 0
		if a.bits {
			v = int(data[i/8] >> (i % 8) & 1)
		} else {
			v = int(data[2*i])<<8 | int(data[2*i+1])
		}
		values.Rows = append(values.Rows, []model.Value{model.Int64(first + int64(i)), model.Int64(int64(v)), model.String(fmt.Sprintf("%04x", v))})
	}
	return []model.Argument{{Name: "values", Value: model.TableValue(&values)}}, nil
}

// withKind gives a Modbus exception the matching error kind.
func withKind(err error) error {
	if exception, ok := errors.AsType[*Exception](err); ok {
		return model.Errorf(exception.kind(), "the device answers: %w", err)
	}
	return err
}

// Close releases the connection, which closes with its last user.
func (d *device) Close() error {
	d.client.close()
	return nil
}
