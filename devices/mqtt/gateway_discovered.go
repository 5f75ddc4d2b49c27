package mqtt

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

const (
	discoveredKind = Kind + ".discovered"
	maxFields      = 256
	// wholePayload describes the variable of a payload that is not a JSON object. A field's
	// description is its JSON pointer, by which it is recognised after a restart.
	wholePayload = "The payload."
)

// discovered is a topic without a profile. Each field of its JSON objects becomes a variable, with
// the type of its first value.
type discovered struct {
	topic  string
	expire time.Duration
	to     devices.Publisher
	rebind func(*model.Schema) (devices.Publisher, error)

	variables []model.Variable // the online variable, followed by the payload's fields
	index     map[string]int   // by JSON pointer, without its first slash
	whole     int              // the variable of wholePayload, 0 if there is none
	bound     int              // how many of the variables are in the context's schema so far
	last      []devices.Update // last update per variable; no source time if none arrived in this run

	fields []jsonField // reused buffer
	batch  []devices.Update
}

func newDiscovered(topic string, to devices.Publisher, stored *model.Schema, rebind func(*model.Schema) (devices.Publisher, error), expire time.Duration) *discovered {
	d := &discovered{topic: topic, expire: expire, to: to, rebind: rebind, variables: []model.Variable{clientOnline}, index: map[string]int{}}
	if stored.Kind == discoveredKind {
		d.variables, d.bound = slices.Clone(stored.Variables), len(stored.Variables)
	}
	d.last = make([]devices.Update, len(d.variables))
	for i := range d.variables {
		if pointer, isField := strings.CutPrefix(d.variables[i].Description, "/"); isField {
			d.index[pointer] = i
		} else if d.variables[i].Description == wholePayload {
			d.whole = i
		}
	}
	return d
}

func (d *discovered) take(_ devices.Publisher, m message, _ func(send)) outcome {
	if len(m.payload) == 0 {
		return taken // an empty payload only removes a retained message
	}
	var understood bool
	d.fields, understood = decodeFields(m.payload, d.fields[:0])
	defer clear(d.fields) // the fields point into the payload, so do not keep them
	if !understood {
		d.mark(qualityUnreadable)
		return refused
	}
	result := taken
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
		u := devices.Update{Variable: at, Source: m.at}
		if u.Value, u.Quality = f.as(d.variables[at].Type); u.Quality == qualityUnreadable {
			result = max(result, refused)
		}
		d.last[at], d.batch = u, append(d.batch, u)
	}
	if online := &d.last[unitOnline]; online.Source == 0 || online.Value.Bool() == m.will || online.Quality != model.QualityGood {
		*online = devices.Update{Value: model.Bool(!m.will), Source: m.at}
		d.batch = append(d.batch, *online)
	}
	if d.bound < len(d.variables) {
		return max(result, d.bind(&m))
	}
	return max(result, m.publish(d.to, d.batch))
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
	v := model.Variable{Type: f.value.Type(), Description: wholePayload, Writable: true, Right: model.RightConfigure}
	name := "value"
	if f.whole {
		d.whole = at
	} else {
		name = string(f.pointer)
		d.index[name], v.Description = at, "/"+name
	}
	taken := func(other model.Variable) bool { return other.Name == v.Name }
	v.Name = plainName(name)
	for round := 0; round == 0 && !legible(name) || slices.ContainsFunc(d.variables, taken); round++ {
		v.Name = hashedName(name, round)
	}
	d.variables, d.last = append(d.variables, v), append(d.last, devices.Update{})
	return at
}

// bind gives the context its new variables. That drops its samples, so all are published again.
func (d *discovered) bind(m *message) outcome {
	schema := &model.Schema{Kind: discoveredKind, Description: "An MQTT topic, with a variable for each field of its messages.", Variables: slices.Clone(d.variables)}
	result := leftOut
	if _, err := d.rebind(schema); err == nil {
		d.bound, result = len(d.variables), taken
	}
	return max(result, m.publish(d.to, d.known()))
}

func (d *discovered) known() []devices.Update {
	return slices.DeleteFunc(slices.Clone(d.last), func(u devices.Update) bool { return u.Source == 0 })
}

// mark lowers the quality of all fields.
func (d *discovered) mark(q model.Quality) {
	copy(d.last[1:], marked(d.last[1:], q))
	d.to.Publish(d.known())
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
	if len(at) > 0 || i < 1 {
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
