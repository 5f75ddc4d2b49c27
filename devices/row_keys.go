package devices

import (
	"cmp"
	"slices"
)

// maxFormerRows is for how many removed rows of a table the segments stay reserved.
const maxFormerRows = 1000

// rowKey ties a segment to the name from which it was made. Its JSON form is stored.
type rowKey struct {
	Name    string `json:"name"`
	Segment string `json:"segment"`
}

// rowKeys are the keys of a table's present and former rows. History, limits and rights go by path, so
// a segment stays with its name across restarts, and after its row is gone. All methods accept nil.
type rowKeys struct {
	note     string
	all      []rowKey // oldest first
	segments map[string]string
	reserved map[string]bool
	stored   int // how many rows the table had at the start; their messages may be yet to come
	unsaved  bool
}

func (k *rowKeys) segmentOf(name string) (segment string, known bool) {
	if k != nil {
		segment, known = k.segments[name]
	}
	return segment, known
}

func (k *rowKeys) isReserved(segment string) bool { return k != nil && k.reserved[segment] }

func (k *rowKeys) add(name, segment string) {
	if _, known := k.segmentOf(name); k == nil || known {
		return
	}
	k.all = append(k.all, rowKey{name, segment})
	k.segments[name] = segment
	k.reserved[segment] = true
	k.unsaved = true
}

// Recall is Restore for the rows of a table, whose labels need not be their names. Their keys are a note
// of the device, which Save writes. Rows that a release without keys has made are recognized by their
// labels, if they are among rows.
func (n *Namer) Recall(device Publisher, table string, folder Publisher, rows []Row) {
	k := &rowKeys{note: "rows of " + table, segments: map[string]string{}, reserved: map[string]bool{}}
	var stored []rowKey
	ReadNote(device, k.note, &stored)
	for _, key := range stored {
		k.add(key.Name, key.Segment)
	}
	k.unsaved = false
	n.keys = k

	unkeyed := map[string][]string{} // segments by label
	children := StoredChildren(folder)
	k.stored = len(children)
	children = slices.DeleteFunc(children, func(c StoredChild) bool { return k.reserved[c.Segment] })
	for _, child := range children {
		unkeyed[child.Label] = append(unkeyed[child.Label], child.Segment)
	}
	for _, row := range rows {
		for _, segment := range unkeyed[cmp.Or(row.Label, row.Name)] {
			n.reserve(row.Name, segment)
		}
	}

	if slices.ContainsFunc(rows, func(row Row) bool { return row.Label != "" && row.Label != row.Name }) {
		return
	}
	for _, child := range children { // their labels may be their names
		n.reserve(child.Label, child.Segment)
	}
}

// Save stores the keys if there are new ones. A table whose names are all valid segments needs none.
func (n *Namer) Save(device Publisher) {
	k := n.keys
	if k == nil || !k.unsaved {
		return
	}
	k.unsaved = false

	surplus := len(k.all) - max(len(n.segments), k.stored) - maxFormerRows
	k.all = slices.DeleteFunc(k.all, func(key rowKey) bool {
		if surplus <= 0 || n.taken[key.Segment] {
			return false
		}
		surplus--
		delete(k.segments, key.Name)
		delete(k.reserved, key.Segment)
		return true
	})
	if slices.ContainsFunc(k.all, func(key rowKey) bool { return key.Name != key.Segment }) {
		WriteNote(device, k.note, k.all)
	}
}
