package cabling

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/tree"
)

// recordSpace has a record for each device that has neighbours or is one, by its context's ID.
const recordSpace = "topology"

// trackedDevice is one of the node's own devices.
type trackedDevice struct {
	context tree.Context
	scope   model.Path    // its tenant, or the root
	device  *graph.Device // replaced rather than modified, since graphs refer to it
	status  graph.Status
	polled  model.Time // the poll whose results were read last
	reread  model.Time // when its ports were last read
}

// network is the graph of the devices of one scope, and their states at one time.
type network struct {
	*graph.Graph
	nodes  map[model.Path]int   // by the path of the device
	facing map[model.Path][]int // by the path of an interface: the nodes at the other end

	attachment     string
	attached, self []int
	status         []graph.Status
	verdicts       []graph.Verdict
}

// snapshot is the state of all networks at one time. It is immutable.
type snapshot struct {
	networks map[model.Path]*network // by scope
	devices  map[model.Path]*network // by the path of a device; only networks with cables
	affected map[model.Path]int      // by the path of a dead device: the dead ones behind it
}

func (s *snapshot) attachment(scope model.Path) string {
	if n := s.networks[scope]; n != nil {
		return n.attachment
	}
	return ""
}

// findDevices returns the devices at and below a path, without descending into them.
func findDevices(t *tree.Tree, below model.Path, enter func(model.Path) bool) (found []tree.Context) {
	last := model.Root
	t.Walk(below, func(at model.Path) bool { return (at != last || at.IsRoot()) && enter(at) }, func(c *tree.Context) bool {
		if subjects.IsDevice(c.Schema) {
			found = append(found, *c)
			last = c.Path
		}
		return true
	})
	return found
}

// syncDevices applies the creation, removal and editing of devices. It reports whether there was any.
func (t *Topology) syncDevices() (changed bool) {
	head := t.Tree.ChangeHead()
	if head == t.changes {
		return false
	}
	t.changes = head
	mounts := controller.MountPoints(t.Tree)
	gone := maps.Clone(t.known)
	enter := func(at model.Path) bool { return !mounts[at] }
	for _, c := range slices.Concat(findDevices(t.Tree, controller.DevicesPath, enter), findDevices(t.Tree, isolation.Root, enter)) {
		if !controller.Own(&c) {
			continue
		}
		delete(gone, c.ID)
		k := t.known[c.ID]
		if k == nil {
			k = &trackedDevice{device: &graph.Device{}}
			t.known[c.ID] = k
		}
		if k.context.Schema != nil && k.context.Change == c.Change && k.context.Path == c.Path {
			continue
		}
		d := *k.device
		readSettings(&d, &c)
		k.context = c
		k.device = &d
		k.scope = model.Root
		k.reread = 0
		changed = true
		if tenant, inside := isolation.Above(t.Tree, c.Path); inside {
			k.scope = tenant.Path
		}
	}
	for id := range gone {
		delete(t.known, id)
	}
	return changed || len(gone) > 0
}

// readPoll reads the latest poll of an SNMP device, and reports whether anything has changed.
func (k *trackedDevice) readPoll(r reader, now model.Time) bool {
	k.status = r.status(k.context.Path)
	d := *k.device
	if d.Down = k.status.State != graph.Alive; d.Down == k.device.Down && (d.Down || k.polled == k.status.Polled) {
		return false
	}
	if !d.Down {
		var current []graph.Sighting
		k.polled = k.status.Polled
		if len(d.Ports) > 0 && now-k.reread < rereadEvery {
			current = r.sightings(&d)
		}
		// A new neighbour may be on a new port, or the ports may have been renumbered.
		if len(d.Ports) == 0 || now-k.reread >= rereadEvery || !reflect.DeepEqual(graph.Remember(d.Sightings, current, now), d.Sightings) {
			r.readIdentity(&d, &k.context)
			current, k.reread = r.sightings(&d), now
		}
		d.Sightings = graph.Remember(d.Sightings, current, now)
	}
	if reflect.DeepEqual(&d, k.device) {
		return false
	}
	k.device = &d
	return true
}

// update makes a new snapshot.
func (t *Topology) update() {
	r := reader{tree: t.Tree}
	now := model.TimeOf(t.Now())
	before := t.latest.Load()
	changed := t.syncDevices()
	for _, k := range t.known {
		changed = k.device.Agent && k.readPoll(r, now) || changed
	}
	networks := before.networks
	if changed {
		networks = t.join()
	}
	next := t.evaluate(networks, r)
	if t.dropGoneCables(next, r) {
		next, changed = t.evaluate(t.join(), r), true
	}
	t.unsaved = t.unsaved || changed
	t.latest.Store(next)
}

