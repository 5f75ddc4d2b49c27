package changes

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// maxEntrySpread is how much later than their commit the entries of one record can be; see change.time.
const maxEntrySpread = model.Time(time.Millisecond)

// change is an entry, with what later entries and the tree say about it.
type change struct {
	*entry
	record *record
	at     slot
	index  int
	id     string
	time   model.Time // one nanosecond apart for the entries of a commit, so that a time can end a page

	lineage  *lineage
	isNewest bool   // it is the newest change of its lineage
	undoneBy string // the ID of the entry that undid it, unless that was undone too
}

// isFinalRemoval reports whether the change has removed a context that has not been restored.
func (c *change) isFinalRemoval() bool { return c.Op == opRemove && c.isNewest && !c.lineage.exists() }

// lineage is a context together with its predecessors: the removed contexts from which undos restored it.
type lineage struct {
	key     string       // of the latest context
	path    model.Path   // where it is, or last was
	context tree.Context // its schema is nil if it is gone
	// superseded means that it is gone, and that another context has had its path since.
	superseded bool
	// renamed has the moves of folders since it was removed, newest first.
	renamed []references.Move
}

// relocate returns where a path of the time of a context's removal is, after the later moves of folders.
// Every path has one, which router.Relocate is told.
func (l *lineage) relocate(path model.Path) (model.Path, bool) {
	for _, move := range slices.Backward(l.renamed) {
		if to, inside := move.NewPath(path); inside && path != move.From {
			path = to
		}
	}
	return path, true
}

func (l *lineage) exists() bool { return l.context.Schema != nil }

func (s *Service) idOf(key string) model.ContextID {
	id, _ := model.ParseContextID(s.cfg.ID.String() + "/" + key) // a damaged key finds no context
	return id
}

// scanner reads the log from the newest entry back, and so knows what happened after each entry.
type scanner struct {
	*Service
	lineages map[string]*lineage
	taken    map[model.Path]bool // paths of the removed contexts seen so far
	undoneBy map[string]string
	renamed  []references.Move // the moves of folders seen so far
}

// scan visits the entries, newest first, of the commits for which wanted is true. visit must not read the store.
func (s *Service) scan(ctx context.Context, wanted func(slot) bool, visit func(*change)) error {
	sc := &scanner{Service: s, lineages: map[string]*lineage{}, taken: map[model.Path]bool{}, undoneBy: map[string]string{}}
	return s.log.newestFirst(ctx, func(at slot, document []byte) error {
		if !wanted(at) {
			return nil
		}
		r := &record{}
		if err := decode(document, r); err != nil {
			return err
		}
		for i := range slices.Backward(r.Entries) {
			if r.Entries[i].Op != "" {
				r.Entries[i].migrate()
				visit(sc.changeAt(r, at, i))
			}
		}
		return nil
	})
}

// changeAt returns the change for an entry, and updates the lineages and undo links for older entries.
func (sc *scanner) changeAt(r *record, at slot, index int) *change {
	e := &r.Entries[index]
	number := at.number - uint64(len(r.Entries)-1-index)
	c := &change{entry: e, record: r, at: at, index: index, id: r.idOf(sc.cfg.ID, number), time: at.time + model.Time(index), lineage: sc.lineages[e.Context]}

	if c.lineage == nil {
		c.lineage, c.isNewest = sc.newLineage(e), true
		sc.lineages[e.Context] = c.lineage
	}
	if e.Restores != "" && sc.lineages[e.Restores] == nil {
		sc.lineages[e.Restores] = c.lineage
	}

	if e.Op == opMove && e.Kind == controller.KindFolder && len(e.Items) > 0 {
		from, _ := e.Items[0].Old.Ref()
		sc.renamed = append(sc.renamed, references.Move{From: from.Path, To: e.Path})
	}

	c.undoneBy = sc.undoneBy[c.id]
	if c.undoneBy == "" {
		for _, id := range e.Undoes {
			sc.undoneBy[id] = cmp.Or(sc.undoneBy[id], c.id)
		}
	}
	return c
}

func (sc *scanner) newLineage(e *entry) *lineage {
	l := &lineage{key: e.Context, path: e.Path}
	if c, there := sc.ownContext(sc.idOf(e.Context)); there {
		l.context, l.path = c, c.Path
		return l
	}

	l.renamed = sc.renamed
	l.path, _ = l.relocate(l.path)
	_, occupied := sc.cfg.Tree.Lookup(l.path)
	l.superseded = occupied || sc.taken[l.path]
	sc.taken[l.path] = true
	return l
}

// fromBatchOn returns a filter for scan that passes the oldest commit of a batch and all later ones, and
// none if the log lacks the batch. It decodes nothing, because every node is asked for every ID.
func (s *Service) fromBatchOn(ctx context.Context, batch string) (wanted func(slot) bool, err error) {
	var oldest uint64
	head := []byte(`{"batch":"` + batch + `"`)
	err = s.log.newestFirst(ctx, func(at slot, document []byte) error {
		if bytes.HasPrefix(document, head) {
			oldest = at.number
		}
		return nil
	})
	return func(at slot) bool { return oldest != 0 && at.number >= oldest }, err
}
