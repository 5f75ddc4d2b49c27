package history

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/steps"
)

const (
	// askTimeout bounds a request over a link.
	askTimeout = 10 * time.Second
	// servedAtOnce is how many requests of one link are worked on; the others wait.
	servedAtOnce = 8
	// linkRevision is the revision of the history messages. Peers refuse or misread them without it.
	linkRevision = 1
)

// exchange sends a request to the provider of a mount. The provider gets less time than this node has,
// so that a node that does not answer is reported as missing and the others' answers still count.
func (h *History) exchange(ctx context.Context, who access.Principal, point router.MountPoint, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	within := askTimeout
	if deadline, bounded := ctx.Deadline(); bounded {
		within = min(within, time.Until(deadline)*4/5)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	l := h.cfg.Links()
	request.Principal = l.PrincipalOf(who)
	request.Export = point.Export
	request.Revision = linkRevision
	request.Snapshot = archive.SnapshotID(ctx)
	return l.Hub.AskHistory(ctx, point.Link, request)
}

// addressBelow writes an address as the other end of a link knows it.
func addressBelow(root model.Path, at model.Address) string {
	at.Path, _ = root.Below(at.Path)
	return at.String()
}

// addressFrom is the reverse of addressBelow.
func addressFrom(root model.Path, text string) (at model.Address, err error) {
	if at, err = model.ParseAddress(text); err == nil {
		at.Path, err = root.Join(at.Path)
	}
	return at, err
}

// ask fills in the elements of out whose indexes are in part, from the provider of one mount.
func (h *History) ask(ctx context.Context, who access.Principal, point router.MountPoint, q *Request, part []int, limit int, out []Series) {
	request := &linkv1.HistoryRequest{Until: q.Until, Step: q.Step, Limit: uint32(limit), Zone: zoneName(q.Zone), Cadence: uint32(q.cadence()), Earlier: q.Earlier}
	if !q.Left.IsZero() {
		request.RemovedContext = q.Left.String()
	}
	if g := &q.Steps; g.Sparse() {
		request.Steps = &linkv1.QuerySteps{Step: g.Step, Phase: g.Phase, Length: g.Length}
	}
	series := make([]Series, len(part))
	for n, i := range part {
		request.Addresses = append(request.Addresses, addressBelow(point.Path, q.Addresses[i]))
		request.From = append(request.From, q.From[i])
		series[n].Type = out[i].Type
	}

	var answer *linkv1.HistoryResponse
	err := errSilent
	if !q.Silent {
		answer, err = h.exchange(ctx, who, point, request)
	}
	if err == nil {
		err = decodeAnswer(request, answer, series)
	}

	for n, i := range part {
		out[i] = series[n]
		if err != nil {
			out[i] = Series{Type: series[n].Type, Failure: failureOf(err)}
		}
	}
	if err == nil && q.followsZone(series[0].Step) && request.GetZone() == "" {
		h.askDays(ctx, who, point, q, &out[part[0]])
	}
}

var errSilent error = model.Errorf(model.KindTimeout, "the owner does not answer")

var errBadAnswer = model.Errorf(model.KindCorrupt, "the answer does not fit the request")

// decodeAnswer fills in series, whose types are already set. It refuses an answer that is larger than
// requested, lies outside the range, or makes no progress.
func decodeAnswer(q *linkv1.HistoryRequest, answer *linkv1.HistoryResponse, series []Series) error {
	if len(answer.GetSeries()) != len(series) {
		return errBadAnswer
	}

	// Each series may exceed its share by the point before the range and one within it.
	left := int(q.GetLimit()) + 3*len(series)
	progress := false
	for i, wire := range answer.GetSeries() {
		s, from := &series[i], q.GetFrom()[i]
		var err error
		s.Failure = wire.GetFailure()
		if !slices.Contains([]string{"", NotFound, failedDown, TimedOut, failedVersion, failedRefused}, s.Failure) {
			s.Failure = failedStorage
		}
		ownerFailed := s.Failure != "" && s.Failure != NotFound
		s.Copied = ownerFailed && len(wire.GetData()) > 0 && wire.GetType() == uint32(s.Type)
		switch {
		case s.Failure != "" && !s.Copied:
		case wire.GetType() != uint32(s.Type): // the variable has just changed
			s.Failure = NotFound
		case q.GetStep() != 0:
			s.Step = wire.GetStep()
			s.Buckets, err = archive.DecodeRollups(wire.GetData(), maxRollups+3)
			n := len(s.Buckets)
			invalidStep := s.Step < q.GetStep() || s.Step > maxTime+archive.Day
			endsLate := n > 0 && s.Buckets[n-1].Time >= q.GetUntil()
			if invalidStep || endsLate {
				return errBadAnswer
			}
		default:
			s.Next = wire.GetNext()
			s.Points, err = archive.DecodePoints(s.Type, wire.GetData(), left)
			end := q.GetUntil()
			if s.Next != 0 {
				end = s.Next
			}
			n := len(s.Points)
			invalidNext := end < from || s.Next >= q.GetUntil()
			endsLate := n > 0 && s.Points[n-1].Time >= end
			beginsEarly := n > 1 && s.Points[1].Time < from
			if invalidNext || endsLate || beginsEarly {
				return errBadAnswer
			}
			left -= n
		}
		if err == nil && (s.Failure == "" || s.Copied) {
			err = s.decodeRemarks(wire)
		}
		if err != nil {
			return err
		}
		s.Recording = wire.GetRecording()
		s.Unrecorded = wire.GetUnrecorded()
		s.SamplesFrom = wire.GetSamplesFrom()
		s.HoursFrom = wire.GetHoursFrom()
		s.KeptFrom = wire.GetKeptFrom()
		if min(s.SamplesFrom, s.HoursFrom, s.KeptFrom) < 0 || max(s.SamplesFrom, s.HoursFrom, s.KeptFrom) > maxTime {
			return errBadAnswer
		}
		hasPointInRange := len(s.Points) > 0 && s.Points[len(s.Points)-1].Time >= from
		progress = progress || s.Next == 0 || hasPointInRange
	}
	if !progress {
		return errBadAnswer
	}
	return nil
}

// Serve answers the consumer of a link, as far as its exports allow.
func (h *History) Serve(ctx context.Context, link string, wire *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	stored, _ := h.serving.LoadOrStore(link, make(chan struct{}, servedAtOnce))
	slots := stored.(chan struct{}) //nolint:forcetypeassert // nothing else is stored
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if wire.GetWithdrawn() != nil { // also about an export that is gone
		return h.cfg.Withdrawal.Serve(ctx, link, wire)
	}

	who, root, err := h.cfg.Links().ConsumerOf(link, wire.GetExport(), wire.GetPrincipal())
	if err != nil {
		return nil, err
	}
	ctx = h.archive.JoinSnapshot(ctx, wire.GetSnapshot())
	switch {
	case wire.GetChanges() != nil:
		return h.serveChanges(ctx, who, root, wire.GetChanges())
	case wire.GetRemoved() != nil:
		return h.serveRemoved(ctx, who, root, wire.GetRemoved())
	case wire.GetMoves() != nil:
		return h.serveMoves(ctx, who, root, wire.GetMoves())
	case wire.GetAggregate() != nil:
		return h.serveAggregate(ctx, who, root, wire.GetAggregate())
	}

	q, err := decodeRequest(wire, root)
	if err != nil {
		return nil, err
	}
	series, err := h.Fetch(ctx, who, q)
	if err != nil {
		return nil, err
	}
	return encodeAnswer(q, series), nil
}

func decodeRequest(wire *linkv1.HistoryRequest, root model.Path) (*Request, error) {
	q := &Request{From: wire.GetFrom(), Until: wire.GetUntil(), Step: wire.GetStep(), Limit: int(wire.GetLimit()), Earlier: wire.GetEarlier()}
	mode := cadence.Mode(wire.GetCadence())
	q.Verbatim = mode == cadence.Verbatim
	q.Counted = mode == cadence.Counted
	q.Steps = steps.Grid{Step: wire.GetSteps().GetStep(), Phase: wire.GetSteps().GetPhase(), Length: wire.GetSteps().GetLength()}
	for _, text := range wire.GetAddresses() {
		at, err := addressFrom(root, text)
		if err != nil {
			return nil, err
		}
		q.Addresses = append(q.Addresses, at)
	}
	var err error
	if wire.GetRemovedContext() != "" {
		if q.Left, err = model.ParseContextID(wire.GetRemovedContext()); err != nil {
			return nil, err
		}
	}
	if wire.GetZone() != "" {
		if q.Zone, err = schedule.ParseZone(wire.GetZone()); err != nil {
			return nil, err
		}
	}
	return q, q.check()
}

func encodeAnswer(q *Request, series []Series) *linkv1.HistoryResponse {
	answer := &linkv1.HistoryResponse{Revision: linkRevision}
	for i := range series {
		s := &series[i]
		wire := &linkv1.HistorySeries{Failure: s.Failure, Type: uint32(s.Type), Step: s.Step, Next: s.Next, Recording: s.Recording}
		wire.SamplesFrom = s.SamplesFrom
		wire.HoursFrom = s.HoursFrom
		wire.KeptFrom = s.KeptFrom
		wire.Unrecorded = s.Unrecorded
		s.encodeRemarks(wire)
		switch {
		case s.Failure != "" && !s.Copied:
		case q.Step != 0:
			wire.Data = archive.EncodeRollups(s.Buckets)
		default:
			wire.Data = archive.EncodePoints(s.Type, s.Points)
		}
		answer.Series = append(answer.Series, wire)
	}
	return answer
}