// join makes the graph of each scope.
func (t *Topology) join() map[model.Path]*network {
	scopes := map[model.Path][]*graph.Device{}
	for _, k := range t.known {
		scopes[k.scope] = append(scopes[k.scope], k.device)
	}
	networks := map[model.Path]*network{}
	for scope, list := range scopes {
		slices.SortFunc(list, func(a, b *graph.Device) int { return a.Path.Compare(b.Path) })
		n := &network{Graph: graph.Join(list), nodes: map[model.Path]int{}, facing: map[model.Path][]int{}}
		for node, d := range list {
			n.nodes[d.Path] = node
		}
		for _, c := range n.Cables {
			n.facing[c.A.Interface] = append(n.facing[c.A.Interface], c.B.Node)
			n.facing[c.B.Interface] = append(n.facing[c.B.Interface], c.A.Node)
		}
		networks[scope] = n
	}
	return networks
}

// evaluate applies the current states of the devices to the graphs.
func (t *Topology) evaluate(networks map[model.Path]*network, r reader) *snapshot {
	s := &snapshot{networks: map[model.Path]*network{}, devices: map[model.Path]*network{}, affected: map[model.Path]int{}}
	setting := t.SystemSetting(settingAttachedTo).Text()
	if now := model.TimeOf(t.Now()); t.hostRead == 0 || now-t.hostRead >= rereadEvery {
		t.host, t.hostRead = thisHost(), now
	}
	for scope, old := range networks {
		n := &network{Graph: old.Graph, nodes: old.nodes, facing: old.facing}
		s.networks[scope] = n
		n.attach(setting, t.host)
		if len(n.Cables) == 0 {
			continue
		}
		n.status = make([]graph.Status, n.Nodes())
		for node, d := range n.Devices {
			s.devices[d.Path] = n
			if n.Cabled(node) {
				n.status[node] = r.status(d.Path)
			}
		}
		n.verdicts = n.Outage(n.status, n.attached, n.self)
		for _, v := range n.verdicts {
			if v.Behind {
				s.affected[n.Devices[v.Cause].Path]++
			}
		}
	}
	return s
}

// dropGoneCables drops the sightings of cables that are gone, and reports whether there were any.
func (t *Topology) dropGoneCables(s *snapshot, r reader) (changed bool) {
	for _, k := range t.known {
		n := s.devices[k.device.Path]
		if n == nil {
			continue
		}
		var kept []graph.Sighting
		for i, sighting := range k.device.Sightings {
			if !n.Forgets(n.status, n.nodes[k.device.Path], i, sighting.Lost != 0 && r.portDown(sighting.Interface)) {
				kept = append(kept, sighting)
			}
		}
		if len(kept) < len(k.device.Sightings) {
			d := *k.device
			d.Sightings = kept
			k.device = &d
			changed = true
		}
	}
	return changed
}

// load restores what the devices last reported, since one that is down cannot report it again.
func (t *Topology) load(ctx context.Context) error {
	t.syncDevices()
	err := t.Store.Records(ctx, recordSpace, "", func(key string, value []byte) error {
		t.stored[key] = string(value)
		return nil
	})
	for id, k := range t.known {
		if record, exists := t.stored[id.String()]; exists && json.Unmarshal([]byte(record), k.device) != nil {
			t.Log.Warn("the stored neighbours of a device are unreadable", "path", k.context.Path)
		}
		k.device.Down = k.device.Agent
	}
	t.latest.Store(t.evaluate(t.join(), reader{tree: t.Tree}))
	t.unsaved = true // records may be left of devices that are gone
	return err
}

// maxCommitBytes bounds one commit of records; the rest follows with the next update.
const maxCommitBytes = 256 << 10

// save stores the devices that have changed.
func (t *Topology) save(ctx context.Context) error {
	if !t.unsaved {
		return nil
	}
	s, wanted := t.latest.Load(), map[string]string{}
	for id, k := range t.known {
		if n := s.devices[k.device.Path]; n == nil || !k.device.Agent || !n.Cabled(n.nodes[k.device.Path]) {
			continue
		}
		if record, _ := json.Marshal(k.device); len(record) <= store.MaxRecordBytes { // it always encodes
			wanted[id.String()] = string(record)
		} else {
			t.Log.Warn("a device has too many neighbours to store", "path", k.context.Path)
		}
	}
	var changes []store.Change
	after, size := maps.Clone(t.stored), 0
	for key, record := range wanted {
		if record != t.stored[key] && size < maxCommitBytes {
			changes = append(changes, store.PutRecord{Space: recordSpace, Key: key, Value: []byte(record)})
			after[key] = record
			size += len(record) + 1024
		}
	}
	for key := range t.stored {
		if wanted[key] == "" && size < maxCommitBytes {
			changes = append(changes, store.DeleteRecord{Space: recordSpace, Key: key})
			size = size + 1024
			delete(after, key)
		}
	}
	if len(changes) > 0 {
		if _, err := t.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
	}
	t.stored, t.unsaved = after, size >= maxCommitBytes
	return nil
}
