package mqtt

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

const (
	discoveredKind = Kind + ".discovered"
	maxFields      = 256
	// wholePayload describes the variable of a payload that is not a JSON object. A field's
	// description is its JSON pointer, by which it is recognised after a restart.
	wholePayload = "The payload."
)

// discovered is a topic without a profile, or one of its series. Each field of its records becomes a
// variable, with the type of its first value.
type discovered struct {
	topic  string // empty for a series, which takes no commands
	format mapping.Format
	stamp  *mapping.Point // the field with a record's time, or nil
	series *seriesSet     // nil for a series
	expire time.Duration
	to     devices.Publisher
	rebind func(*model.Schema) (devices.Publisher, error)

	variables []model.Variable // the online variable, followed by the payload's fields
	index     map[string]int   // by JSON pointer, without its first slash
	nesting   mapping.Nesting
	whole     int              // the variable of wholePayload, 0 if there is none
	bound     int              // how many of the variables are in the context's schema so far
	last      []devices.Update // last update per variable; no source time if none arrived in this run

	fields []jsonField // reused buffer
	batch  []devices.Update
}

// restore begins with the variables that the context had before.
func (d *discovered) restore(stored *model.Schema) {
	d.variables = []model.Variable{clientOnline}
	d.index = map[string]int{}
	if stored.Kind == discoveredKind {
		d.variables, d.bound = slices.Clone(stored.Variables), len(stored.Variables)
	}
	d.last = make([]devices.Update, len(d.variables))
	for i := range d.variables {
		if pointer, isField := strings.CutPrefix(d.variables[i].Description, "/"); isField {
			d.index[pointer] = i
			d.nesting.Add(d.variables[i].Description, i)
		} else if d.variables[i].Description == wholePayload {
			d.whole = i
			d.nesting.Add("", i)
		}
	}

	if d.format.IsText() && d.whole > 0 && d.variables[d.whole].Type != model.TypeString {
		d.variables[d.whole].Type = model.TypeString
		d.bound = 0
	}
}

func (d *discovered) take(_ devices.Publisher, m message, _ func(send)) outcome {
	if len(m.payload) == 0 { // it removes a retained message
		d.markAll(&m, model.QualityStale)
		return taken
	}
	if d.format.IsAuto() && d.nesting.IsFlat() {
		if fields, flat := flatFields(m.payload, d.fields[:0]); flat {
			d.fields = fields
			return max(d.convert(), d.publish(&m, mapping.When{At: m.at}))
		}
	}

	records, err := d.format.SplitDiscovered(&mapping.Content{Payload: m.payload, TooLarge: len(m.payload) > maxPayload})
	if err != nil && len(records) == 0 {
		d.markAll(&m, qualityUnreadable)
	}

	result := m.unreadable(err)
	m.origin = mapping.OriginOf(records, d.stamp, m.at, m.redelivered())
	for _, i := range mapping.Order(records, d.stamp, m.at) {
		if records[i].Series != nil {
			result = max(result, d.series.take(records[i], &m))
		} else {
			result = max(result, d.takeRecord(records[i], &m))
		}
	}
	return result
}

func (d *discovered) takeRecord(record *mapping.Content, m *message) outcome {
	found, err := d.format.Discover(record)
	if err != nil {
		d.mark(qualityUnreadable)
		return m.unreadable(err)
	}
	when, err := mapping.When{At: m.at, Origin: m.origin}.In(record, d.stamp, m.at)
	if err != nil {
		mapping.ReportClock(d.to, err)
		d.mark(model.QualityStale) // the device has said something newer
		return m.refuse(err)
	}

	d.fields = appendFields(d.fields[:0], found)
	result := d.convert()
	for _, i := range d.nesting.Displaced(found) {
		if when.Withdraws(&d.last[i]) {
			d.batch = append(d.batch, devices.Update{Variable: i, Quality: mapping.Unsupported})
		}
	}
	return max(result, d.publish(m, when))
}

// convert makes the batch of the fields.
func (d *discovered) convert() (result outcome) {
	d.batch = d.batch[:0]
	for i := range d.fields {
		f := &d.fields[i]
		at := d.variableOf(f)
		if at == 0 {
			if !f.value.IsNone() {
				result = leftOut
			}
			continue
		}
		u := devices.Update{Variable: at}
		if u.Value, u.Quality = f.as(d.variables[at].Type); u.Quality == qualityUnreadable {
			if number, is := mapping.Padded(d.to, string(f.text)); is {
				f.value = asFloat(model.Int64(number), string(f.text))
				u.Value, u.Quality = f.as(d.variables[at].Type)
			}
		}
		if u.Quality == qualityUnreadable {
			result = max(result, refused)
		}
		d.batch = append(d.batch, u)
	}

	clear(d.fields) // they point into the payload
	return result
}

