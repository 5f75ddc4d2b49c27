package subjects

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
)

// SettingState is the setting of an alert's context that holds its record.
const SettingState = "state"

var everything = access.EverythingBelow(model.Root)

// MayBeRecord is a cheap test that is true for every value that Sight.Setting can change.
func MayBeRecord(at model.Address, v model.Value) bool {
	return mayBeOfAlert(at, v) || mayBeOfIncident(at, v)
}

func mayBeOfAlert(at model.Address, v model.Value) bool {
	return at.Name == SettingState && v.Type() == model.TypeString && strings.HasPrefix(v.Text(), `{"id":`)
}

// Setting returns the value of a setting as the reader may see it. Only the records of alerts and incidents
// differ: they lack what they say about hidden contexts. One that needs no change keeps its bytes.
func (s Sight) Setting(all access.Subjects, at model.Address, v model.Value) model.Value {
	if mayBeOfIncident(at, v) {
		return model.String(s.incidentRecord(at.Path, all.Of(at.Path), v.Text()))
	}
	if !mayBeOfAlert(at, v) || s.Sees(everything) {
		return v
	}

	subject := all.Of(at.Path)
	if subject == nil { // it has just been removed
		subject = subjectOfRemoved(at.Path, v.Text())
	}
	if subject == nil || subject.Kind != access.KindOpenAlert {
		return v
	}
	record, readable := parseObject([]byte(v.Text()))
	if !readable {
		return v
	}

	m := masking{Sight: s, alert: access.Entity{Path: at.Path, Kind: access.KindOpenAlert, Subject: subject}, record: record}
	m.apply()
	if !m.record.changed {
		return v
	}
	return model.String(string(m.record.encode()))
}

// subjectOfRemoved returns nil if state is not the record of an alert at that path.
func subjectOfRemoved(path model.Path, state string) *access.Subject {
	var record struct{ Definition, Path string }
	if json.Unmarshal([]byte(state), &record) != nil || record.Definition == "" {
		return nil
	}
	prefix, whole := strings.CutSuffix(path.Parent().String(), record.Definition+record.Path)
	if !whole {
		return nil
	}
	root := below(model.Root, prefix)
	return &access.Subject{Kind: access.KindOpenAlert, Root: root, Path: below(root, record.Path)}
}

// masking edits one record for one reader. The names of its fields are those of lifecycle.Record.
type masking struct {
	Sight
	alert  access.Entity
	record *object
}

func (m *masking) apply() {
	subject := m.alert.Subject
	var definition string
	var affected int
	if m.record.get("definition", &definition) && m.record.get("affected", &affected) {
		if visible := m.Affected(below(subject.Root, definition), subject, affected); visible != affected {
			m.record.set("affected", visible)
		}
	}

	// A hidden cause is replaced by the alert's own subject, so that a consumer still knows that
	// the alert has no input.
	m.replacePath("behind", func(cause model.Path) model.Path {
		if m.knowsCause(subject, cause) {
			return cause
		}
		return subject.Path
	})
	for _, name := range []string{"maintenance", "expected_in"} {
		m.replacePath(name, func(window model.Path) model.Path { return m.Window(subject.Root, window) })
	}
	m.maskSources()
	m.maskParts()
	m.maskSites()
	m.maskTimeline()
}

// replacePath maps a field, which is a path of the owner, in this node's tree.
func (m *masking) replacePath(name string, shown func(model.Path) model.Path) {
	var text string
	if !m.record.get(name, &text) {
		return
	}
	root := m.alert.Subject.Root
	path := below(root, text)
	if other := shown(path); other != path {
		atOwner, _ := root.Below(other)
		m.record.set(name, atOwner)
	}
}

// maskSites leaves out the hidden mount points of a link that has several.
func (m *masking) maskSites() {
	var sites []string
	subject := m.alert.Subject
	if len(subject.Sites) < 2 || !m.record.get("covers", &sites) {
		return
	}
	if known := m.knownSites(m.alert, sites); len(known) < len(sites) {
		m.record.set("covers", known)
	}
}

func (m *masking) maskTimeline() {
	var entries []json.RawMessage
	m.record.get("timeline", &entries)
	changed := false
	for i, raw := range entries {
		var kind, text string
		entry, readable := parseObject(raw)
		if !readable || !entry.get("kind", &kind) || !entry.get("text", &text) {
			continue
		}
		if shown := m.Transition(m.alert, kind, text); shown != text {
			entry.set("text", shown)
			entries[i], changed = entry.encode(), true
		}
	}
	if changed {
		m.record.set("timeline", entries)
	}
}

// object is a JSON object that preserves unknown fields and the order of fields. readAlert relies
// on that order.
type object struct {
	names   []string
	values  map[string]json.RawMessage
	changed bool
}

func parseObject(text []byte) (o *object, readable bool) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	if opening, _ := decoder.Token(); opening != json.Delim('{') {
		return nil, false
	}

	o = &object{values: map[string]json.RawMessage{}}
	for decoder.More() {
		token, _ := decoder.Token()
		name, isName := token.(string)
		var value json.RawMessage
		if !isName || decoder.Decode(&value) != nil {
			return nil, false
		}
		o.names = append(o.names, name)
		o.values[name] = value
	}
	return o, true
}

func (o *object) get(name string, into any) bool { return json.Unmarshal(o.values[name], into) == nil }

// set replaces the value of a field that the object has.
func (o *object) set(name string, value any) {
	o.values[name], _ = json.Marshal(value) // numbers, texts and paths always encode
	o.changed = true
}

// drop removes the fields that the object has.
func (o *object) drop(names ...string) {
	o.names = slices.DeleteFunc(o.names, func(name string) bool { return slices.Contains(names, name) })
	o.changed = true
}

func (o *object) encode() []byte {
	fields := make([][]byte, len(o.names))
	for i, name := range o.names {
		quoted, _ := json.Marshal(name)
		fields[i] = slices.Concat(quoted, []byte(":"), o.values[name])
	}
	return slices.Concat([]byte("{"), bytes.Join(fields, []byte(",")), []byte("}"))
}
