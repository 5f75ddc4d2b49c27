package mqtt

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// The folders below a broker, beside topicsFolder.
const (
	sparkplugFolder = "sparkplug"
	profilesFolder  = "profiles"
)

// commandLevel is the last level of the topic that sets the fields of a discovered device.
const commandLevel = "set"

// Mapping says which context below a broker each topic belongs to. It is immutable, and its answers
// depend on the topic alone, so that rights can be checked before a context exists.
type Mapping struct {
	rules    []*rule
	formats  []formatRule
	sleepers []sleepRule
	ignored  []topicFilter
	plain    []plainRule
}

// rule applies a profile to the devices whose topics begin with a prefix.
type rule struct {
	prefix []string // "+" matches any level; empty for one device with the profile's own topics
	name   string
	layout *layout
	schema *model.Schema

	topics   []pattern
	commands []commandTopic
}

type commandTopic struct {
	topic pattern
	right model.Right
}

// NewMapping makes a mapping from a comma-separated list of PREFIX=PROFILE and PROFILE.
func NewMapping(list string, from Profiles) (*Mapping, error) {
	m := &Mapping{}
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		r, err := newRule(entry, from)
		if err != nil {
			return nil, &model.Error{Kind: model.KindInvalid, Name: "profiles", Err: err}
		}
		if m.rules = append(m.rules, r); len(m.rules) > maxFilters {
			return nil, devices.BadSetting("profiles", "more than %d are given", maxFilters)
		}
	}
	return m, nil
}

func newRule(entry string, from Profiles) (*rule, error) {
	r := &rule{name: entry}
	if prefix, name, both := strings.Cut(entry, "="); both {
		prefix = strings.TrimSuffix(strings.TrimSpace(prefix), "/")
		if checkFilter(prefix) != nil || strings.Contains(prefix, "#") {
			return nil, model.Errorf(model.KindInvalid, "%.80q is not a topic prefix; write one like plant/+=press", prefix)
		}
		r.prefix = strings.Split(prefix, "/")
		r.name = strings.TrimSpace(name)
	}
	p, err := from.Profile(Kind, r.name)
	if err != nil {
		return nil, err
	}
	var ok bool
	if r.layout, ok = p.Driver.(*layout); !ok {
		return nil, model.Errorf(model.KindInvalid, "the profile %s is not for MQTT", r.name)
	}
	online := clientOnline
	if slices.ContainsFunc(r.layout.points, func(p *point) bool { return p.Name == online.Name }) {
		online.Name = "connected" // no MQTT profile can have a point with this name
	}
	r.schema = p.Schema(&model.Schema{Kind: KindProfiled, Description: "A client of the broker.", Variables: []model.Variable{online}})
	points := slices.Clone(r.layout.points)
	for i := range r.layout.tables {
		points = append(points, r.layout.tables[i].columns...)
	}
	for _, p := range points {
		r.topics = append(r.topics, p.topic)
		if set, err := parsePattern(p.keys.Set); p.Writable && err == nil {
			r.commands = append(r.commands, commandTopic{set, p.Right})
		}
	}
	return r, nil
}

// Place says where a topic belongs in the tree of contexts, and which rights it needs.
type Place struct {
	// Segments lead from the broker to the context whose rights apply.
	Segments []string
	// Need is the right that publishing needs: operate, or more for a command.
	Need model.Right
	// Public is set if every client may receive the topic.
	Public bool

	names  []string // names of the contexts down to the device; nil if messages are only forwarded
	rule   *rule    // the matching rule, for a device with a profile
	prefix string   // prefix of the device's topics
	edge   bool     // the device is a Sparkplug edge node

	format mapping.Format // of a discovered device
	series bool           // the device is a series in the messages of a topic

	availability availability
	plain        plainness

	concernsFirmware            bool // one of its levels is special to a known firmware
	profileCommand, profileData bool // the profile sets or reads a point there
	profileAvailability         bool // the profile names it in its option availability
}

// Place finds the place of a topic. It refuses topics that are too long or too deep for a path.
func (m *Mapping) Place(topic string) (Place, error) {
	if err := checkTopic(topic); err != nil {
		return Place{}, err
	}
	levels := strings.Split(topic, "/")
	if len(levels) > maxLevels {
		return Place{}, model.Errorf(model.KindInvalid, "a topic has at most %d levels", maxLevels)
	}
	if levels[0] == sparkplugVersion {
		return sparkplugPlace(levels), nil
	}

	p := m.devicePlace(topic, levels)
	p.concernsFirmware = slices.ContainsFunc(levels, concernsFirmware)
	if !p.profileAvailability {
		p.plain = m.plainnessOf(levels)
	}
	return p, nil
}

