package bacnet

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// publisher is the device's devices.Publisher in a poll, the stream or a call, as scope says. Each scope
// must obtain its own publishers for the children.
type publisher struct {
	devices.Publisher
	scope int
}

const (
	scopePoll = iota
	scopeStream
	scopeCall // too short-lived to cache the publishers of its children
)

// forObject returns the publisher of an object, and creates its context if necessary.
func (out publisher) forObject(o *object) (devices.Publisher, error) {
	if out.scope != scopeCall && o.publishers[out.scope] != nil {
		return o.publishers[out.scope], nil
	}

	to, err := out.Child(o.id.String(), o.label, o.layout.schema)
	if err == nil && out.scope != scopeCall {
		o.publishers[out.scope] = to
	}
	return to, err
}

// published records the state from which an object's variables, other than its value, were last
// published. They are published again when the state differs, so the zero value publishes all of them.
type published struct {
	desc  *description
	stale bool
	state publishedState
	array publishedArray
}

type publishedState struct {
	health
	problem
	subscribed, overridden bool

	week string
	door [len(doorNames)]string
}

type publishedArray struct {
	slots        *slots
	defaultValue string
	overrides    int // the version of the override table
}

// batch collects the updates of an object.
type batch struct {
	layout     *layout
	now        model.Time
	qualityCap model.Quality // no update gets a better quality than this
	updates    []devices.Update
}

// add adds an update if the object has the variable. An update without a value never has good quality.
func (b *batch) add(variable int, v model.Value, q model.Quality) {
	if v.IsNone() && q == model.QualityGood {
		q = qualityUnsupported
	}
	if index := b.layout.index[variable]; index >= 0 {
		b.updates = append(b.updates, devices.Update{Variable: index, Value: v, Quality: q.Worse(b.qualityCap), Source: b.now})
	}
}

// publishObject publishes an object's value, and whatever else has changed. The caller holds mu.
func (d *device) publishObject(out publisher, o *object) error {
	to, err := out.forObject(o)
	if err != nil {
		return err
	}

	first := o.published.desc == nil
	b := batch{layout: o.layout, now: model.TimeOf(time.Now()), updates: d.updates[:0]}
	if o.stale || d.suspended {
		b.qualityCap = model.QualityStale
	}
	if o.isReadable() {
		d.addValue(&b, o)
		d.addChanges(&b, o)
	} else {
		d.addFailure(&b, o)
	}
	to.Publish(b.updates)
	d.updates = b.updates

	// Updates are dropped until the context is stored, so in that case all are published again later.
	if first && devices.Newest(to, o.layout.index[objectStatus]) == 0 {
		o.published, o.verified = published{}, time.Time{}
	}
	return nil
}

func (d *device) addFailure(b *batch, o *object) {
	o.published = published{}
	for variable := range objectVariables {
		if variable == objectStatus && !o.isPending() {
			b.add(variable, model.String(o.problem().text), model.QualityGood)
		} else {
			b.add(variable, model.Value{}, o.quality())
		}
	}
}

func (d *device) addValue(b *batch, o *object) {
	quality := o.quality()
	if d.heartbeat.isHalted() {
		quality = quality.Worse(qualityHalted)
	}

	now, text := b.now, model.Value{}
	if !o.value.IsNone() {
		b.now = model.TimeOf(o.Time)
		if o.desc.hasStates() {
			text = model.String(o.desc.format(o.value))
		}
	}
	b.add(objectValue, o.value, quality)
	b.add(objectText, text, quality)
	b.now = now
}

func (d *device) addChanges(b *batch, o *object) {
	before := o.published
	o.published = published{desc: o.desc, stale: o.stale, state: publishedState{o.health, o.problem(), o.cov.isLive(), d.isOverridden(o), o.week, o.door}}
	if o.desc.commandable {
		o.published.array = publishedArray{o.slots, o.defaultValue.String(), d.overrides.version}
	}

	all := before.desc != o.desc || before.stale != o.stale
	if all {
		b.add(objectDescription, model.String(o.desc.text), model.QualityGood)
		b.add(objectStates, o.desc.statesTable(), model.QualityGood)
	}
	if all || before.state != o.published.state {
		addState(b, o)
	}
	if all || before.array != o.published.array {
		d.addArray(b, o)
	}
}

