package recent

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"hash/crc32"
	"hash/fnv"
	"io/fs"
	"os"
	"slices"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

const (
	// The file is written every saveEvery, at a stop, and soon after a mount has gone down. The
	// minimum time since the last save is then savePause, plus a second for each savedPerSecond bytes.
	saveEvery, savePause, savedPerSecond = time.Hour, 10 * time.Second, 100_000
	// restoreWithin is how long after a start the contexts of the file may take to be mounted again.
	restoreWithin = time.Minute
)

// image is the header of the file. A storedLog for each context follows, and then a checksum. Paths and
// names are hashed, so that none stays on the disk when it is no longer exported.
type image struct {
	Time    int64 // of the last poll of the tree
	Logs    int
	Schemas [][]storedVariable
	Outages map[uint64][][3]int64 // since, noticed and until, by the hash of a path
}

type storedVariable struct {
	Hash uint64
	Type model.Type
}

type storedLog struct {
	ID     model.ContextID
	Path   uint64
	Via    model.NodeID
	Schema int
	// Data has the records of the log, unless Columns has its points. An older release knows only Data.
	Data, Columns []byte
}

// fileState is the state of the copy on disk. Only the goroutine of Run uses it.
type fileState struct {
	image
	waiting  []storedLog // read, and not yet found in the tree
	opened   time.Time
	saved    time.Time
	size     int
	polled   int64         // the time of the last poll of the tree
	encoding time.Duration // time spent encoding the file in the current poll
	outdated bool          // it has samples that are no longer mounted
	urgent   bool          // a mount has gone down since it was written
}

func hashOf(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // it never fails
	return h.Sum64()
}

func storedOf(v *model.Variable) storedVariable {
	return storedVariable{hashOf(v.Name + " " + v.Unit), v.Type}
}

