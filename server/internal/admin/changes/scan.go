package changes

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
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

	line     *line
	isNewest bool   // of its line
	undoneBy string // the entry that has taken it back, and stands
}

// isFinalRemoval reports whether the change has removed a context that has not been restored.
func (c *change) isFinalRemoval() bool { return c.Op == opRemove && c.isNewest && !c.line.exists() }

// line is a context together with those that undos have restored it from.
type line struct {
	key     string       // of the latest context
	path    model.Path   // where it is, or last was
	context tree.Context // its schema is nil if it is gone
	// superseded means that it is gone, and that another context has had its path since.
	superseded bool
}

func (l *line) exists() bool { return l.context.Schema != nil }

func (s *Service) idOf(key string) model.ContextID {
	id, _ := model.ParseContextID(s.cfg.ID.String() + "/" + key) // a damaged key finds no context
	return id
}

// scanner follows the log from the newest entry back, and so knows each entry's later fate.
type scanner struct {
	*Service
	lines    map[string]*line
	taken    map[model.Path]bool
	undoneBy map[string]string
}

// scan visits the entries, newest first, of the commits for which wanted is true. visit must not read the store.
func (s *Service) scan(ctx context.Context, wanted func(slot) bool, visit func(*change)) error {
	sc := &scanner{s, map[string]*line{}, map[model.Path]bool{}, map[string]string{}}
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
				visit(sc.follow(r, at, i))
			}
		}
		return nil
	})
}

func (sc *scanner) follow(r *record, at slot, index int) *change {
	e := &r.Entries[index]
	number := at.number - uint64(len(r.Entries)-1-index)
	c := &change{entry: e, record: r, at: at, index: index, id: r.idOf(sc.cfg.ID, number), time: at.time + model.Time(index), line: sc.lines[e.Context]}

	if c.line == nil {
		c.line, c.isNewest = sc.newLine(e), true
		sc.lines[e.Context] = c.line
	}
	if e.Restores != "" && sc.lines[e.Restores] == nil {
		sc.lines[e.Restores] = c.line
	}

	c.undoneBy = sc.undoneBy[c.id]
	if c.undoneBy == "" {
		for _, id := range e.Undoes {
			sc.undoneBy[id] = cmp.Or(sc.undoneBy[id], c.id)
		}
	}
	return c
}

func (sc *scanner) newLine(e *entry) *line {
	l := &line{key: e.Context, path: e.Path}
	if c, there := sc.own(sc.idOf(e.Context)); there {
		l.context, l.path = c, c.Path
		return l
	}

	_, occupied := sc.cfg.Tree.Lookup(l.path)
	l.superseded = occupied || sc.taken[l.path]
	sc.taken[l.path] = true
	return l
}

// since returns a test for scan that passes the oldest commit of a batch and all later ones, and none
// if the log lacks the batch. It decodes nothing, because every node is asked for every ID.
func (s *Service) since(ctx context.Context, batch string) (wanted func(slot) bool, err error) {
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
