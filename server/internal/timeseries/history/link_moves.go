package history

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"

	"golang.org/x/sync/errgroup"
)

// maxMovesListed bounds the moves in one answer over a link, as does maxChangedBytes. The latest are sent.
const maxMovesListed = 20_000

// Moves returns where the contexts at and below a path, own and mounted, have been since a time. It checks no
// rights, so the paths must not be shown. partial means that a node which is linked did not list all its moves.
func (h *History) Moves(ctx context.Context, below model.Path, since time.Time) (past references.Past, partial bool, err error) {
	moves, partial, err := h.listMoves(ctx, nodeItself, below, &linkv1.MovesRequest{Since: max(0, since.UnixMilli())})
	return references.NewPast(moves), partial, err
}

// listMoves returns this node's moves, and those of the mounts that concern a path. For a consumer, it skips the mounts that are hidden.
func (h *History) listMoves(ctx context.Context, who access.Principal, below model.Path, q *linkv1.MovesRequest) (all []references.Done, partial bool, err error) {
	own, err := h.cfg.Router.Moves(ctx, model.TimeOf(time.UnixMilli(q.GetSince())))
	if err != nil {
		return nil, false, err
	}
	ofSites := references.NewPast(slices.DeleteFunc(slices.Clone(own), func(m references.Done) bool { return m.Kind != "" }))
	overlaps := func(path model.Path) bool { return path.Contains(below) || below.Contains(path) }
	via := append(slices.Clip(q.GetVia()), h.cfg.ID.String())

	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(listedAtOnce)
	for _, m := range h.cfg.Links().AllMounts() {
		handedOver := func(move references.Done) bool { return m.Path.Contains(move.From) && overlaps(move.To) }
		concerned := overlaps(m.Path) || slices.ContainsFunc(own, handedOver)
		isExported := func() bool { return who.Link == "" || h.seesAnyOf(who, m.Path) }
		if !concerned || slices.Contains(via, m.Peer().String()) || !isExported() {
			continue
		}
		group.Go(func() error {
			relative, inside := m.Path.Below(below)
			if !inside {
				relative = model.Root
			}
			found, lacking := h.askMoves(ctx, m.MountPoint, &linkv1.MovesRequest{Below: relative.String(), Since: q.GetSince(), Via: via})
			mu.Lock()
			defer mu.Unlock()
			partial = partial || lacking
			for _, move := range found { // the mount may have had another path then
				move.From, move.To = ofSites.PathAt(move.From, move.At), ofSites.PathAt(move.To, move.At)
				all = append(all, move)
			}
			return ctx.Err()
		})
	}
	err = group.Wait()
	return append(all, own...), partial, err
}

// askMoves asks the provider of a mount. One that is down is not partial, since reading its history says so.
func (h *History) askMoves(ctx context.Context, point router.MountPoint, q *linkv1.MovesRequest) (found []references.Done, partial bool) {
	answer, err := h.exchange(ctx, nodeItself, point, &linkv1.HistoryRequest{Moves: q, Limit: 1})
	if kind := model.KindOf(err); err != nil {
		return nil, kind != model.KindUnavailable && kind != model.KindUnsupported
	}
	for _, wire := range answer.GetMoves().GetMoves() {
		from, badFrom := pathBelow(point.Path, wire.GetFrom())
		to, badTo := pathBelow(point.Path, wire.GetTo())
		validPaths := badFrom == nil && badTo == nil && from != point.Path && to != point.Path
		if !validPaths || wire.GetTime() < 1 || wire.GetTime() > maxTime {
			return nil, true
		}
		found = append(found, references.Done{From: from, To: to, At: model.TimeOf(time.UnixMilli(wire.GetTime())), Kind: wire.GetKind()})
	}
	return found, answer.GetMoves().GetPartial()
}

// serveMoves lists the moves within an export. A move is sent only if both of its paths are visible, and
// so is what has become of them: the former names of a hidden device are hidden too.
func (h *History) serveMoves(ctx context.Context, who access.Principal, root model.Path, q *linkv1.MovesRequest) (*linkv1.HistoryResponse, error) {
	below, err := pathBelow(root, q.GetBelow())
	if err != nil {
		return nil, err
	}
	if q.GetSince() < 0 || q.GetSince() > maxTime {
		return nil, model.Errorf(model.KindInvalid, "history reaches from 1970 to 2262")
	}
	moves, partial, err := h.listMoves(ctx, who, below, q)
	if err != nil {
		return nil, err
	}

	past := references.NewPast(moves)
	later := past.Forward()
	answer, size := &linkv1.MovesResponse{Partial: partial}, 0
	for i, m := range slices.Backward(moves) {
		isHidden := func(path model.Path) bool {
			return !h.cfg.Router.Decide(who, access.Entity{Path: path, Kind: m.Kind}, model.RightView, false).Allowed
		}
		then := past.PathAt(root, m.At)
		from, fromInside := then.Below(m.From)
		to, toInside := then.Below(m.To)
		paths := []model.Path{m.From, m.To, later(m.From, i+1), later(m.To, i+1)}
		withinExport := fromInside && toInside && !from.IsRoot() && !to.IsRoot()
		if !withinExport || slices.ContainsFunc(paths, isHidden) {
			continue
		}
		if size += len(from.String()) + len(to.String()) + len(m.Kind) + 16; size > maxChangedBytes || len(answer.Moves) == maxMovesListed {
			answer.Partial = true
			break
		}
		answer.Moves = append(answer.Moves, &linkv1.PastMove{From: from.String(), To: to.String(), Time: m.At.Std().UnixMilli(), Kind: m.Kind})
	}
	slices.Reverse(answer.Moves) // moves of one millisecond keep their order
	return &linkv1.HistoryResponse{Revision: linkRevision, Moves: answer}, nil
}
