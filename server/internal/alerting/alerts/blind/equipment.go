package blind

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

const (
	// KindModel is the kind whose values are computed from others.
	KindModel = "model"

	kindReceiver = "metrics-receiver"

	// reappearWithin is how long after a start a missing device may still come back, as a mirror does.
	reappearWithin = 2 * time.Minute
)

// equipment is what one alert is about: a device, one of the many MQTT devices of a broker, a metrics
// receiver or a model.
type equipment struct {
	equipmentKey
	source   model.Path // the device, receiver or model at or above the subject
	sourceID model.ContextID
	groups   map[groupKey]*group
	outage   *tracker // tracks the equipment's own outages as a pseudo-value

	condition     condition
	conditionScan uint64 // the scan in which condition was read
	// inGroupOutage marks one of many MQTT devices that became blind at once.
	inGroupOutage bool
	fewSince      model.Time // when the group fell below minGroupOutage members
}

type equipmentKey struct {
	scope   model.Path // the tenant whose limits these are, or the root
	subject model.Path
	pushes  bool
}

// condition is the state of a piece of equipment during one scan.
type condition struct {
	answers  bool       // its values are expected to be good
	outage   model.Path // the site or device that is down, or the root
	disabled bool
	since    model.Time    // when its source got its state
	grace    time.Duration // how long a value may be bad
	expiry   time.Duration // after which a value turns stale, if a user has chosen that
	hold     time.Duration // a receiver's stale_after, even if it is the default
}

// group is the values of one limit at one piece of equipment.
type group struct {
	Limit
	groupKey
	equipment      *equipment
	trackers       map[model.Address]*tracker
	representative *tracker // a good value, tracked to detect the loss of all values below a wildcard

	aliveScan, overflowScan uint64 // the last scan with a good value, and the last that exceeded maxValues
	several                 bool   // more than one value was good in aliveScan
	dropped                 bool
}

type groupKey struct {
	definition model.Path
	check      string
	wildcard   bool
	ofModel    bool   // as Input.IsSource
	series     bool   // its values are scraped or received
	sender     string // tells the hosts of one receiver apart
}

// comesAndGoes reports whether single values of the group may end without notice.
func (g *group) comesAndGoes() bool { return g.series && g.wildcard }

// needsRepresentative reports whether the group lacks a usable representative. The tracker of a
// value that was never good, or whose loss was accepted, cannot detect a loss.
func (g *group) needsRepresentative() bool {
	hasOne := g.representative != nil && !g.representative.dropped && g.representative.WasGood
	return g.check == "" && !hasOne
}

func isSource(s *model.Schema) bool {
	return subjects.IsDevice(s) || s.Kind == kindReceiver || s.Kind == KindModel
}

func (m *Monitor) isModel(path model.Path) bool {
	c, there := m.Tree.Lookup(path)
	return there && c.Schema.Kind == KindModel
}

