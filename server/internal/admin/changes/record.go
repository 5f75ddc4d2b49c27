package changes

import (
	"context"
	"encoding/json"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// commitMargin is the space that a commit keeps free for the encryption of its secrets.
const commitMargin = 2 << 20

// Record adds what a request's commit replaces to that commit. The caller must call finish after it.
// Recording never makes a commit too large: the values are left out instead, and the list says so.
func (s *Service) Record(ctx context.Context, who access.Principal, q *router.Request, commit *store.Commit) (finish func(committed bool), err error) {
	if !q.Manager.IsZero() || !s.isRecording() {
		return func(bool) {}, nil
	}

	release, err := s.locks.acquire(ctx, s.contextsIn(commit.Changes))
	if err != nil {
		return nil, err
	}
	d := s.describe(ctx, commit.Changes)
	if len(d.entries) == 0 {
		return func(bool) { release() }, nil
	}

	_, source := batchid.Of(q.ID)
	r := &record{
		Batch: batchOf(s.personOf(who), q.ID, commit.Time), Who: audit.Text(auth.Actor(ctx, who)), Source: source,
		Moved: len(q.Edits) == 1 && q.Edits[0].Op == controller.OpMove, Entries: d.entries,
		Enforced: source == batchid.Assignment && string(q.Document) == batchid.Enforced,
	}
	restored := s.linkToUndone(r.Entries, q.Edits, commit)
	size := s.attach(commit, r, d.secrets)

	return func(committed bool) {
		release()
		if !committed {
			return
		}
		if s.size.Add(size) > s.maxBytes.Load() {
			controller.Signal(s.wake)
		}
		s.relearn(ctx, restored)
	}, nil
}

// personOf names a user as every node does.
func (s *Service) personOf(who access.Principal) access.Person {
	person := who.Chain.Person
	if who.Link == "" {
		person.Node = s.cfg.Name
	}
	return person
}

// contextsIn returns the existing contexts whose values some changes replace.
func (s *Service) contextsIn(changes []store.Change) (ids []model.ContextID) {
	for _, change := range changes {
		switch c := change.(type) {
		case store.Set:
			ids = append(ids, c.Target.ID)
		case store.Move:
			if !c.Target.ID.IsZero() {
				ids = append(ids, c.Target.ID)
			}
		case store.Remove:
			for _, gone := range s.removedBy(c) {
				ids = append(ids, gone.ID)
			}
		}
	}
	return ids
}

// attach adds a record and its secrets to a commit, and returns the space that the record takes.
func (s *Service) attach(commit *store.Commit, r *record, secrets map[int]*replacedSecrets) int64 {
	probe := store.Commit{Class: store.ClassPeople, Changes: commit.Changes}
	used, err := probe.Validate()
	if err != nil {
		return 0 // the commit is refused anyway
	}
	space := min(store.MaxCommitBytes-commitMargin-used, int(s.maxBytes.Load()/2))

	var sealed []byte
	if len(secrets) > 0 {
		sealed = encode(secrets)
	}
	document := encode(r)
	if len(document)+len(sealed) > space {
		sealed = nil
		document = r.withoutValues(space)
	}

	at := slot{s.number.Add(uint64(len(r.Entries))), commit.Time}
	records := s.log.put(at, document)
	commit.Changes = slices.Concat(commit.Changes, records, s.secrets.put(at, sealed))
	return sizeOf(len(records), len(document))
}

// withoutValues encodes a record that has only names, and as many of its last entries as fit. The last
// entry of a removal is the root of what it removes.
func (r *record) withoutValues(space int) []byte {
	for i := range r.Entries {
		e := &r.Entries[i]
		e.TooLarge = true
		e.Learned = nil
		e.TaggedParts = nil
		e.Written = model.Typed{}
		for j := range e.Items {
			if it := &e.Items[j]; slices.Contains(subjectSettings, it.Name) && access.HasSubject(e.Kind) {
				continue // this setting decides who may see the entry
			}
			e.Items[j].Old, e.Items[j].New = model.Typed{}, model.Typed{}
		}
	}

	document := encode(r)
	for len(document) > space && len(r.Entries) > 1 {
		r.Entries = r.Entries[len(r.Entries)/2:]
		document = encode(r)
	}
	return document
}

func encode(v any) []byte {
	encoded, _ := json.Marshal(v) // values, paths and names always encode
	return encoded
}

func decode(document []byte, into any) error {
	if err := json.Unmarshal(document, into); err != nil {
		return model.Errorf(model.KindCorrupt, "a stored change is damaged: %w", err)
	}
	return nil
}

// linkToUndone records in the entries of an undo which entries they undo, and adds the extra changes
// that restored contexts need. It returns what the checks had learned of the restored devices.
func (s *Service) linkToUndone(entries []entry, edits []router.Edit, commit *store.Commit) map[model.Path][]byte {
	type target struct {
		op   string
		path model.Path
	}
	steps := map[target]*step{}
	for i := range edits {
		if st, isUndo := edits[i].Undo.(*step); isUndo {
			steps[target{st.Op, st.Path}] = st
		}
	}

	learned, devices := map[model.Path][]byte{}, map[model.ContextID]bool{}
	for i := range entries {
		e := &entries[i]
		st := steps[target{e.Op, e.Path}]
		if st == nil {
			continue
		}
		e.Undoes = st.Undoes
		if e.Op == opCreate {
			e.Restores, learned[e.Path] = st.lineageKey, st.removal.Learned
			commit.Changes = append(commit.Changes, s.extraRestoreChanges(st, s.idOf(e.Context))...)
		}
		if e.Op == opCreate && !st.restores.IsZero() {
			devices[st.restores] = true
		}
	}
	s.expectParts(devices)
	return learned
}

// relearn gives restored devices what their checks had learned.
func (s *Service) relearn(ctx context.Context, devices map[model.Path][]byte) {
	for path, learned := range devices {
		c, there := s.cfg.Tree.Lookup(path)
		if !there || len(learned) == 0 {
			continue
		}
		if err := s.cfg.Checks.Relearn(context.WithoutCancel(ctx), &c, learned); err != nil {
			s.cfg.Log.Warn("the checks of a restored device must learn its parts again", "path", path, "error", err)
		}
	}
}
