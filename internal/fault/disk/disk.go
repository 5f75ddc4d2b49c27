package disk

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// Disk is a simulated disk. It outlives its mounts and the programs that use it.
type Disk struct {
	mu         sync.Mutex // guards the fields below
	random     *rand.Rand
	nodes      map[uint64]*node // by number, the root is 1
	lastNumber uint64
	dirChanges []dirChange // unsynced directory changes, in order
	capacity   int64       // capacity in bytes; 0 for no limit
	used       int64       // bytes that files occupy

	plan     Plan
	steps    int
	powerOff chan struct{} // closed when the power is gone
}

// node is a file or a directory. The durable fields hold the state that survives any cut.
type node struct {
	number  uint64
	mode    uint32
	changed time.Time
	links   uint32

	names, durableNames map[string]*node // of a directory

	data, durableData []byte   // of a file
	changes           []change // unsynced writes in order, without those that a failed fsync dropped
}

func (n *node) isDir() bool { return n.names != nil }

// change is a write or, if data is nil, a new length.
type change struct {
	at   int64
	data []byte
}

// dirChange is an atomic change of directory entries.
type dirChange []struct {
	in   *node
	name string
	to   *node // nil removes the entry
}

// New returns an empty disk. What survives a cut is determined by the seed and the operations so
// far.
func New(seed uint64) *Disk {
	d := &Disk{random: rand.New(rand.NewPCG(seed, 7)), nodes: map[uint64]*node{}, powerOff: make(chan struct{})}
	root := d.add(syscall.S_IFDIR | 0o755)
	root.links = 2
	return d
}

func (d *Disk) add(mode uint32) *node {
	d.lastNumber++
	n := &node{number: d.lastNumber, mode: mode, changed: time.Now()}
	if mode&syscall.S_IFMT == syscall.S_IFDIR {
		n.names, n.durableNames = map[string]*node{}, map[string]*node{}
	}
	d.nodes[n.number] = n
	return n
}

func (d *Disk) root() *node { return d.nodes[1] }

// changeEntries applies a directory change to the visible state, and records it as unsynced.
func (d *Disk) changeEntries(names dirChange) {
	for _, e := range names {
		if e.to != nil {
			e.to.links++
		}
	}
	for _, e := range names {
		if before := e.in.names[e.name]; before != nil {
			before.links--
			if before.links == 0 && !before.isDir() {
				d.used -= blocks(len(before.data))
			}
		}
		set(e.in.names, e.name, e.to)
		e.in.changed = time.Now()
	}
	d.dirChanges = append(d.dirChanges, names)
}

func set(names map[string]*node, name string, to *node) {
	if to == nil {
		delete(names, name)
	} else {
		names[name] = to
	}
}

// resize changes a file's size, and returns false if the disk is full.
func (d *Disk) resize(n *node, size int) bool {
	more := blocks(size) - blocks(len(n.data))
	if d.capacity > 0 && more > 0 && d.used+more > d.capacity {
		return false
	}
	d.used += more
	n.data = stretch(n.data, size)
	return true
}

// blocks returns the disk space that a file of this size takes.
func blocks(size int) int64 { return (int64(size) + 4095) &^ 4095 }

// stretch truncates data, or extends it with zeros.
func stretch(data []byte, size int) []byte {
	if size <= len(data) {
		return data[:size]
	}
	oldSize := len(data)
	if size > cap(data) {
		data = append(make([]byte, 0, size+size/4), data...)
	}
	data = data[:size]
	clear(data[oldSize:])
	return data
}

// write writes as much of data as fits on the disk.
func (d *Disk) write(n *node, at int64, data []byte) (written int) {
	if end := int(at) + len(data); end > len(n.data) {
		for !d.resize(n, end) {
			fits := (int(at)+len(data)-1)/4096*4096 - int(at) // without the last block
			if fits <= 0 {
				return 0
			}
			data, end = data[:fits], int(at)+fits
			if end <= len(n.data) {
				break
			}
		}
	}
	copy(n.data[at:], data)
	n.changes = append(n.changes, change{at, append([]byte{}, data...)})
	n.changed = time.Now()
	return len(data)
}

func (d *Disk) truncate(n *node, size int) bool {
	if !d.resize(n, size) {
		return false
	}
	n.changes = append(n.changes, change{at: int64(size)})
	n.changed = time.Now()
	return true
}

// SetRoom sets the capacity in bytes; 0 means no limit. Existing files are not affected.
func (d *Disk) SetRoom(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = bytes
}

// Taken returns the bytes that files take.
func (d *Disk) Taken() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

// CopyTo copies a subtree of the disk, as programs see it, to a real directory.
func (d *Disk) CopyTo(below, dir string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.root()
	for _, name := range split(below) {
		if n = n.names[name]; n == nil {
			return &os.PathError{Op: "copy", Path: below, Err: fs.ErrNotExist}
		}
	}
	return n.copyTo(dir)
}

func (n *node) copyTo(name string) error {
	if !n.isDir() {
		return os.WriteFile(name, n.data, fs.FileMode(n.mode&0o777))
	}
	if err := os.MkdirAll(name, fs.FileMode(n.mode&0o777)); err != nil {
		return err
	}
	for entry, below := range n.names {
		if err := below.copyTo(filepath.Join(name, entry)); err != nil {
			return err
		}
	}
	return nil
}

func split(name string) []string {
	var parts []string
	for dir := path.Clean("/" + name); dir != "/"; dir = path.Dir(dir) {
		parts = append([]string{path.Base(dir)}, parts...)
	}
	return parts
}

// nameOf returns a path of a node, for failure messages.
func (d *Disk) nameOf(n *node) string {
	if found, ok := d.root().find(n); ok {
		return found
	}
	return "(no name)"
}

func (n *node) find(wanted *node) (string, bool) {
	if n == wanted {
		return "", true
	}
	for name, below := range n.names {
		if found, ok := below.find(wanted); ok {
			return path.Join(name, found), true
		}
	}
	return "", false
}
