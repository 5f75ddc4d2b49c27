package withdrawal

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

const (
	maxEntries = 1000 // of one request
	askTimeout = 10 * time.Second
)

// answer is what a provider says about some entries.
type answer struct {
	verdicts       []Verdict
	exportsChanged bool // if not, it has withdrawn nothing that it owns
	unasked        bool // it cannot be asked, and every verdict is Unchanged
}

// Confirmed reports for each entry below a mount whether the provider says that it was not withdrawn.
// A provider that cannot be asked confirms none.
func (s *Service) Confirmed(ctx context.Context, m *links.Mount, entries []Entry) ([]bool, error) {
	confirmed := make([]bool, 0, len(entries))
	for batch := range slices.Chunk(entries, maxEntries) {
		answer, err := s.ask(ctx, m, batch, 0)
		if err != nil {
			return nil, err
		}
		for _, v := range answer.verdicts {
			if v.State == Undecided {
				return nil, model.Errorf(model.KindUnavailable, "a node behind %s does not answer", m.Path)
			}
			confirmed = append(confirmed, !answer.unasked && !v.Withdrawn())
		}
	}
	return confirmed, nil
}

// ask returns the provider's answer for each entry below a mount.
func (s *Service) ask(ctx context.Context, m *links.Mount, entries []Entry, relays uint32) (answer, error) {
	if state := s.revocationOf(m); state != Unchanged {
		return answerForRevoked(m, state, entries, relays), nil
	}

	q := &linkv1.WithdrawnRequest{Relays: relays}
	for _, e := range entries {
		below, _ := m.Path.Below(e.Path)
		wire := &linkv1.StoredEntry{Path: below.String(), Kind: e.Kind, Name: e.Name, Sort: uint32(e.Sort), Withheld: uint32(e.Withheld)}
		if !e.Context.IsZero() {
			wire.Context = e.Context.String()
		}
		q.Entries = append(q.Entries, wire)
	}

	timeout := askTimeout
	if deadline, bounded := ctx.Deadline(); bounded {
		timeout = min(timeout, time.Until(deadline)*4/5)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	l := s.cfg.Links()
	who := l.PrincipalOf(access.Principal{Chain: access.Chain{Person: access.Person{Name: "history"}}})
	response, err := l.Hub.AskWithdrawn(ctx, m.Link, &linkv1.HistoryRequest{Principal: who, Export: m.Export, Limit: 1, Withdrawn: q})
	switch kind := model.KindOf(err); {
	case err != nil && kind != model.KindUnsupported && kind != model.KindDenied:
		return answer{}, err
	case len(response.GetWithdrawn().GetEntries()) != len(entries):
		return answer{verdicts: slices.Repeat([]Verdict{{State: Unchanged}}, len(entries)), unasked: true}, nil
	}

	found := answer{exportsChanged: response.GetWithdrawn().GetExportsChanged()}
	for i := range entries {
		found.verdicts = append(found.verdicts, decodeVerdict(response.GetWithdrawn(), i, entries[i].Context.Node == m.Peer()))
	}
	return found, nil
}

// answerForRevoked answers on behalf of a provider that has revoked the link.
func answerForRevoked(m *links.Mount, state State, entries []Entry, relays uint32) answer {
	found := answer{exportsChanged: true}
	for _, e := range entries {
		// A consumer of this node cannot tell a probe from the one that it replaced at the same path.
		below, _ := m.Path.Below(e.Path)
		isForeign := !e.Context.IsZero() && e.Context.Node != m.Peer()
		isOfReplacedProbe := isForeign && inOwnPlace(below)
		if state == Purged && relays > 0 && isOfReplacedProbe {
			found.verdicts = append(found.verdicts, Verdict{Withheld, 1})
		} else {
			found.verdicts = append(found.verdicts, Verdict{state, 1})
		}
	}
	return found
}

// Serve tells the consumer of a link what it has to hide or delete. For what this node has mounted
// itself, it also asks its own providers.
func (s *Service) Serve(ctx context.Context, name string, wire *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	q := wire.GetWithdrawn()
	if len(q.GetEntries()) > maxEntries || q.GetRelays() > access.MaxHops {
		return nil, model.Errorf(model.KindExhausted, "a request has at most %d entries, and passes at most %d nodes", maxEntries, access.MaxHops)
	}
	path, err := controller.LinksPath.Child(name)
	link, exists := s.cfg.Tree.Lookup(path)
	if err != nil || !exists {
		return nil, model.Errorf(model.KindDenied, "nothing is provided over this link")
	}
	granted, err := s.grantsOf(ctx, &link, func(g *grant) bool {
		return wire.GetExport() == g.Export.Name || wire.GetExport() == "" && g.Default
	})
	if err != nil {
		return nil, err
	}

	mounts := &Round{mounts: map[model.Path]*mountState{}}
	for _, m := range s.cfg.Links().AllMounts() {
		mounts.mounts[m.Path] = &mountState{Mount: m}
	}
	verdicts := make([]Verdict, len(q.GetEntries()))
	entries := map[*links.Mount][]Entry{}
	indexes := map[*links.Mount][]int{}
	for i, stored := range q.GetEntries() {
		e, err := decodeEntry(stored)
		if err != nil {
			return nil, err
		}
		verdicts[i], e.Path = granted.decide(s.cfg.Tree, e)

		switch m := mounts.MountOf(e.Path); {
		case m != nil:
			e.Withheld = max(e.Withheld, 1) - 1
			entries[m] = append(entries[m], e)
			indexes[m] = append(indexes[m], i)
		case verdicts[i].State == Covered && e.Withheld > 1 && !s.answersFor(&e):
			verdicts[i].State = Unchanged // the node that withheld it can no longer be asked
		}
	}

	var asking sync.WaitGroup
	for m := range entries {
		asking.Go(func() {
			provider, err := s.ask(ctx, m, entries[m], q.GetRelays()+1)
			if err != nil {
				provider.verdicts = make([]Verdict, len(entries[m]))
			}
			for n, i := range indexes[m] {
				verdicts[i] = combineVerdicts(verdicts[i], provider.verdicts[n], entries[m][n].Withheld+1)
			}
		})
	}
	asking.Wait()

	response := &linkv1.WithdrawnResponse{ExportsChanged: granted.changed || granted.purged}
	encodeVerdicts(verdicts, response)
	return &linkv1.HistoryResponse{Withdrawn: response}, nil
}

// answersFor reports whether this node owns an entry, or has it in its tree.
func (s *Service) answersFor(e *Entry) bool {
	if e.Context.IsZero() {
		return inOwnPlace(e.Path)
	}
	return e.Context.Node == s.cfg.ID || len(s.cfg.Tree.ByID(e.Context)) > 0
}

func decodeEntry(wire *linkv1.StoredEntry) (e Entry, err error) {
	e = Entry{Kind: wire.GetKind(), Name: wire.GetName(), Withheld: decodeDistance(wire.GetWithheld())}
	if wire.GetSort() <= uint32(model.EntryEvent) {
		e.Sort = model.EntrySort(wire.GetSort())
	}
	if e.Path, err = model.ParsePath(wire.GetPath()); err == nil && wire.GetContext() != "" {
		e.Context, err = model.ParseContextID(wire.GetContext())
	}
	return e, err
}
