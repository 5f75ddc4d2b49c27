package withdrawal

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/links"
)

const (
	maxEntries = 1000 // of one request
	askWithin  = 10 * time.Second
)

const (
	undecided = linkv1.Retention_RETENTION_UNSPECIFIED
	keep      = linkv1.Retention_RETENTION_KEEP
	erase     = linkv1.Retention_RETENTION_DELETE
)

// ask returns the provider's answer for each entry below a mount.
func (s *Service) ask(ctx context.Context, m *links.Mount, entries []Entry, relays uint32) (*linkv1.WithdrawnResponse, error) {
	answer, err := s.askProvider(ctx, m, entries, relays)
	if answer == nil && err == nil {
		return forAll(entries, keep), nil
	}
	return answer, err
}

func forAll(entries []Entry, r linkv1.Retention) *linkv1.WithdrawnResponse {
	return &linkv1.WithdrawnResponse{Entries: slices.Repeat([]linkv1.Retention{r}, len(entries)), ExportsChanged: r == erase}
}

// Confirmed reports for each entry below a mount whether the provider says that it was not withdrawn.
// An older release confirms none.
func (s *Service) Confirmed(ctx context.Context, m *links.Mount, entries []Entry) ([]bool, error) {
	confirmed := make([]bool, len(entries))
	for first := 0; first < len(entries); first += maxEntries {
		answer, err := s.askProvider(ctx, m, entries[first:min(first+maxEntries, len(entries))], 0)
		if err != nil {
			return nil, err
		}
		for i, retention := range answer.GetEntries() {
			if retention == undecided {
				return nil, model.Errorf(model.KindUnavailable, "a node behind %s does not answer", m.Path)
			}
			confirmed[first+i] = retention == keep
		}
	}
	return confirmed, nil
}

// askProvider is ask, but returns nil for an older release.
func (s *Service) askProvider(ctx context.Context, m *links.Mount, entries []Entry, relays uint32) (*linkv1.WithdrawnResponse, error) {
	if s.isRevoked(m) {
		return forAll(entries, erase), nil
	}

	q := &linkv1.WithdrawnRequest{Relays: relays}
	for _, e := range entries {
		below, _ := m.Path.Below(e.Path)
		wire := &linkv1.StoredEntry{Path: below.String(), Kind: e.Kind, Name: e.Name, Sort: uint32(e.Sort)}
		if !e.Context.IsZero() {
			wire.Context = e.Context.String()
		}
		q.Entries = append(q.Entries, wire)
	}

	within := askWithin
	if deadline, bounded := ctx.Deadline(); bounded {
		within = min(within, time.Until(deadline)*4/5)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()

	// With a principal and a limit, 0.2.0 and 0.3.0 take it for a request for no series.
	l := s.cfg.Links()
	who := l.PrincipalOf(access.Principal{Chain: access.Chain{Person: access.Person{Name: "history"}}})
	answer, err := l.Hub.AskWithdrawn(ctx, m.Link, &linkv1.HistoryRequest{Principal: who, Export: m.Export, Limit: 1, Withdrawn: q})
	switch kind := model.KindOf(err); {
	case err != nil && kind != model.KindUnsupported && kind != model.KindDenied:
		return nil, err
	case len(answer.GetWithdrawn().GetEntries()) != len(entries):
		return nil, nil
	}
	return answer.GetWithdrawn(), nil
}

// Serve tells the consumer of a link what it has to delete. For what this node still exports but has
// mounted itself, it asks its own providers.
func (s *Service) Serve(ctx context.Context, link string, wire *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	q := wire.GetWithdrawn()
	if len(q.GetEntries()) > maxEntries || q.GetRelays() > access.MaxHops {
		return nil, model.Errorf(model.KindExhausted, "a request has at most %d entries, and passes at most %d nodes", maxEntries, access.MaxHops)
	}
	granted, err := s.grantsOf(ctx, link, wire.GetExport())
	if err != nil {
		return nil, err
	}

	mounts := &Round{mounts: map[model.Path]*progress{}}
	for _, m := range s.cfg.Links().AllMounts() {
		mounts.mounts[m.Path] = &progress{Mount: m}
	}
	answer := &linkv1.WithdrawnResponse{ExportsChanged: granted.changed}
	entries := map[*links.Mount][]Entry{}
	indexes := map[*links.Mount][]int{}
	for i, stored := range q.GetEntries() {
		e, err := decodeEntry(stored)
		if err != nil {
			return nil, err
		}
		retention, path := granted.decide(s.cfg.Tree, e)
		if m := mounts.MountOf(path); m != nil {
			e.Path, retention = path, undecided
			entries[m] = append(entries[m], e)
			indexes[m] = append(indexes[m], i)
		}
		answer.Entries = append(answer.Entries, retention)
	}

	var asking sync.WaitGroup
	for m := range entries {
		asking.Go(func() {
			theirs, _ := s.ask(ctx, m, entries[m], q.GetRelays()+1) // without an answer they stay undecided
			for n, retention := range theirs.GetEntries() {
				answer.Entries[indexes[m][n]] = retention
			}
		})
	}
	asking.Wait()
	return &linkv1.HistoryResponse{Withdrawn: answer}, nil
}

func decodeEntry(wire *linkv1.StoredEntry) (e Entry, err error) {
	e = Entry{Kind: wire.GetKind(), Name: wire.GetName()}
	if wire.GetSort() <= uint32(model.EntryEvent) {
		e.Sort = model.EntrySort(wire.GetSort())
	}
	if e.Path, err = model.ParsePath(wire.GetPath()); err == nil && wire.GetContext() != "" {
		e.Context, err = model.ParseContextID(wire.GetContext())
	}
	return e, err
}
