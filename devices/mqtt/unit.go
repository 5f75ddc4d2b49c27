package mqtt

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// unit is an edge node or one of its devices, with the metrics of its birth.
type unit struct {
	name, segment string

	onTime  bool // the timestamp of its birth message agreed with the node's clock
	online  bool
	awaited time.Time // since when the device's birth message is expected, after its node's; zero if it is not
	died    time.Time
	status  unitStatus
	reports uint32 // counts the values that could confirm a command

	metrics map[string]*birthMetric // by full name; nil before the first birth
	root    *birthMetric            // synthetic parent whose members are the metrics of the birth message
	pages   []*page
	slots   map[string]slot // where each metric is shown, by description; includes metrics absent from the last birth
}

// birthMetric is a metric, or a member of a template, as a birth declared it.
type birthMetric struct {
	name, local string // metric name with and without the names of the enclosing templates
	alias       uint64
	hasAlias    bool
	datatype    uint32
	kind        valueKind // the payload field that held the value in the birth message
	unit        string
	limits      limits
	report      uint32 // the value of unit.reports when this metric was last reported

	parent   *birthMetric
	members  []*birthMetric
	byAlias  map[uint64]*birthMetric // member metrics by alias; the entry is nil if several members share the alias
	template template                // the Sparkplug template, without its metrics

	page     *page // the page that shows the metric; nil if it is not shown
	variable int
}

const (
	unitOnline    = 0
	maxOfUnit     = 100_000 // maximum metrics per unit, including members of templates
	maxTemplating = 8       // maximum nesting depth of templates
)

// declare records the metrics of a birth, and returns how many of them cannot be shown.
func (u *unit) declare(p *payload) (left int) {
	u.metrics, u.root = map[string]*birthMetric{}, &birthMetric{}
	var shown []*birthMetric
	var walk func(parent *birthMetric, metrics []metric, depth int)
	walk = func(parent *birthMetric, metrics []metric, depth int) {
		for i := range metrics {
			m := &metrics[i]
			name := parent.nameOf(m.name)
			if u.metrics[name] != nil {
				continue // the same metric again, with another timestamp
			}
			if m.name == "" || len(u.metrics) >= maxOfUnit {
				left++
				continue
			}
			b := parent.add(name, m)
			u.metrics[name] = b
			switch t, err := m.template(); {
			case name == metricBirth || t.definition:
			case b.datatype == typeTemplate && err == nil && depth < maxTemplating:
				b.template = template{reference: t.reference, version: t.version}
				walk(b, t.metrics, depth+1)
			case valueType(b.datatype) == model.TypeNone:
				left++
			default:
				shown = append(shown, b)
			}
		}
	}
	walk(u.root, p.metrics, 0)
	u.layOut(shown)
	return left
}

func (b *birthMetric) nameOf(member string) string {
	if b.name == "" {
		return member
	}
	return b.name + "/" + member
}

func (b *birthMetric) add(name string, m *metric) *birthMetric {
	member := &birthMetric{
		name: name, local: m.name, alias: m.alias, hasAlias: m.hasAlias, datatype: cmp.Or(m.datatype, typeOfKind[m.kind]), kind: m.kind,
		unit: m.unit, limits: m.limits, parent: b,
	}
	b.members = append(b.members, member)
	if !m.hasAlias {
		return member
	}
	if b.byAlias == nil {
		b.byAlias = map[uint64]*birthMetric{}
	}
	if _, twice := b.byAlias[m.alias]; twice {
		b.byAlias[m.alias] = nil
	} else {
		b.byAlias[m.alias] = member
	}
	return member
}

