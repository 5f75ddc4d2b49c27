package disk

import "maps"

import "math/rand/v2"

// lossModel holds the random parameters of one power cut, which decide how much unsynced data
// survives. Losing all of it and losing none are about as likely as losing a part.
type lossModel struct {
	*rand.Rand
	share   float64 // the fraction of unsynced data that survives
	sector  int     // size of the unit that survives or is lost as a whole
	garbage bool    // holes in a file hold random bytes instead of zeros
	ordered bool    // directory changes survive only in order, oldest first
}

func (d *Disk) newLossModel() lossModel {
	shares := []float64{0, 0, 0.1, 0.5, 0.9, 1, d.random.Float64()}
	sectors := []int{512, 4096}
	return lossModel{
		d.random, shares[d.random.IntN(len(shares))], sectors[d.random.IntN(len(sectors))], d.random.IntN(4) == 0, d.random.IntN(2) == 0,
	}
}

// survives decides at random whether one unsynced sector or change survives.
func (m lossModel) survives() bool { return m.Float64() < m.share }

// Cut simulates a power cut: only a random part of the unsynced writes survives. Call it after the
// programs on the disk have ended and it is unmounted.
func (d *Disk) Cut() {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.newLossModel()
	d.cutNames(m)
	reachable := map[uint64]*node{}
	d.used = 0
	d.root().survive(m, reachable, &d.used)
	d.nodes = reachable
	d.powerOn()
}

// Restart simulates a process crash without a power cut: all writes survive. Call it after the
// programs have ended and the disk is unmounted.
func (d *Disk) Restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.powerOn()
}

// powerOn restores the power, and resets the plan and the step count.
func (d *Disk) powerOn() {
	d.powerOff = make(chan struct{})
	d.plan = Plan{}
	d.steps = 0
}

// cutNames keeps a random part of the unsynced directory changes.
func (d *Disk) cutNames(m lossModel) {
	for _, names := range d.dirChanges {
		survives := m.survives()
		if m.ordered && !survives {
			break
		}
		if survives {
			names.persist()
		}
	}
	d.dirChanges = nil
}

// persist applies the change to the durable directory entries.
func (n dirChange) persist() {
	for _, e := range n {
		set(e.in.durableNames, e.name, e.to)
	}
}

func (n dirChange) touches(dir *node) bool {
	for _, e := range n {
		if e.in == dir {
			return true
		}
	}
	return false
}

// survive replaces the content of a node and its descendants with what survived the cut. It adds
// each node to reachable, and the space of each file to used.
func (n *node) survive(m lossModel, reachable map[uint64]*node, used *int64) {
	if reachable[n.number] != nil {
		n.links++ // a hard link
		return
	}
	reachable[n.number] = n
	n.links = 1
	if !n.isDir() {
		n.durableData = m.survivingContent(n.durableData, n.changes)
		n.data = append([]byte{}, n.durableData...)
		n.changes = nil
		*used += blocks(len(n.data))
		return
	}
	n.links++
	n.names = map[string]*node{}
	maps.Copy(n.names, n.durableNames)
	for _, name := range sorted(n.names) { // sorted, so that the result depends only on the seed
		n.names[name].survive(m, reachable, used)
	}
}

// survivingContent returns a file's durable content plus a random part of its unsynced changes.
func (m lossModel) survivingContent(content []byte, changes []change) []byte {
	for _, c := range changes {
		if c.data == nil {
			if m.survives() {
				content = m.stretch(content, int(c.at))
			}
			continue
		}
		for at := 0; at < len(c.data); {
			end := min(len(c.data), at+m.sector-int(c.at+int64(at))%m.sector)
			content = m.applySector(content, c.at, c.data, at, end)
			at = end
		}
	}
	return content
}

// applySector keeps, drops or tears one sector of a write.
func (m lossModel) applySector(content []byte, base int64, data []byte, from, to int) []byte {
	switch {
	case !m.survives():
		if longer := int(base) + to; longer > len(content) && m.share > 0 && m.IntN(4) == 0 {
			content = m.stretch(content, longer) // the new length survives, but not the data
		}
		return content
	case m.IntN(16) == 0:
		to = from + m.IntN(to-from) // torn
	}
	if end := int(base) + to; end > len(content) {
		content = m.stretch(content, end)
	}
	copy(content[int(base)+from:], data[from:to])
	return content
}

// stretch truncates data, or extends it with zeros or random bytes.
func (m lossModel) stretch(data []byte, size int) []byte {
	oldSize := len(data)
	data = stretch(data, size)
	if m.garbage {
		for i := oldSize; i < size; i++ {
			data[i] = byte(m.Uint32())
		}
	}
	return data
}

// sync makes all of a file's content durable.
func (n *node) sync() {
	for _, c := range n.changes {
		if c.data == nil {
			n.durableData = stretch(n.durableData, int(c.at))
			continue
		}
		if end := int(c.at) + len(c.data); end > len(n.durableData) {
			n.durableData = stretch(n.durableData, end)
		}
		copy(n.durableData[c.at:], c.data)
	}
	n.changes = nil
}

// syncNames makes a directory's entries durable.
func (d *Disk) syncNames(dir *node) {
	left := d.dirChanges[:0:0]
	for _, names := range d.dirChanges {
		if names.touches(dir) {
			names.persist()
		} else {
			left = append(left, names)
		}
	}
	d.dirChanges = left
}

// failSync simulates a failed fsync: some of the file's pending writes become durable, and the rest
// never will.
func (d *Disk) failSync(n *node) {
	n.durableData = d.newLossModel().survivingContent(n.durableData, n.changes)
	n.changes = nil
}