func (m *Mapping) devicePlace(topic string, levels []string) Place {
	for _, r := range m.rules {
		if p, ok := r.place(topic, levels); ok {
			return p
		}
	}
	if last := len(levels) - 1; last > 0 && levels[last] == commandLevel {
		return Place{Segments: segmentsOf(topicsFolder, levels[:last]), Need: model.RightConfigure}
	}

	p := Place{Segments: segmentsOf(topicsFolder, levels), Need: model.RightOperate}
	if !slices.ContainsFunc(m.ignored, func(f topicFilter) bool { return f.matches(levels) }) {
		p.names = append([]string{topicsFolder}, levels...)
		p.format = m.formatOf(levels)
		p.availability = availabilityOf(levels)
	}
	return p
}

func (r *rule) place(topic string, levels []string) (Place, bool) {
	n := len(r.prefix)
	if len(levels) < n || !slices.EqualFunc(r.prefix, levels[:n], func(want, got string) bool { return want == "+" || want == got }) {
		return Place{}, false
	}
	p := Place{Need: model.RightOperate, rule: r, names: []string{profilesFolder, r.name}}
	if n > 0 {
		p.names = append([]string{topicsFolder}, levels[:n]...)
		p.prefix = strings.Join(levels[:n], "/") + "/"
	}
	p.Segments = segmentsOf(p.names[0], p.names[1:])
	own := strings.TrimPrefix(topic, p.prefix)
	for _, c := range r.commands {
		if _, fits := c.topic.match(own); fits {
			p.Need = max(p.Need, c.right)
			p.profileCommand = true
		}
	}
	p.profileData = slices.ContainsFunc(r.topics, func(t pattern) bool { _, fits := t.match(own); return fits })
	p.profileAvailability = slices.Contains(r.layout.availability, own)
	if p.profileAvailability {
		p.availability = availability{scope: p.names, dedicated: true, sticky: true}
	} else if a := availabilityOf(levels); len(a.scope) <= n+1 { // ignore the availability of a part of the device
		p.availability = a
	}
	if !p.profileData && !p.profileAvailability {
		p.names = nil
	}
	return p, n > 0 || p.names != nil || p.profileCommand
}

// sparkplugPlace takes the levels of spBv1.0/GROUP/VERB/EDGE[/DEVICE] or spBv1.0/STATE/HOST.
func sparkplugPlace(levels []string) Place {
	if len(levels) != 4 && len(levels) != 5 || slices.Contains(levels, "") {
		state := len(levels) == 3 && levels[1] == "STATE"
		return Place{Segments: []string{sparkplugFolder}, Need: model.RightConfigure, Public: state}
	}
	group := levels[1]
	verb := levels[2]
	edge := levels[3]
	p := Place{Segments: segmentsOf(sparkplugFolder, []string{group, edge}), Need: model.RightConfigure}
	if len(levels) == 4 {
		p.Segments = append(p.Segments, nodeSegment)
	} else {
		p.Segments = append(p.Segments, devicesFolder, new(devices.Namer).Segment(levels[4]))
	}
	verbs := []string{"NBIRTH", "NDATA", "NDEATH"}
	if len(levels) == 5 {
		verbs = []string{"DBIRTH", "DDATA", "DDEATH"}
	}
	if slices.Contains(verbs, verb) {
		p.Need = model.RightOperate
		p.names = []string{sparkplugFolder, group, edge}
		p.edge = true
	}
	return p
}

func segmentsOf(folder string, levels []string) []string {
	segments := append(make([]string, 0, len(levels)+3), folder)
	for _, level := range levels {
		segments = append(segments, segmentOf(level))
	}
	return segments
}

// segmentOf converts a topic level to a path segment. A level that has to be rewritten always gets a
// hash, so that a right on "a-b" does not also apply to "a b".
func segmentOf(level string) string {
	if model.CheckSegment(level) == nil {
		return level
	}
	return new(devices.Namer).Segment(level) + "-" + hashOf(level, 0)
}