// applyBirth publishes a birth's values.
func (u *unit) applyBirth(p *payload, m *message, synced bool) (result outcome) {
	u.online = true
	u.awaited = time.Time{}
	u.onTime = false
	at, r := m.at, u.newReport(p, m, synced)
	u.onTime, r.onTime = r.onTime, false // a birth gives the current values, even if their timestamps are old
	for _, page := range u.pages {
		page.last = make([]devices.Update, len(page.schema.Variables))
		for i := range page.last {
			page.last[i] = devices.Update{Variable: i, Quality: model.QualityNotRead, Source: at}
		}
		page.last[unitOnline] = devices.Update{Variable: unitOnline, Value: model.Bool(true), Quality: r.floor, Source: at}
	}
	r.walk(u.root, p.metrics, r.outer)
	for _, page := range u.pages {
		result = max(result, r.deliver(page, page.last))
	}
	return max(result, r.result)
}

// data publishes what changed, and returns the metrics that the birth did not declare.
func (u *unit) data(p *payload, m *message, synced bool) (unknown []string, result outcome) {
	r := u.newReport(p, m, synced)
	r.walk(u.root, p.metrics, r.outer)
	batches := map[*page][]devices.Update{}
	for page := range r.past {
		batches[page] = nil
	}
	for _, b := range r.changed {
		batches[b.page] = append(batches[b.page], b.page.last[b.variable])
	}
	for page, batch := range batches {
		if page.to != nil {
			result = max(result, r.deliver(page, batch))
		}
	}
	return r.unknown, max(result, r.result)
}

// report is one payload while it is applied to a unit.
type report struct {
	unit    *unit
	outer   stamp
	floor   model.Quality // the best quality that any value in this payload can have
	seen    map[*birthMetric]bool
	changed []*birthMetric
	unknown []string

	message *message
	onTime  bool                        // the unit's clock is right, so its timestamps are the times of its readings
	past    map[*page][]devices.Reading // values that go to history only
	result  outcome
}

// stamp is what a metric inherits from the payload or the template around it.
type stamp struct {
	at         model.Time
	quality    model.Quality
	historical bool
}

func (s stamp) within(milliseconds uint64, quality model.Quality) stamp {
	if milliseconds > 0 && milliseconds < math.MaxInt64/1_000_000 {
		s.at = model.Time(milliseconds * 1_000_000)
	}
	return stamp{s.at, s.quality.Worse(quality), s.historical}
}

func (u *unit) newReport(p *payload, m *message, synced bool) *report {
	r := &report{unit: u, message: m, seen: map[*birthMetric]bool{}}
	if !synced {
		r.floor = model.QualityStale
	}
	r.outer = stamp{at: m.at}.within(p.timestamp, r.floor)
	r.onTime = u.onTime || p.timestamp != 0 && time.Duration(m.at-r.outer.at).Abs() <= mapping.MaxSkew
	return r
}

func (r *report) walk(parent *birthMetric, metrics []metric, outer stamp) {
	for i := range metrics {
		m := &metrics[i]
		b := r.unit.metrics[parent.nameOf(m.name)]
		if m.name == "" {
			// After a sequence gap aliases cannot be trusted, since the missed message may have been a
			// birth.
			b = parent.byAlias[m.alias]
			if !m.hasAlias || r.floor != model.QualityGood {
				b = nil
			}
		}
		switch {
		case m.name == metricBirth:
		case b == nil:
			r.unknown = append(r.unknown, parent.nameOf(cmp.Or(m.name, "#"+strconv.FormatUint(m.alias, 10))))
		case m.historical && !outer.historical: // a missed message does not make historical values stale
			r.apply(b, m, stamp{at: outer.at, historical: true}.within(m.timestamp, m.quality))
		default:
			r.apply(b, m, outer.within(m.timestamp, m.quality))
		}
	}
}

func (r *report) apply(b *birthMetric, m *metric, s stamp) {
	if b.page != nil {
		r.update(b, m, s)
		return
	}
	if len(b.members) == 0 {
		return
	}
	// An update of a whole template also applies to the members that it does not mention.
	t, err := m.template()
	if err != nil {
		s.quality = qualityUnreadable
	}
	if m.null || err != nil || m.quality != model.QualityGood {
		for _, member := range b.members {
			r.apply(member, &metric{null: m.null, quality: s.quality, hasQuality: true, hasProperties: true}, s)
		}
	}
	r.walk(b, t.metrics, s)
}

