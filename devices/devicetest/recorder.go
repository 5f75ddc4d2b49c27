package devicetest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"

	"banyan/devices"
	"banyan/model"
)

// Recorder is a Sink that stores what is published to it, for tests. The zero value has no schema
// and checks nothing; one from NewRecorder records every violation of the Publisher contract. It is
// safe for concurrent use.
type Recorder struct {
	schema *model.Schema
	label  string
	labels []string  // previous labels
	root   *Recorder // the root recorder, which holds mu and complaints; nil at the root itself

	mu         sync.Mutex // guards all fields below, here and in all children
	complaints []string

	last     map[int]devices.Update
	batches  int // number of batches published
	updates  int64
	failed   model.Quality
	since    model.Time
	children map[string]*Recorder
	events   []model.Event
	mark     []byte
	notes    map[string][]byte
	refuse   error
	readings []devices.Reading
	stalled  chan struct{}

	undecodable []string
	alarms      []devices.Alarm
	obligations devices.Obligations
}

var _ devices.Sink = (*Recorder)(nil)

// NewRecorder records for a context of this schema.
func NewRecorder(schema *model.Schema) *Recorder { return &Recorder{schema: schema} }

func (r *Recorder) rootRecorder() *Recorder {
	if r.root != nil {
		return r.root
	}
	return r
}

func (r *Recorder) lock() func() {
	mu := &r.rootRecorder().mu
	mu.Lock()
	return mu.Unlock
}

func (r *Recorder) complain(format string, args ...any) {
	top := r.rootRecorder()
	if len(top.complaints) < 20 {
		top.complaints = append(top.complaints, fmt.Sprintf(format, args...))
	}
}

// Publish records a batch.
func (r *Recorder) Publish(batch []devices.Update) {
	defer r.lock()()
	r.batches++
	for _, u := range batch {
		r.store(u)
	}
}

// PublishScalars records a batch of scalars.
func (r *Recorder) PublishScalars(first int, source model.Time, bits []uint64) {
	defer r.lock()()
	r.batches++
	for i, b := range bits {
		t := model.TypeFloat64
		if r.schema != nil {
			if first < 0 || first+i >= len(r.schema.Variables) {
				r.complain("%s: variable %d is published and not declared", r.schema.Kind, first+i)
				return
			}
			if t = r.schema.Variables[first+i].Type; !t.IsScalar() {
				r.complain("%s: %s is published as a scalar and is a %s", r.schema.Kind, r.schema.Variables[first+i].Name, t)
				return
			}
		}
		r.store(devices.Update{Variable: first + i, Value: model.Scalar(t, b), Source: source})
	}
}

func (r *Recorder) store(u devices.Update) {
	r.updates++
	if r.last == nil {
		r.last = map[int]devices.Update{}
	}
	r.last[u.Variable] = u
	if r.schema == nil {
		return
	}
	if u.Variable < 0 || u.Variable >= len(r.schema.Variables) {
		r.complain("%s: variable %d is published and not declared", r.schema.Kind, u.Variable)
		return
	}
	declared := r.schema.Variables[u.Variable]
	switch {
	case u.Value.IsNone() && u.Quality.Level == model.Good:
		r.complain("%s: %s is published without a value, as good", r.schema.Kind, declared.Name)
	case !u.Value.IsNone() && u.Value.Type() != declared.Type:
		r.complain("%s: %s is published as %s and declared as %s", r.schema.Kind, declared.Name, u.Value.Type(), declared.Type)
	case u.Value.Size() > model.MaxValueBytes:
		r.complain("%s: the value of %s has %d bytes", r.schema.Kind, declared.Name, u.Value.Size())
	case u.Source == 0:
		r.complain("%s: %s is published without a source time", r.schema.Kind, declared.Name)
	}
}

// Schema returns the schema of the recorded context.
func (r *Recorder) Schema() *model.Schema {
	defer r.lock()()
	return r.schema
}

// Rebind records for another schema from now on.
func (r *Recorder) Rebind(_ context.Context, schema *model.Schema) error {
	defer r.lock()()
	if err := schema.Validate(); err != nil {
		r.complain("%v", err)
		return err
	}
	if r.schema != nil && schema != r.schema {
		last := map[int]devices.Update{}
		for i, u := range r.last {
			if to := schema.VariableIndex(r.schema.Variables[i].Name); to >= 0 && schema.Variables[to].Type == r.schema.Variables[i].Type {
				u.Variable = to
				last[to] = u
			}
		}
		r.last = last
	}
	r.schema = schema
	return nil
}

// Child records below this context.
func (r *Recorder) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	defer r.lock()()
	if err := model.CheckSegment(segment); err != nil {
		r.complain("child: %v", err)
		return nil, err
	}
	if label == "" {
		r.complain("child %s has no label", segment)
	}
	if err := schema.Validate(); err != nil {
		r.complain("child %s: %v", segment, err)
		return nil, err
	}
	child := r.children[segment]
	if child == nil {
		child = &Recorder{schema: schema, label: label, root: r.rootRecorder()}
		if r.children == nil {
			r.children = map[string]*Recorder{}
		}
		r.children[segment] = child
	}
	child.rename(r, segment, label)
	child.rebind(r, segment, schema)
	return child, nil
}

// rename changes a child's label. Returning to an earlier label is reported, since it suggests that
// two children share one segment.
func (r *Recorder) rename(parent *Recorder, segment, label string) {
	if r.label == label {
		return
	}
	if slices.Contains(r.labels, label) {
		parent.complain("child %s is %q and %q by turns: one segment, two things", segment, r.label, label)
	}
	r.labels = append(r.labels, r.label)
	r.label = label
}

