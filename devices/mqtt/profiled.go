package mqtt

import (
	"slices"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// profiled is the view for a device with a profile.
type profiled struct {
	layout  *layout
	checks  devices.FixedChecks
	maxRows int
	first   int // index of the first point among the variables

	last    []devices.Update // per point; the source time is zero until a message arrives
	rows    map[string]*row  // by table and name
	to      devices.Publisher
	reports []uint32 // per point, the number of reports that could confirm a command

	availability []string // the availability topics; nil at the node's own broker, where Gateway handles them
	offlineBy    []string // the availability topics that currently say offline
	offline      atomic.Bool

	namers map[int]*devices.Namer // for each table, what turns row names into path segments
}

// row is a table row, created by its first message.
type row struct {
	table   int
	name    string
	segment string
	label   string
	to      devices.Publisher // publisher for the current connection
	last    []devices.Update
	reports []uint32
}

func newProfiled(l *layout, limit int) *profiled {
	return &profiled{
		layout: l, maxRows: limit, first: variablesOwn, rows: map[string]*row{}, namers: map[int]*devices.Namer{},
		last: make([]devices.Update, len(l.points)), reports: make([]uint32, len(l.points)), availability: l.availability,
	}
}

// filters are the topics of all points, each once.
func (v *profiled) filters() []string {
	list := slices.Clone(v.availability)
	add := func(p *point) {
		if f := p.topic.filter(); !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	for _, p := range v.layout.points {
		add(p)
	}
	for i := range v.layout.tables {
		for _, c := range v.layout.tables[i].columns {
			add(c)
		}
	}
	return list
}

// begin republishes earlier values as stale, because they may have changed while there was no
// connection.
func (v *profiled) begin(publish devices.Publisher) {
	v.to = publish
	v.offlineBy = nil
	v.offline.Store(false)
	var known []devices.Update
	for _, u := range v.last {
		if u.Source != 0 {
			known = append(known, u)
		}
	}
	if len(known) > 0 {
		publish.Publish(marked(known, model.QualityStale))
	}
	for _, r := range v.rows {
		r.to = nil
		if v.place(r) == nil {
			r.publish(marked(r.last, model.QualityStale))
		}
	}
}

// publish skips the columns that have never had a message.
func (r *row) publish(readings []devices.Update) {
	received := slices.DeleteFunc(slices.Clone(readings), func(u devices.Update) bool { return u.Source == 0 })
	if len(received) > 0 {
		r.to.Publish(received)
	}
}

func (v *profiled) handle(publish devices.Publisher, m message, _ func(outgoing)) outcome {
	v.handleAvailability(&m)
	m.cached = m.cached || v.offline.Load()
	content := &mapping.Content{Payload: m.payload, Encoding: m.encoding, TooLarge: m.tooLarge()}
	reader := v.readerOf(m.topic)
	if reader == nil {
		return v.takeObject(publish, content, m)
	}

	records, err := reader.format.SplitProfiled(content, reader.stamp, m.at)
	if err != nil && len(records) == 0 {
		records = []*mapping.Content{mapping.Unread(content, err)}
	}

	result := m.unreadable(err)
	m.origin = mapping.OriginOf(records, reader.stamp, m.at, m.redelivered())
	for _, i := range mapping.Order(records, reader.stamp, m.at) {
		result = max(result, v.takeObject(publish, records[i], m))
	}
	return result
}

// readerOf returns a point that has a path into a topic's messages, preferably one with a timestamp. Its
// format is used to split the message. It returns nil if only whole payloads are read.
func (v *profiled) readerOf(topic string) (reader *point) {
	for _, p := range v.layout.withPath {
		if reader != nil && p.stamp == nil {
			continue
		}
		if _, fits := p.topic.match(topic); !fits {
			continue
		}
		reader = p
		if p.stamp != nil {
			break
		}
	}
	return reader
}

func (v *profiled) takeObject(publish devices.Publisher, content *mapping.Content, m message) outcome {
	result := accepted
	var own batch
	for i, p := range v.layout.points {
		if _, fits := p.topic.match(m.topic); !fits || p.Silent(content) {
			continue
		}
		result = max(result, p.read(&own, publish, content, v.first+i, &m, &v.last[i], &v.reports[i]))
	}
	if len(own.live)+len(own.readings) > 0 {
		result = max(result, m.deliver(publish, own.live, own.readings))
	}
	for t := range v.layout.tables {
		result = max(result, v.takeRow(t, content, m))
	}
	return result
}

func (v *profiled) takeRow(t int, content *mapping.Content, m message) outcome {
	table := &v.layout.tables[t]
	result := accepted
	for c, p := range table.columns {
		name, fits := p.topic.match(m.topic)
		if !fits || p.Silent(content) {
			continue
		}
		key := table.name + "\x00" + name
		r := v.rows[key]
		if r == nil {
			if p.Absent(content) {
				continue
			}
			if len(v.rows) >= v.maxRows {
				return leftOut
			}
			r = &row{table: t, name: name, label: name, last: make([]devices.Update, len(table.columns)), reports: make([]uint32, len(table.columns))}
			v.rows[key] = r
		}
		if p.stamp != nil && p.Name != table.label && v.place(r) != nil { // the row's context may have a newer value from before a restart
			return refused
		}
		var cell batch
		result = max(result, p.read(&cell, r.to, content, c, &m, &r.last[c], &r.reports[c]))
		u := r.last[c]
		isLabel := p.Name == table.label && u.Value.Type() == model.TypeString
		if isLabel && u.Value.Text() != "" && r.label != u.Value.Text() {
			r.label, r.to = u.Value.Text(), nil
		}
		if v.place(r) != nil {
			return refused
		}
		result = max(result, m.deliver(r.to, cell.live, cell.readings))
	}
	return result
}

// place makes the context of a row.
func (v *profiled) place(r *row) error {
	if r.to != nil {
		return nil
	}
	table := &v.layout.tables[r.table]
	folder, err := v.to.Child(table.name, table.title, devices.FolderSchema)
	if err != nil {
		return err
	}
	if v.namers[r.table] == nil {
		v.namers[r.table] = &devices.Namer{}
		v.namers[r.table].Recall(v.to, table.name, folder, nil)
	}
	r.segment = v.namers[r.table].Segment(r.name)
	label := r.label
	if label == "" {
		label = r.segment
	}
	r.to, err = folder.Child(r.segment, label, table.schema)
	return err
}

// forget removes the rows that have had no message.
func (v *profiled) forget(publish devices.Publisher) error {
	for t := range v.layout.tables {
		table := &v.layout.tables[t]
		folder, err := publish.Child(table.name, table.title, devices.FolderSchema)
		if err != nil {
			return err
		}
		var segments []string
		for _, r := range v.rows {
			if r.table == t {
				segments = append(segments, r.segment)
			}
		}
		folder.Keep(segments)
	}
	return nil
}

// expired publishes as stale the values that have outlived their expire time.
func (v *profiled) expired(publish devices.Publisher, now model.Time) {
	var old []devices.Update
	for i, p := range v.layout.points {
		if u := &v.last[i]; p.expires(u, now) {
			u.Quality = model.QualityStale
			old = append(old, *u)
		}
	}
	if len(old) > 0 {
		publish.Publish(old)
	}
	for _, r := range v.rows {
		for c, p := range v.layout.tables[r.table].columns {
			if u := &r.last[c]; r.to != nil && p.expires(u, now) {
				u.Quality = model.QualityStale
				r.to.Publish([]devices.Update{*u})
			}
		}
	}
}

func (v *profiled) connected(func(outgoing)) {}

func (v *profiled) tick(now time.Time, _ func(outgoing)) {
	v.expired(v.to, model.TimeOf(now))
	for _, namer := range v.namers {
		namer.Save(v.to)
	}
}
