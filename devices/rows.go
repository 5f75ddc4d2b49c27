package devices

import (
	"cmp"
	"hash/maphash"
	"slices"

	"banyan/model"
)

// FolderSchema is the schema of a context that only groups a device's children.
var FolderSchema = &model.Schema{Kind: "folder", Description: "Holds other contexts."}

// Row is one of a device's many similar parts: a disk, an interface, a table row.
type Row struct {
	Name   string // identifies it across polls; its segment is derived from this
	Label  string // display name; defaults to Name
	Schema *model.Schema
	Labels string // of a Prometheus series, see SeriesChild; otherwise empty
}

// Rows keeps a folder of children in step with a changing list. An item keeps its context as long
// as it is listed, also across restarts, and a new item never inherits the context of a removed
// one. Only polls may use Rows, and it lives as long as its device.
type Rows struct {
	Segment, Label string // path segment and label of the folder
	// Compact saves memory where there are many small folders that rarely change: the indexes by name
	// are dropped after Place, and rebuilt when the rows differ.
	Compact bool

	folder Publisher
	namer  Namer
	placed map[string]placedRow
	packed []packedRow // with Compact, the rows of the last Place instead of namer and placed
	begun  bool        // the first Place has removed leftover children

	dropped bool // Rename has left children to be removed
	adopted bool // the driver knows its rows by their labels, and needs no keys
}

type placedRow struct {
	digest rowDigest
	to     Publisher
}

// rowDigest is compared to detect that a row's child must be updated. It holds a hash of the label
// and the series labels instead of the texts, because the node has its own copy of them.
type rowDigest struct {
	schema *model.Schema
	texts  uint64
}

// digestSeed is random, so that a device cannot choose two texts with the same digest.
var digestSeed = maphash.MakeSeed()

func (r Row) digest() rowDigest {
	return rowDigest{r.Schema, maphash.Comparable(digestSeed, [2]string{cmp.Or(r.Label, r.Name), r.Labels})}
}

type packedRow struct {
	placedRow
	name, segment string
}

// pack replaces the indexes by a list of the rows that were just placed.
func (r *Rows) pack(rows []Row, segments []string) {
	r.packed = make([]packedRow, len(rows))
	for i, row := range rows {
		r.packed[i] = packedRow{r.placed[row.Name], row.Name, segments[i]}
	}
	r.namer = Namer{}
	r.placed = nil
}

// unpack rebuilds the indexes, if they were dropped.
func (r *Rows) unpack() {
	if r.packed == nil {
		return
	}

	r.placed = make(map[string]placedRow, len(r.packed))
	for _, row := range r.packed {
		r.placed[row.name] = row.placedRow
		r.namer.assign(row.name, row.segment)
	}
	r.packed = nil
}

func (p packedRow) matches(row Row) bool { return p.name == row.Name && p.digest == row.digest() }

// Place creates missing children, removes those that are not listed, and returns each row's
// publisher in the order of rows. Rows with the same name share one child.
func (r *Rows) Place(publish Publisher, rows []Row) ([]Publisher, error) {
	if err := r.Open(publish); err != nil {
		return nil, err
	}

	to := make([]Publisher, len(rows))
	if r.packed != nil && slices.EqualFunc(r.packed, rows, packedRow.matches) {
		for i := range to {
			to[i] = r.packed[i].to
		}
		return to, nil
	}

	r.unpack()
	if !r.Compact && !r.adopted && r.namer.keys == nil {
		r.namer.Recall(publish, r.Segment, r.folder, rows)
	}
	segments := r.assignSegments(rows)
	r.namer.Save(publish)
	for i, row := range rows {
		known, there := r.placed[row.Name]
		if digest := row.digest(); !there || known.digest != digest {
			child, err := SeriesChild(r.folder, segments[i], cmp.Or(row.Label, row.Name), row.Schema, row.Labels)
			if err != nil {
				return nil, err
			}
			known = placedRow{digest, child}
			r.placed[row.Name] = known
		}
		to[i] = known.to
	}

	if r.Compact {
		r.pack(rows, segments)
	}
	return to, nil
}

// Open requests the folder's context, as the first Place otherwise does. Folders that are all opened
// before any of them is placed are created in one step.
func (r *Rows) Open(publish Publisher) error {
	if r.folder != nil {
		return nil
	}

	if err := r.open(publish); err != nil {
		return err
	}
	if r.Compact { // the labels of such rows are their names
		r.namer.Restore(r.folder)
	}
	return nil
}

func (r *Rows) open(publish Publisher) error {
	folder, err := publish.Child(r.Segment, r.Label, FolderSchema)
	if err == nil {
		r.folder, r.placed = folder, map[string]placedRow{}
	}
	return err
}

// Adopt returns the children from an earlier run, and takes the label of each as its name, whatever
// its segment. It is for drivers that use Rename, and must come before the first Place.
func (r *Rows) Adopt(publish Publisher) ([]StoredChild, error) {
	if err := r.open(publish); err != nil {
		return nil, err
	}
	r.adopted = true
	var adopted []StoredChild
	for _, child := range StoredChildren(r.folder) {
		if _, twice := r.namer.segments[child.Label]; !twice {
			r.namer.assign(child.Label, child.Segment)
			adopted = append(adopted, child)
		}
	}
	return adopted, nil
}

// Rename maps the current name of each row to its name in the next Place. Renamed rows keep their
// children. A row that is not in the map loses its child, even if another row takes its name.
func (r *Rows) Rename(names map[string]string) {
	r.unpack()
	namer, placed := Namer{}, make(map[string]placedRow, len(names))
	for name, segment := range r.namer.segments {
		row, there := r.placed[name]
		to, stays := names[name]
		if !stays {
			r.dropped = r.dropped || there
			continue
		}
		namer.assign(to, segment)
		if there {
			placed[to] = row
		}
	}
	r.namer, r.placed = namer, placed
}

// assignSegments assigns each row its segment. It removes the children of rows that have
// disappeared, before a new row can reuse their segment.
func (r *Rows) assignSegments(rows []Row) (segments []string) {
	here := make(map[string]bool, len(rows))
	for _, row := range rows {
		here[row.Name] = true
	}
	gone := r.dropped
	for name := range r.placed {
		if !here[name] {
			delete(r.placed, name)
			gone = true
		}
	}
	r.namer.Forget(func(name string) bool { return here[name] })
	segments = make([]string, len(rows))
	var stay []string // rows to keep: at first all, as they may exist from an earlier run; later those already placed
	for i, row := range rows {
		segments[i] = r.namer.Segment(row.Name)
		if _, placed := r.placed[row.Name]; placed || !r.begun {
			stay = append(stay, segments[i])
		}
	}
	if gone || !r.begun {
		r.folder.Keep(stay)
	}
	r.begun, r.dropped = true, false
	return segments
}

// SegmentOf is the path segment of a row that was placed under this name.
func (r *Rows) SegmentOf(name string) string {
	r.unpack()
	return r.namer.Segment(name)
}