// rebind changes a child's schema. An equal schema at a new address is reported, since it would be
// encoded again at every poll.
func (r *Recorder) rebind(parent *Recorder, segment string, schema *model.Schema) {
	if r.schema == schema {
		return
	}
	if reflect.DeepEqual(r.schema, schema) {
		parent.complain("child %s: its schema is another pointer than before, and says the same", segment)
	}
	r.schema, r.last = schema, nil
}

// StoredChildren lists the children in order.
func (r *Recorder) StoredChildren() []devices.StoredChild {
	defer r.lock()()
	var list []devices.StoredChild
	for _, segment := range slices.Sorted(maps.Keys(r.children)) {
		child := r.children[segment]
		list = append(list, devices.StoredChild{Segment: segment, Label: child.label, Schema: child.schema})
	}
	return list
}

// ReadNote implements devices.NoteKeeper.
func (r *Recorder) ReadNote(name string, into any) {
	defer r.lock()()
	if text := r.notes[name]; text != nil && json.Unmarshal(text, into) != nil {
		r.complain("the note %s cannot be read: %s", name, text)
	}
}

// WriteNote implements devices.NoteKeeper.
func (r *Recorder) WriteNote(name string, value any) {
	defer r.lock()()
	if r.notes == nil {
		r.notes = map[string][]byte{}
	}
	var err error
	if r.notes[name], err = json.Marshal(value); err != nil {
		r.complain("the note %s cannot be written: %v", name, err)
	}
}

// Keep removes children.
func (r *Recorder) Keep(segments []string) {
	defer r.lock()()
	maps.DeleteFunc(r.children, func(segment string, _ *Recorder) bool { return !slices.Contains(segments, segment) })
}

// Record stores events and their mark, in the order of arrival.
func (r *Recorder) Record(ctx context.Context, events []model.Event, mark []byte) error {
	defer r.lock()()
	if err := ctx.Err(); err != nil {
		return err
	}
	if r.refuse != nil {
		return r.refuse
	}
	for i := range events {
		if err := events[i].Validate(); err != nil {
			r.complain("%v", err)
			return err
		}
	}
	for i := range events {
		r.events = append(r.events, events[i].Clone())
	}
	if mark != nil {
		r.mark = slices.Clone(mark)
	}
	return nil
}

// Mark returns the last mark that was recorded.
func (r *Recorder) Mark(context.Context) ([]byte, error) {
	defer r.lock()()
	return slices.Clone(r.mark), nil
}

// Refuse makes Record fail with err from now on, as a full disk would. With nil, it succeeds again.
func (r *Recorder) Refuse(err error) {
	defer r.lock()()
	r.refuse = err
}

// Events returns the events recorded so far.
func (r *Recorder) Events() []model.Event {
	defer r.lock()()
	return slices.Clone(r.events)
}

// Fail records the quality, here and below.
func (r *Recorder) Fail(quality model.Quality, since model.Time) {
	defer r.lock()()
	r.fail(quality, since)
}

func (r *Recorder) fail(quality model.Quality, since model.Time) {
	r.failed, r.since = quality, since
	for i, u := range r.last {
		u.Quality = quality
		r.last[i] = u
	}
	for _, c := range r.children {
		c.fail(quality, since)
	}
}

// Failed returns the arguments of the last call to Fail.
func (r *Recorder) Failed() (model.Quality, model.Time) {
	defer r.lock()()
	return r.failed, r.since
}

// Last is the last update of the variable with this index, and whether there is one.
func (r *Recorder) Last(variable int) (devices.Update, bool) {
	defer r.lock()()
	u, ok := r.last[variable]
	return u, ok
}

// Named returns the last update of the named variable, which has no value if there was none.
func (r *Recorder) Named(name string) devices.Update {
	u, _ := r.Last(r.Schema().VariableIndex(name))
	return u
}

// At returns the recorder of the descendant at the given segments, or nil.
func (r *Recorder) At(segments ...string) *Recorder {
	defer r.lock()()
	current := r
	for _, s := range segments {
		if current = current.children[s]; current == nil {
			return nil
		}
	}
	return current
}

// Label is the label of a child.
func (r *Recorder) Label() string { return r.label }

// Children are the segments of the children in order.
func (r *Recorder) Children() []string {
	defer r.lock()()
	return slices.Sorted(maps.Keys(r.children))
}

// Counts are how many batches and how many updates were published, children not counted.
func (r *Recorder) Counts() (batches int, updates int64) {
	defer r.lock()()
	return r.batches, r.updates
}

// Complaints lists the violations of the Publisher contract, here or in a child.
func (r *Recorder) Complaints() []string {
	defer r.lock()()
	return slices.Clone(r.rootRecorder().complaints)
}

// All returns the last update of every variable, by "name" or "segment/segment:name".
func (r *Recorder) All() map[string]devices.Update {
	defer r.lock()()
	all := map[string]devices.Update{}
	r.collect("", all)
	return all
}

func (r *Recorder) collect(prefix string, all map[string]devices.Update) {
	for i, u := range r.last {
		name := fmt.Sprint(i)
		if r.schema != nil && i >= 0 && i < len(r.schema.Variables) {
			name = r.schema.Variables[i].Name
		}
		if prefix != "" {
			name = prefix + ":" + name
		}
		all[name] = u
	}
	for segment, c := range r.children {
		below := segment
		if prefix != "" {
			below = prefix + "/" + segment
		}
		c.collect(below, all)
	}
}

// Undecodable implements devices.EncodingWatcher.
func (r *Recorder) Undecodable(sender string) {
	defer r.lock()()
	r.undecodable = append(r.undecodable, sender)
}

// TakeUndecodable returns the senders that Undecodable has been given since the last call.
func (r *Recorder) TakeUndecodable() []string {
	defer r.lock()()
	senders := r.undecodable
	r.undecodable = nil
	return senders
}
