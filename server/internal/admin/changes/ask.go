package changes

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"

	"golang.org/x/sync/errgroup"
)

const (
	fieldQuery, fieldAnswer = "question", "answer"

	askTimeout        = 20 * time.Second
	maxConcurrentAsks = 32
	// maxAnswerBytes limits the text of one node's answer. Compressed, it must fit into one value.
	maxAnswerBytes = 16 << 20
	maxPaths       = 200
	maxDetail      = 300
)

// gather answers a query from this node's log, and from the nodes that are mounted at its paths. Each
// node on the way filters the next one's answer by its own rules and exports.
func (s *Service) gather(ctx context.Context, who access.Principal, q *query) (*answer, error) {
	v := s.viewerFor(who)
	all := &answer{}
	if v.sharing != nil && len(v.sharing.exports) == 0 {
		all.Gaps = []gap{{Node: s.cfg.Name, Cause: causeNotShared, Detail: v.sharing.refusing}}
		return all, nil
	}

	if slices.ContainsFunc(q.Paths, func(path model.Path) bool { return !s.cfg.Links.Mounted(path) }) {
		var err error
		if all, err = s.answerOwn(ctx, v, q); err != nil {
			return nil, err
		}
	}

	var below answer
	for _, a := range s.askMounts(ctx, v, q) {
		below.Rows = append(below.Rows, a.Rows...)
		below.Gaps = append(below.Gaps, a.Gaps...)
		below.Next = max(below.Next, a.Next)
	}
	v.filterRemote(&below, q)
	if q.Do == doPlan {
		s.refuseEnforced(v, below.Rows)
	}

	all.Rows = append(all.Rows, below.Rows...)
	all.Next = max(all.Next, below.Next)
	all.Gaps = slices.Concat(all.Gaps, below.Gaps, v.gaps())
	if q.Do == doList {
		all.truncate(q.Limit)
	}
	return all, nil
}

func (s *Service) answerOwn(ctx context.Context, v *viewer, q *query) (*answer, error) {
	switch q.Do {
	case doList:
		return s.list(ctx, v, q)
	case doDrop:
		return s.dropSecrets(ctx, v, q)
	case doPlan:
		steps, err := s.plan(ctx, v, q)
		a := &answer{}
		for _, st := range steps {
			a.Rows = append(a.Rows, s.shorten(st.row, maxListedValue))
		}
		return a, err
	}
	return nil, model.Errorf(model.KindUnsupported, "this version cannot do %.40q with changes", q.Do)
}

// askMounts returns the answers of the mounts that a query concerns, in the order of their paths.
func (s *Service) askMounts(ctx context.Context, v *viewer, q *query) []*answer {
	timeout := askTimeout
	if deadline, limited := ctx.Deadline(); limited {
		timeout = min(timeout, time.Until(deadline)*4/5) // leave time to report which node did not answer
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	mounts := slices.DeleteFunc(s.cfg.Links.AllMounts(), func(m *links.Mount) bool {
		return len(pathsIn(m.Path, q.Paths)) == 0 || slices.Contains(q.Via, m.Peer()) || !v.decider.MayMatchBelow(v.who, m.Path)
	})
	slices.SortFunc(mounts, func(a, b *links.Mount) int { return a.Path.Compare(b.Path) })

	answers := make([]*answer, len(mounts))
	var group errgroup.Group
	group.SetLimit(maxConcurrentAsks)
	for i, m := range mounts {
		group.Go(func() error {
			a, err := s.ask(ctx, v.who, m, *q)
			if err != nil {
				a = &answer{Gaps: []gap{gapOf(m, err)}}
			}
			answers[i] = a
			return nil
		})
	}
	_ = group.Wait() // a failure is a gap
	return answers
}

// pathsIn returns the parts of the subtrees at paths that lie within root, relative to root.
func pathsIn(root model.Path, paths []model.Path) (inside []model.Path) {
	for _, path := range paths {
		if path.Contains(root) {
			return []model.Path{model.Root}
		}
		if rest, below := root.Below(path); below {
			inside = append(inside, rest)
		}
	}
	return inside
}

func gapOf(m *links.Mount, err error) gap {
	g := gap{Path: m.Path, Node: m.Link, Cause: causeUnreachable, Detail: controller.Clip(err.Error(), maxDetail)}
	if model.KindOf(err) == model.KindNotFound { // an outdated node reports the function as missing
		g.Cause, g.Detail = causeTooOld, ""
	}
	return g
}

// ask sends a query to one mount, and translates the answer to this node's paths.
func (s *Service) ask(ctx context.Context, who access.Principal, m *links.Mount, q query) (*answer, error) {
	q.Paths = pathsIn(m.Path, q.Paths)
	q.Via = append(slices.Clip(q.Via), s.cfg.ID)
	response, err := s.cfg.Router.PassOn(ctx, who, m.Path, router.FunctionChanges, model.Argument{Name: fieldQuery, Value: model.Bytes(encode(q))})
	if err != nil {
		return nil, err
	}

	a := &answer{}
	plain, err := gzip.NewReader(bytes.NewReader(controller.ArgumentsOf(response.Results)[fieldAnswer].Bytes()))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(plain, maxAnswerBytes)).Decode(a)
	}
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "its answer cannot be read")
	}

	a.relocate(joinedTo(m.Path), m.Path) // so that a node cannot report changes outside its mount
	s.applyFormerMountPoint(m, a.Rows)
	return a, nil
}