// sourceOf returns the device, receiver or model that a path is, or is a part of.
func sourceOf(t *tree.Tree, path model.Path) (tree.Context, bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		c, there := t.Lookup(path)
		if there && isSource(c.Schema) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// isPushed reports whether a variable is sent by its source's equipment, rather than polled or counted.
func (m *Monitor) isPushed(source *tree.Context, at model.Address) bool {
	declared := m.Kinds.Declared(source.Schema.Kind)
	return declared.Traits.Pushed && (at.Path != source.Path || declared.VariableIndex(at.Name) < 0)
}

// IsPushed reports whether a variable stays as it is when its sender dies.
func (m *Monitor) IsPushed(at model.Address) bool {
	source, there := sourceOf(m.Tree, at.Path)
	return there && m.isPushed(&source, at)
}

// deviceOfTopic returns the context that stands for the MQTT device of which a topic has values.
func (m *Monitor) deviceOfTopic(broker, topic model.Path, kind string) model.Path {
	if parent, there := m.Tree.Lookup(topic.Parent()); there && kind == mqtt.KindSparkplug && parent.Schema.Kind == kind {
		return parent.Path
	}
	var levels []string
	for at := topic; kind == mqtt.KindDiscovered && at.Depth() > broker.Depth()+1; at = at.Parent() { // below the folder of all topics
		c, _ := m.Tree.Lookup(at)
		levels = slices.Insert(levels, 0, c.Label)
	}
	device, _ := model.ParsePath(broker.String() + "/" + strings.Join(mqtt.DeviceOfTopic(levels), "/")) // the root if there is none
	if _, there := m.Tree.Lookup(device); !there || device.Depth() <= broker.Depth() {
		return topic
	}
	return device
}

// groupOf finds or creates the group of a value. It returns nil for one that belongs to no
// equipment.
func (m *Monitor) groupOf(in *Input) *group {
	source, there := sourceOf(m.Tree, in.At.Path)
	if !there || in.Kind == devices.KindAvailability {
		return nil
	}

	key := equipmentKey{checks.Scope(in.Definition), source.Path, m.isPushed(&source, in.At)}
	if strings.HasPrefix(in.Kind, "mqtt.") {
		key.subject = m.deviceOfTopic(source.Path, in.At.Path, in.Kind)
	}
	which := groupKey{definition: in.Definition, check: in.Check, wildcard: in.Wildcard, ofModel: in.IsSource}
	which.series = in.Kind == devices.KindScraped || in.Kind == archive.KindReceived
	if c, there := m.Tree.Lookup(in.At.Path); there && in.Kind == archive.KindReceived {
		labels := history.SeriesLabels(&c)
		which.sender = cmp.Or(labels["instance"], labels["host"], labels["job"])
	}
	return m.equipmentAt(key, source.Path, source.ID).group(which)
}

func (m *Monitor) equipmentAt(key equipmentKey, source model.Path, id model.ContextID) *equipment {
	q := m.equipment[key]
	if q == nil {
		q = &equipment{equipmentKey: key, source: source, sourceID: id, groups: map[groupKey]*group{}}
		q.outage = &tracker{group: &group{equipment: q}, advanced: m.now}
		m.equipment[key] = q
	}
	return q
}

func (q *equipment) group(key groupKey) *group {
	g := q.groups[key]
	if g == nil {
		g = &group{groupKey: key, equipment: q, trackers: map[model.Address]*tracker{}}
		g.Definition = key.definition
		g.Check = key.check
		q.groups[key] = g
	}
	return g
}

// conditionOf reads the state of a piece of equipment once per scan.
func (m *Monitor) conditionOf(q *equipment) *condition {
	c := &q.condition
	if q.conditionScan == m.scan {
		return c
	}
	q.conditionScan = m.scan

	*c = condition{outage: m.Outage(q.subject), grace: Grace, since: c.since}
	if m.DownDelay != nil && !c.outage.IsRoot() {
		c.grace = max(c.grace, m.DownDelay(c.outage))
	}
	source, there := m.Tree.Lookup(q.source)
	if !there {
		return c
	}
	c.disabled = source.SettingNamed(devices.SettingEnabled).Equal(model.Bool(false))
	c.answers = c.outage.IsRoot()
	if subjects.IsDevice(source.Schema) {
		state, _ := m.Tree.Read(model.Address{Path: q.source, Name: devices.VariableState})
		since, _ := m.Tree.Read(model.Address{Path: q.source, Name: devices.VariableStateSince})
		c.answers = c.answers && state.Sample.Quality == model.QualityGood && state.Sample.Value.Text() == devices.StateOK
		c.since = since.Sample.Value.Time()
	}

	if !q.pushes { // a rate needs two polls, and one bad poll is no fault yet
		c.grace = max(c.grace, source.SettingNamed(devices.SettingPollInterval).Duration()*5/2)
		return c
	}
	c.hold = source.SettingNamed("stale_after").Duration()
	c.expiry = chosenExpiry(&source)
	return c
}

// chosenExpiry returns the time after which a source's values turn stale, unless that is only the default.
func chosenExpiry(source *tree.Context) time.Duration {
	for _, name := range []string{"expire", "stale_after"} {
		if i := source.Schema.SettingIndex(name); i >= 0 && !source.Setting(i).Equal(source.Schema.Settings[i].Default) {
			return source.Setting(i).Duration()
		}
	}
	return 0
}

// followDevices forgets the equipment whose source a user has removed, and follows that which has moved.
func (m *Monitor) followDevices() {
	var displaced []*equipment
	for _, q := range m.equipment {
		if c, there := m.Tree.Lookup(q.source); !there || c.ID != q.sourceID {
			displaced = append(displaced, q)
		}
	}

	for _, q := range displaced {
		paths := m.Tree.ByID(q.sourceID)
		_, taken := m.Tree.Lookup(q.source)
		switch {
		case len(paths) == 1:
			m.move(q, &references.Move{From: q.source, To: paths[0]})
		case taken, time.Duration(m.now-m.started).Abs() >= reappearWithin:
			m.dropEquipment(q)
		}
	}
}

// move updates the paths of a piece of equipment and its trackers, or drops it if the new path is
// tracked already.
func (m *Monitor) move(q *equipment, move *references.Move) {
	key := q.equipmentKey
	key.subject, _ = move.NewPath(q.subject)
	if m.equipment[key] != nil {
		m.dropEquipment(q)
		return
	}

	delete(m.equipment, q.equipmentKey)
	m.equipment[key] = q
	q.equipmentKey = key
	q.source = move.To
	m.rekey(q.outage)
	for _, g := range q.groups {
		moved := make(map[model.Address]*tracker, len(g.trackers))
		for _, t := range g.trackers {
			t.at.Path, _ = move.NewPath(t.at.Path)
			moved[t.at] = t
			m.rekey(t)
		}
		g.trackers = moved
	}
}

func (m *Monitor) dropEquipment(q *equipment) {
	for _, g := range q.groups {
		m.dropGroup(g)
	}
	m.drop(q.outage)
	delete(m.equipment, q.equipmentKey)
}

func (m *Monitor) dropGroup(g *group) {
	for _, t := range g.trackers {
		m.drop(t)
	}
	g.dropped = true
	delete(g.equipment.groups, g.groupKey)
}