func addState(b *batch, o *object) {
	updates := "polled"
	if o.published.state.subscribed {
		updates = "cov"
	}
	b.add(objectUpdates, model.String(updates), model.QualityGood)
	b.add(objectStatus, model.String(o.status()), model.QualityGood)
	b.add(objectOverridden, model.Bool(o.published.state.overridden), o.healthProblem.quality)
	b.add(objectWeek, weekTable(o.week), model.QualityGood)

	for i, text := range o.door {
		if text == "" {
			b.add(objectDoor+i, model.Value{}, o.quality())
		} else {
			b.add(objectDoor+i, model.String(text), o.quality())
		}
	}
}

// isOverridden is the variable overridden. The caller holds mu.
func (d *device) isOverridden(o *object) bool {
	priority := o.slots.inControl()
	manual := priority == manualLifeSafety || priority == manualOperator
	return manual || o.flags&wire.FlagOverridden != 0 || !d.overrides.endOf(o, priority).IsNone()
}

var priorityColumns = slices.Concat(columns(model.TypeInt64, "priority"), columns(model.TypeString, "name", "value"), columns(model.TypeTime, "until"))

func (d *device) addArray(b *batch, o *object) {
	if o.slots == nil {
		b.add(objectPriority, model.Value{}, o.problem().quality)
		b.add(objectPriorities, model.Value{}, o.problem().quality)
		return
	}

	table := &model.Table{Columns: priorityColumns}
	row := func(priority int, name, value string) {
		table.Rows = append(table.Rows, []model.Value{model.Int64(int64(priority)), model.String(name), model.String(value), d.overrides.endOf(o, priority)})
	}
	for priority, text := range o.slots {
		if text != "" {
			row(priority, wire.Priorities[uint64(priority)], o.desc.formatSlot(text))
		}
	}
	if !o.defaultValue.IsNone() {
		row(0, "default", o.desc.format(o.defaultValue))
	}

	b.add(objectPriority, model.Int64(int64(o.slots.inControl())), model.QualityGood)
	b.add(objectPriorities, tableValue(table), model.QualityGood)
}

// maxUnnamedStates is the number of states up to which those without a name are listed too.
const maxUnnamedStates = 256

func (d *description) statesTable() model.Value {
	states := slices.Collect(maps.Keys(d.names))
	for n := uint64(1); n <= d.stateCount && d.stateCount <= maxUnnamedStates; n++ {
		states = append(states, n)
	}
	slices.Sort(states)

	table := &model.Table{Columns: []model.Column{{Name: "value", Type: d.value}, {Name: "text", Type: model.TypeString}}}
	for _, n := range slices.Compact(states) {
		v := model.Scalar(d.value, n)
		table.Rows = append(table.Rows, []model.Value{v, model.String(d.format(v))})
	}
	return tableValue(table)
}

func weekTable(encoded string) model.Value {
	days, _ := wire.Decode([]byte(encoded)) // it was decoded before
	if len(days) != 7 {
		return model.Value{}
	}

	table := &model.Table{Columns: columns(model.TypeString, "day", "time", "value")}
	for i, day := range days {
		for entry := range slices.Chunk(day.List, 2) {
			value := entry.At(1).String()
			if entry.At(1).Is(wire.TagNull) {
				value = "default"
			}
			table.Rows = append(table.Rows, []model.Value{model.String(time.Weekday((i + 1) % 7).String()), model.String(entry[0].String()), model.String(value)})
		}
	}
	return tableValue(table)
}

// tableValue wraps a table in a value, or returns no value if the table is too large.
func tableValue(t *model.Table) model.Value {
	if t.Validate() != nil {
		return model.Value{}
	}
	return model.TableValue(t)
}

// title names an object in a message. The caller holds mu.
func (d *device) title(id wire.Object, name string) string {
	if o := d.objects[id]; o != nil {
		return o.label
	}
	return cmp.Or(name, id.String())
}