func joinedTo(root model.Path) func(model.Path) (model.Path, bool) {
	return func(path model.Path) (model.Path, bool) {
		joined, err := root.Join(path)
		return joined, err == nil
	}
}

// applyFormerMountPoint corrects Then in the rows that date from before the mount was moved.
func (s *Service) applyFormerMountPoint(m *links.Mount, rows []row) {
	periods := s.exports.of(m.ID)
	for i := 0; i < len(rows) && len(periods) > 1; i++ {
		point := periods[max(0, periodAt(periods, rows[i].Time))].Terms.Path
		rest, _ := m.Path.Below(rows[i].Then)
		if former, err := point.Join(rest); err == nil {
			rows[i].Then = former
		}
	}
}

// Serve answers the query of a consumer, whose paths are relative to root.
func (s *Service) Serve(ctx context.Context, who access.Principal, root model.Path, arguments []model.Argument) ([]model.Argument, error) {
	q := &query{}
	if err := json.Unmarshal(controller.ArgumentsOf(arguments)[fieldQuery].Bytes(), q); err != nil {
		return nil, model.Errorf(model.KindInvalid, "the query for changes is malformed")
	}
	if err := q.check(); err != nil {
		return nil, err
	}
	for i, path := range q.Paths {
		var err error
		if q.Paths[i], err = root.Join(path); err != nil {
			return nil, err
		}
	}

	a, err := s.gather(ctx, who, q)
	if err != nil {
		return nil, err
	}
	a.relocate(root.Below, model.Root)
	packed, err := a.pack(q.Do == doList)
	return []model.Argument{{Name: fieldAnswer, Value: model.Bytes(packed)}}, err
}

func (q *query) check() error {
	switch {
	case len(q.Paths) == 0 || len(q.Paths) > maxPaths:
		return model.Errorf(model.KindInvalid, "a query for changes has 1 to %d paths", maxPaths)
	case q.Do == doList && (q.Limit < 1 || q.Limit > maxLimit):
		return model.Errorf(model.KindInvalid, "limit must be between 1 and %d", maxLimit)
	case q.Do == doPlan || q.ID != "":
		return checkID(q.ID)
	}
	return nil
}

// pack compresses an answer. A list that does not fit is cut, and continues on the next page.
func (a *answer) pack(isList bool) ([]byte, error) {
	for {
		plain := encode(a)
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(plain) // a buffer does not fail
		_ = w.Close()

		switch {
		case len(plain) <= maxAnswerBytes && packed.Len() <= model.MaxValueBytes:
			return packed.Bytes(), nil
		case !isList || len(a.Rows) < 2:
			return nil, &model.Error{Kind: model.KindExhausted, Detail: "the answer is too large for a link", Remedy: "give a path that selects a part of it"}
		}
		a.truncate(len(a.Rows) / 2)
	}
}