// update applies one value of a metric. The newest becomes the live value, and others go to history.
func (r *report) update(b *birthMetric, m *metric, s stamp) {
	last := &b.page.last[b.variable]
	next := devices.Update{Variable: b.variable, Quality: s.quality, Source: s.at}
	qualityOnly := m.kind == kindNone && m.hasQuality
	switch value, ok := b.value(m); {
	case m.null:
		next.Quality = s.quality.Worse(model.QualityNotRead)
	case ok:
		next.Value = value
	case m.kind == kindNone && m.hasProperties && !m.hasQuality:
		return // only other properties have changed
	case qualityOnly && !s.historical && !last.Value.IsNone():
		next.Value = last.Value
	case m.kind == kindNone:
		next.Quality = s.quality.Worse(model.QualityNotRead)
	default:
		next.Quality = qualityUnreadable
	}
	if s.historical || r.seen[b] && s.at < last.Source { // a payload may hold several values of a metric, in any order
		r.addToHistory(b, next, s.historical)
		return
	}
	if r.seen[b] {
		r.addToHistory(b, *last, false)
	}
	if m.kind != kindNone && r.message.isLive() {
		r.unit.reports++
		b.report = r.unit.reports
	}
	*last = next
	if !r.seen[b] {
		r.seen[b] = true
		r.changed = append(r.changed, b)
	}
}

// addToHistory sends a value that is not the live one to history.
func (r *report) addToHistory(b *birthMetric, u devices.Update, historical bool) {
	if !historical && !r.onTime {
		return
	}
	when, err := mapping.When{}.Own(u.Source, r.message.at)
	if historical && u.Source == r.message.at {
		err = model.Errorf(model.KindInvalid, "the historical metric %.80q has no timestamp", b.name)
	}
	if err != nil {
		r.result = r.message.refuse(err)
		return
	}
	u.Source = min(when.At, r.message.at)
	if r.past == nil { // like the live value, which must stay the newest
		r.past = map[*page][]devices.Reading{}
	}
	r.past[b.page] = append(r.past[b.page], devices.Reading{Update: u, Standing: devices.Superseded, Timed: true})
}

// deliver publishes the live values of a page, and hands them and the past values to history. A value
// counts as having its own timestamp only if that is more than a second old.
func (r *report) deliver(p *page, live []devices.Update) outcome {
	m, readings := r.message, r.past[p]
	timed := func(u devices.Update) bool { return r.onTime && time.Duration(m.at-u.Source) > time.Second }
	if len(readings) == 0 && m.delivery() == nil && !slices.ContainsFunc(live, timed) {
		p.to.Publish(live)
		return accepted
	}
	for _, u := range live {
		readings = append(readings, devices.Reading{Update: u, Timed: timed(u)})
	}

	// Only a time that is clearly past identifies a reading: see timed.
	origin := &devices.Origin{Redelivered: m.redelivered()}
	for i := range readings {
		if time.Duration(m.at-readings[i].Source) > time.Second {
			readings[i].Origin = origin
		}
	}
	return m.deliver(p.to, live, readings)
}

// mark lowers the quality of all values.
func (u *unit) mark(q model.Quality) {
	for _, page := range u.pages {
		page.last = marked(page.last, q)
		if page.to != nil {
			page.to.Publish(page.last)
		}
	}
}

// markDead marks the unit as offline.
func (u *unit) markDead(at model.Time) {
	u.online, u.awaited = false, time.Time{}
	u.died = at.Std()
	for _, page := range u.pages {
		if len(page.last) == 0 {
			continue
		}
		page.last = marked(page.last, model.QualityNoReply)
		page.last[unitOnline] = (devices.Update{Variable: unitOnline, Value: model.Bool(false), Source: at})
		if page.to != nil {
			page.to.Publish(page.last)
		}
	}
}
