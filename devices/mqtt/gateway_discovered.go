package mqtt

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

const (
	maxFields = 256
	// wholePayload is the description of the variable for a payload that is not a JSON object. The
	// description of any other variable is its field's JSON pointer, which identifies it after a restart.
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
	member *member

	variables     []model.Variable // the online variable, followed by the payload's fields
	index         map[string]int   // by JSON pointer, without its first slash
	nesting       mapping.Nesting
	wholeVariable int              // the variable of wholePayload, 0 if there is none
	bound         int              // how many variables the stored schema has; 0 forces a new schema
	last          []devices.Update // last update per variable; no source time if none arrived in this run
	reports       []uint32         // per variable, the number of reports that could confirm a command
	lastMessageAt model.Time       // when the last message arrived
	cached        []devices.Update // that message's readings, if the device was reported offline then

	firmware      firmware                  // nil if none is recognized
	outputs       map[string]devices.Update // reported, and not yet shared with the device's other topics
	motions       map[int]motion            // of the variables that are positions of shutters
	zigbee        *zigbeeDevices            // nil for a series
	doubts        map[string]doubt          // by field; nil until they are restored
	missedReports int
	inquiry       inquiry
	declaredBy    *zigbeeDevice // the description from which variables were last declared
	unreported    map[int]bool  // the variables that were declared but never reported

	operable bool             // the right "operate" may set outputs
	stored   []model.Variable // the variables in the stored schema, against which rights are checked

	fields []jsonField // reused buffer
	batch  []devices.Update
}

// restore begins with the variables that the context had before.
func (d *discovered) restore(stored *model.Schema) {
	d.variables = []model.Variable{clientOnline}
	d.index = map[string]int{}
	if stored.Kind == KindDiscovered {
		d.variables = slices.Clone(stored.Variables)
		d.bound = len(stored.Variables)
		d.stored = stored.Variables
	}
	d.last = make([]devices.Update, len(d.variables))
	d.reports = make([]uint32, len(d.variables))
	for i := range d.variables {
		if pointer, isField := strings.CutPrefix(d.variables[i].Description, "/"); isField {
			d.index[pointer] = i
			d.nesting.Add(d.variables[i].Description, i)
		} else if d.variables[i].Description == wholePayload {
			d.wholeVariable = i
			d.nesting.Add("", i)
		}
	}

	if d.format.IsText() && d.wholeVariable > 0 && d.variables[d.wholeVariable].Type != model.TypeString {
		d.variables[d.wholeVariable].Type = model.TypeString
		d.bound = 0
	}
}

func (d *discovered) handle(_ devices.Publisher, m message, _ func(outgoing)) outcome {
	if len(m.payload) == 0 { // it removes a retained message
		d.markAll(&m, model.QualityStale)
		return accepted
	}
	if d.format.IsAuto() && d.nesting.IsFlat() {
		if fields, flat := flatFields(m.payload, d.fields[:0]); flat {
			d.fields = fields
			return max(d.convert(), d.publish(&m, mapping.When{At: m.at}))
		}
	}

	content := &mapping.Content{Payload: m.payload, TooLarge: len(m.payload) > maxPayload}
	if d.firmware == nil {
		content.Encoding = m.encoding
	}
	records, err := d.format.SplitDiscovered(content)
	if err != nil && len(records) == 0 {
		d.markAll(&m, qualityUnreadable)
	}

	result := m.unreadable(err)
	m.origin = mapping.OriginOf(records, d.stamp, m.at, m.redelivered())
	for _, i := range mapping.Order(records, d.stamp, m.at) {
		if records[i].Series != nil {
			result = max(result, d.series.handle(records[i], &m))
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
		d.mark(model.QualityStale) // the device has sent a newer value, which could not be used
		return m.refuse(err)
	}

	d.fields = appendFields(d.fields[:0], found)
	result := max(d.convert(), m.unreadable(mapping.EncodingProblem(found)))
	for _, i := range d.nesting.Displaced(found) {
		if when.Withdraws(&d.last[i]) {
			d.batch = append(d.batch, devices.Update{Variable: i, Quality: mapping.Unsupported})
		}
	}
	return max(result, d.publish(m, when))
}

// publish publishes the batch, apart from readings that are older than the live values.
func (d *discovered) publish(m *message, when mapping.When) (result outcome) {
	d.markUnconfirmed(m)
	var readings []devices.Reading
	live := d.batch[:0]
	d.lastMessageAt = m.at
	d.cached = nil
	if m.cached && m.isLive() && !when.Timed {
		d.cached = slices.Clone(d.batch)
	}
	for _, u := range d.batch {
		if m.cached {
			u.Quality = u.Quality.Worse(model.QualityNoReply)
		}
		last := &d.last[u.Variable]
		if when.Timed {
			r := when.Advance(d.to, last, u, d.expire, m.at)
			readings = append(readings, r)
			if r.Standing == devices.Superseded {
				continue
			}
		} else {
			if m.replayed { // its age is unknown
				u.Quality = u.Quality.Worse(model.QualityStale)
			}
			u.Source = cmp.Or(u.Source, m.at)
			*last = u
		}
		live = append(live, *last)
		if m.confirms(last) {
			d.noteReport(last)
		}
	}

	if online, next := &d.last[unitOnline], m.online(); !online.Value.Equal(next.Value) || online.Quality != next.Quality {
		*online = next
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

// bind stores a schema with the new variables. That drops the context's current values, so the caller
// must publish all of them again.
func (d *discovered) bind() outcome {
	d.assignRights()
	schema := &model.Schema{Kind: KindDiscovered, Description: "An MQTT topic, with a variable for each field of its messages.", Variables: slices.Clone(d.variables)}
	result := leftOut
	if _, err := d.rebind(schema); err == nil {
		d.bound, result = len(d.variables), accepted
		d.stored = schema.Variables
	}
	return result
}

// known returns the last update of each variable that has had one.
func (d *discovered) known() []devices.Update {
	return slices.DeleteFunc(slices.Clone(d.last), func(u devices.Update) bool { return u.Source == 0 })
}