// load reads the file, if there is one.
func (c *Copy) load() error {
	data, err := os.ReadFile(c.cfg.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	end := len(data) - crc32.Size
	c.file.size = len(data)
	if end < 0 || crc32.ChecksumIEEE(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return model.Errorf(model.KindCorrupt, "its checksum is wrong")
	}
	in := gob.NewDecoder(bytes.NewReader(data[:end]))
	for err = in.Decode(&c.file.image); err == nil && len(c.file.waiting) < c.file.Logs; {
		var stored storedLog
		if err = in.Decode(&stored); err == nil {
			c.file.waiting = append(c.file.waiting, stored)
		}
	}
	return err
}

// restore loads the file on the first call, and adopts the stored logs of the contexts that are mounted.
func (c *Copy) restore(now time.Time) {
	f := &c.file
	if f.opened.IsZero() {
		f.opened, f.saved = now, now
		if err := c.load(); err != nil {
			c.cfg.Log.Warn("the recent copy of mounted values cannot be read, and begins anew", "file", c.cfg.File, "error", err)
			f.waiting, f.outdated = nil, true
		}
	}
	f.waiting = slices.DeleteFunc(f.waiting, func(stored storedLog) bool {
		for _, path := range c.cfg.Tree.ByID(stored.ID) {
			mounted, exists := c.cfg.Tree.Lookup(path)
			samePath := exists && hashOf(path.String()) == stored.Path
			if samePath && len(mounted.Route) > 0 && mounted.Route[0].Node == stored.Via {
				c.adopt(&mounted, &stored, now.UnixMilli())
				return true
			}
		}
		return false
	})
	if len(f.waiting) == 0 || now.Sub(f.opened) > restoreWithin {
		f.outdated = f.outdated || len(f.waiting) > 0
		f.waiting = nil
		f.image = image{}
	}
}

// adopt puts stored samples before those of a context's log. A gap ends them, since nothing is known
// about the time in which the node was not running.
func (c *Copy) adopt(mounted *tree.Context, stored *storedLog, now int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l, _ := c.logOf(mounted)
	if l == nil {
		c.file.outdated = true
		return
	}
	variables, newer := c.file.Schemas[stored.Schema], *l
	all, err := stored.points(variables)
	if err != nil {
		c.cfg.Log.Warn("the recent copy of a mounted context cannot be read, and begins anew", "file", c.cfg.File, "error", err)
		c.file.outdated = true
		return
	}

	indexes := make(map[storedVariable]int, len(variables))
	for i := range l.schema.Variables {
		indexes[storedOf(&l.schema.Variables[i])] = i
	}
	*l = *newLog(mounted)
	for was, points := range all {
		if i, still := indexes[variables[was]]; !still {
			c.file.outdated = true
		} else if len(points) > 0 {
			for _, p := range c.file.withGaps(points, mounted.Path) {
				l.add(i, p)
			}
		}
	}
	l.inherit(&newer)
	l.fit(c.shareOf(l), now)
	l.stored = true
}

// withGaps returns stored points with a gap for each outage, and one at their end.
func (f *fileState) withGaps(points []archive.Point, path model.Path) []archive.Point {
	end := f.Time
	for ; !path.IsRoot(); path = path.Parent() {
		for _, o := range f.Outages[hashOf(path.String())] {
			if o[2] == 0 {
				end = min(end, o[0])
			} else {
				points = insertOutage(points, outage{o[0], o[1], o[2]})
			}
		}
	}
	return append(points, archive.Point{Time: end, Code: archive.GapNotCopied})
}

func (f *fileState) due(now time.Time) bool {
	age := now.Sub(f.saved)
	outdated := f.outdated && age >= savePause
	urgent := f.urgent && age >= savePause+time.Duration(f.size/savedPerSecond)*time.Second
	return age >= saveEvery || outdated || urgent
}

// save writes the file. If that fails and the old file has data that is no longer mounted, it removes
// the old file.
func (c *Copy) save(now time.Time) {
	f := &c.file
	if f.opened.IsZero() || len(f.waiting) > 0 {
		return
	}

	began := time.Now()
	data, err := c.encode()
	f.encoding = time.Since(began)

	if err = cmp.Or(err, c.cfg.Writable()); err == nil {
		err = atomicfile.Replace(c.cfg.File, data, 0o600)
	}
	if err != nil {
		c.cfg.Log.Warn("the recent copy of mounted values cannot be saved", "file", c.cfg.File, "error", err)
		if f.outdated {
			_ = os.Remove(c.cfg.File) // the next save replaces it
		}
	}
	f.saved = now
	f.size = len(data)
	f.outdated = false
	f.urgent = false
}

// encode returns the content of the file. It needs no lock, because only this goroutine changes the logs.
func (c *Copy) encode() ([]byte, error) {
	head := image{Time: c.file.polled, Logs: len(c.logs), Outages: map[uint64][][3]int64{}}
	numbers := map[*model.Schema]int{}
	for path, list := range c.outages {
		hash := hashOf(path.String())
		for _, o := range list {
			head.Outages[hash] = append(head.Outages[hash], [3]int64{o.since, o.noticed, o.until})
		}
	}

	size := 0
	for _, l := range c.logs {
		size += len(l.data) + 200
		if _, known := numbers[l.schema]; !known {
			variables := make([]storedVariable, len(l.last))
			for i := range variables {
				variables[i] = storedOf(&l.schema.Variables[i])
			}
			numbers[l.schema] = len(head.Schemas)
			head.Schemas = append(head.Schemas, variables)
		}
	}

	packer, err := newPacker()
	if err != nil {
		return nil, err
	}

	data := bytes.NewBuffer(make([]byte, 0, size))
	out := gob.NewEncoder(data)
	err = out.Encode(&head)
	for path, l := range c.logs {
		stored := storedLog{ID: l.id, Path: hashOf(path.String()), Via: l.via, Schema: numbers[l.schema]}
		stored.setPoints(l, packer)
		err = cmp.Or(err, out.Encode(&stored))
		l.stored = true
	}
	return binary.BigEndian.AppendUint32(data.Bytes(), crc32.ChecksumIEEE(data.Bytes())), err
}

// discard removes the file of a copy that is switched off.
func (c *Copy) discard() {
	if err := os.Remove(c.cfg.File); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.cfg.Log.Warn("the recent copy of mounted values cannot be removed", "file", c.cfg.File, "error", err)
	}
	c.file = fileState{}
}