// publish publishes the batch, apart from readings that are older than the live values.
func (d *discovered) publish(m *message, when mapping.When) (result outcome) {
	var readings []devices.Reading
	live := d.batch[:0]
	for _, u := range d.batch {
		last := &d.last[u.Variable]
		if when.Timed {
			r := when.Advance(d.to, last, u, d.expire, m.at)
			if readings = append(readings, r); r.Standing == devices.Superseded {
				continue
			}
		} else {
			if m.replayed { // its age is unknown
				u.Quality = u.Quality.Worse(model.QualityStale)
			}
			u.Source = m.at
			*last = u
		}
		live = append(live, *last)
	}

	if online := &d.last[unitOnline]; online.Source == 0 || online.Value.Bool() == m.will || online.Quality != model.QualityGood {
		*online = devices.Update{Value: model.Bool(!m.will), Source: m.at}
		live = append(live, *online)
	}
	if d.bound < len(d.variables) {
		result = d.bind()
		live = d.known()
	}

	if when.Timed {
		return max(result, m.deliver(d.to, live, readings))
	}
	return max(result, m.publish(d.to, live))
}

// variableOf returns the variable of a field, adding it if need be, or 0 if it cannot have one.
func (d *discovered) variableOf(f *jsonField) int {
	at := d.whole
	if !f.whole {
		at = d.index[string(f.pointer)]
	}
	if at > 0 || f.value.IsNone() || len(d.variables) > maxFields || len(f.pointer) > maxNameBytes {
		return at
	}
	at = len(d.variables)
	v := model.Variable{Type: f.value.Type(), Description: wholePayload}
	if d.topic != "" {
		v.Writable = true
		v.Right = model.RightConfigure
	}
	name := "value"
	if f.whole {
		d.whole = at
		d.nesting.Add("", at)
	} else {
		name = string(f.pointer)
		d.index[name], v.Description = at, "/"+name
		d.nesting.Add(v.Description, at)
	}
	taken := func(other model.Variable) bool { return other.Name == v.Name }
	v.Name = plainName(name)
	for round := 0; round == 0 && !legible(name) || slices.ContainsFunc(d.variables, taken); round++ {
		v.Name = hashedName(name, round)
	}
	d.variables, d.last = append(d.variables, v), append(d.last, devices.Update{})
	return at
}

// bind gives the context its new variables. That drops its samples, so all must be published again.
func (d *discovered) bind() outcome {
	schema := &model.Schema{Kind: discoveredKind, Description: "An MQTT topic, with a variable for each field of its messages.", Variables: slices.Clone(d.variables)}
	result := leftOut
	if _, err := d.rebind(schema); err == nil {
		d.bound, result = len(d.variables), taken
	}
	return result
}

func (d *discovered) known() []devices.Update {
	return slices.DeleteFunc(slices.Clone(d.last), func(u devices.Update) bool { return u.Source == 0 })
}

// mark lowers the quality of all fields.
func (d *discovered) mark(q model.Quality) {
	copy(d.last[1:], marked(d.last[1:], q))
	d.to.Publish(d.known())
}

// markAll is mark for a topic and its series.
func (d *discovered) markAll(m *message, q model.Quality) {
	d.mark(q)
	if !m.will { // a will does not concern the series of other clients
		d.series.mark(q)
	}
}

func (d *discovered) ended(how Ending, at model.Time) {
	if how != Disconnected {
		var quality model.Quality
		quality, d.last[unitOnline] = afterEnding(how, at)
		d.mark(quality)
	}
}

func (d *discovered) tick(now time.Time, _ func(send)) {
	if d.expire == 0 {
		return
	}
	d.batch = d.batch[:0]
	for i := 1; i < len(d.last); i++ {
		if u := &d.last[i]; u.Source != 0 && u.Quality.Level == model.Good && now.Sub(u.Source.Std()) > d.expire {
			u.Quality = model.QualityStale
			d.batch = append(d.batch, *u)
		}
	}
	if len(d.batch) > 0 {
		d.to.Publish(d.batch)
	}
}

// write builds the command that sets a variable: a message to TOPIC/set, in the device's own format,
// with only that field.
func (d *discovered) write(at []string, variable string, _ int, value model.Value) (send, error) {
	i := slices.IndexFunc(d.variables, func(v model.Variable) bool { return v.Name == variable })
	if len(at) > 0 || i < 1 || d.topic == "" {
		return send{}, errNotHeard()
	}
	command := send{topic: d.topic + "/" + commandLevel, payload: []byte(value.String()), qos: 1}
	if i == d.whole {
		return command, nil
	}
	var nested any = json.RawMessage(value.JSON())
	for _, key := range slices.Backward(strings.Split(d.variables[i].Description, "/")[1:]) {
		nested = map[string]any{pointerUnescaper.Replace(key): nested}
	}
	var err error
	command.payload, err = json.Marshal(nested)
	return command, err
}

func (d *discovered) forget(devices.Publisher) error { return nil }
