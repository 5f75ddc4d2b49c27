package mqtt

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

var folderLabels = map[string]string{topicsFolder: "Topics", sparkplugFolder: "Sparkplug", profilesFolder: "Profiles"}

// errTooManyConfigs is not counted as a loss, since these topics have no readings.
var errTooManyConfigs = errors.New("too many topics of Home Assistant's discovery")

func (g *Gateway) countConfigs() int {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.configs
}

// member finds the device of a place, or adds it.
func (g *Gateway) member(p *Place) (*member, error) {
	segments := p.Segments[:len(p.names)]
	key := strings.Join(segments, "/")
	if m := g.lookup(key); m != nil && slices.Equal(m.names, p.names) {
		return m, nil
	}
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	known := g.lookup(key)
	switch isConfig := isHomeAssistantConfig(p.names[1:]); {
	case known != nil:
	case isConfig && g.countConfigs() >= g.cfg.MaxDevices:
		return nil, errTooManyConfigs
	case !isConfig && g.Counts().Devices >= int64(g.cfg.MaxDevices):
		g.lastRejected.Store(&rejectedDevice{strings.Join(p.names[1:], "/"), time.Now()})
		return nil, model.Errorf(model.KindExhausted, "the broker has %d devices, which is its max_devices", g.cfg.MaxDevices)
	}
	// Walk down to the device's context, creating missing ones.
	above, at := &g.root, &g.root
	for i, segment := range segments {
		var err error
		above = at
		if at, err = above.child(segment, p.names[i], i == 0); err != nil {
			return nil, err
		}
		if reportsItself := p.edge && i == len(segments)-1; at.status.label != "" && !reportsItself {
			g.unsettled[strings.Join(segments[:i+1], "/")] = at
		}
	}
	if known != nil {
		return known, nil
	}
	rebind := func(schema *model.Schema) (devices.Publisher, error) {
		segment, label := segments[len(segments)-1], at.label()
		if _, err := above.to.Child(segment, label, schema); err != nil {
			return nil, err
		}
		// Another device may be storing all new siblings right now, with this one as a folder. Publish
		// waits for that to finish, and the second call corrects it.
		at.to.Publish(nil)
		return above.to.Child(segment, label, schema)
	}
	m := &member{names: p.names, prefix: p.prefix, to: at.to, scope: key}
	if err := g.openView(m, p, at.schema, rebind); err != nil {
		return nil, err
	}
	if isRetired(at.schema) { // a removed device has returned
		at.schema = devices.FolderSchema
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members[key] = m
	g.index(m)
	return m, nil
}

// index adds a device to its scopes. The caller holds g.mu.
func (g *Gateway) index(m *member) {
	if isHomeAssistantConfig(m.names[1:]) {
		g.configs++
	}
	for key := range upwards(m.scope) {
		g.scopes[key] = append(g.scopes[key], m)
	}
}

// openView creates the view of a new member: a Sparkplug edge node, a device with a profile, or a
// discovered topic. stored is the context's schema from an earlier run.
func (g *Gateway) openView(m *member, p *Place, stored *model.Schema, rebind func(*model.Schema) (devices.Publisher, error)) error {
	switch {
	case p.edge:
		s, err := newSparkplug(p.names[1]+"/"+p.names[2], "", g.cfg.MaxDevices)
		if err != nil {
			return err
		}
		if period := g.cfg.Mapping.sleepOf(s.topic("NDEATH", "")); period > 0 {
			s.sleeps = overdueAfter(period)
		}
		s.begin(m.to)
		s.rebirth.possible, m.view = true, s
	case p.rule != nil:
		if _, err := rebind(p.rule.schema); err != nil {
			return err
		}
		v := &profiledClient{profiled: newProfiled(p.rule.layout, g.cfg.MaxDevices), schema: p.rule.schema}
		v.first = 1
		v.availability = nil
		v.begin(m.to)
		m.view = v
	default:
		d := &discovered{member: m, format: p.format, stamp: p.format.Stamp(nil), expire: g.cfg.Expire, to: m.to, rebind: rebind}
		if !p.series {
			d.topic = strings.Join(p.names[1:], "/")
			d.zigbee = &g.zigbee
			d.firmware = m.recognize()
			if z := g.zigbee.device(d.topic); z != nil && d.firmware == nil {
				d.firmware = z
			}
			d.series = &seriesSet{gateway: g, topic: m, segments: p.Segments, format: p.format}
		}
		d.operable = g.cfg.OperateOutputs
		d.restore(stored)
		d.assignRights()
		m.view = d
	}
	return nil
}

// child finds or creates the branch for a topic level. A stored context keeps its schema, and a new
// one is a folder.
func (b *branch) child(segment, name string, top bool) (*branch, error) {
	if next := b.below[segment]; next != nil {
		if next.name != name {
			return nil, model.Errorf(model.KindConflict, "another topic level already has the context %s", segment)
		}
		return next, nil
	}
	b.load()
	if segment == devices.SegmentAvailability && !b.hasAvailabilityTopic() { // a topic level takes this segment from the status context
		delete(b.stored, segment)
		b.status = status{}
	}
	label := cmp.Or(name, "(empty)")
	if top {
		label = folderLabels[segment]
	}
	next := &branch{name: name, schema: cmp.Or(b.stored[segment], devices.FolderSchema)}
	var err error
	if next.to, err = b.to.Child(segment, label, next.schema); err != nil {
		return nil, err
	}
	if b.stored[segment] != nil {
		next.status, _ = storedStatus(next.to)
	}
	delete(b.stored, segment)
	b.below[segment] = next
	return next, nil
}

func (b *branch) label() string { return cmp.Or(b.name, "(empty)") }

// load lists the children from earlier runs.
func (b *branch) load() {
	if b.below == nil {
		b.below = map[string]*branch{}
		b.stored = storedSchemas(b.to)
	}
}

// setOnline requests a rebirth once the bridge to an edge node is back. If none comes, the edge node
// itself is reported as down.
func (s *sparkplug) setOnline(online bool, _ model.Time) {
	s.sharesOutage = false
	s.rebirth.wanted = s.rebirth.wanted || online && !s.synced
}

// ended marks an edge node offline. It reports by exception, so no value is valid without a connection.
func (s *sparkplug) ended(_ Ending, at model.Time) { s.handleNodeDeath(&payload{}, at) }

// profiledClient is a device with a profile. Its first variable says whether it is online.
type profiledClient struct {
	*profiled
	schema *model.Schema
	online bool // online was last published as true with good quality
}

func (v *profiledClient) handle(publish devices.Publisher, m message, sendNow func(outgoing)) outcome {
	result := v.profiled.handle(publish, m, sendNow)
	if online := m.online(); !online.Value.Bool() || !v.online && len(m.payload) > 0 {
		v.online = online.Value.Bool()
		v.to.Publish([]devices.Update{online})
	}
	return result
}

func (v *profiledClient) write(at []string, variable string, _ int, value model.Value) (setCommand, error) {
	return v.profiled.write(at, variable, v.schema.VariableIndex(variable), value)
}

func (v *profiledClient) ended(how Ending, at model.Time) {
	if how == Disconnected {
		return
	}
	quality, online := afterEnding(how, at)
	v.online = false
	v.mark(quality)
	v.to.Publish([]devices.Update{online})
}

func (v *profiledClient) setOnline(online bool, at model.Time) {
	v.online = online
	v.to.Publish([]devices.Update{{Value: model.Bool(online), Source: at}})
}

// afterEnding returns the quality of a device's values, and its variable online, after a connection
// was lost. Without a will the device may only be asleep.
func afterEnding(how Ending, at model.Time) (model.Quality, devices.Update) {
	if how == Died {
		return model.QualityNoReply, devices.Update{Value: model.Bool(false), Source: at}
	}
	return model.QualityStale, devices.Update{Value: model.Bool(true), Quality: model.QualityStale, Source: at}
}
