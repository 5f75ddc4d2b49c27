package history

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/router"
)

const (
	// askWithin bounds a request over a link.
	askWithin = 10 * time.Second
	// servedAtOnce is how many requests of one link are worked on; the others wait.
	servedAtOnce = 8
)

// ask fills in the part of out that lies below one mount. The provider gets less time than this node
// has, so that a silent node is named as missing and the others still count.
func (h *History) ask(ctx context.Context, who access.Principal, point router.MountPoint, q *Request, part []int, limit int, out []Series) {
	within := askWithin
	if deadline, bounded := ctx.Deadline(); bounded {
		within = min(within, time.Until(deadline)*4/5)
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	l := h.cfg.Links()
	request := &linkv1.HistoryRequest{Principal: l.PrincipalOf(who), Export: point.Export, Until: q.Until, Step: q.Step, Limit: uint32(limit)}
	for _, i := range part {
		below, _ := point.Path.Below(q.Addresses[i].Path)
		request.Addresses = append(request.Addresses, model.Address{Path: below, Name: q.Addresses[i].Name}.String())
		request.From = append(request.From, q.From[i])
	}
	series := make([]Series, len(part))
	for n, i := range part {
		series[n].Type = out[i].Type
	}
	answer, err := l.Hub.AskHistory(ctx, point.Link, request)
	if err == nil {
		err = decodeAnswer(request, answer, series)
	}
	for n, i := range part {
		if out[i] = series[n]; err != nil {
			out[i] = Series{Type: series[n].Type, Failure: failureOf(err)}
		}
	}
}

var errBadAnswer = model.Errorf(model.KindCorrupt, "the answer does not fit the request")

// decodeAnswer fills in series, whose types are set. It refuses an answer that is larger than was
// asked for, lies outside the range, or would have the caller ask the same again.
func decodeAnswer(q *linkv1.HistoryRequest, answer *linkv1.HistoryResponse, series []Series) error {
	if len(answer.GetSeries()) != len(series) {
		return errBadAnswer
	}
	// Each series may exceed its share by the point before the range and one within it.
	left, progress := int(q.GetLimit())+3*len(series), false
	for i, wire := range answer.GetSeries() {
		s, from := &series[i], q.GetFrom()[i]
		var err error
		s.Failure = wire.GetFailure()
		if !slices.Contains([]string{"", NotFound, failedDown, TimedOut, failedVersion, failedRefused}, s.Failure) {
			s.Failure = failedStorage
		}
		s.Copied = s.Failure != "" && s.Failure != NotFound && len(wire.GetData()) > 0 && wire.GetType() == uint32(s.Type)
		switch {
		case s.Failure != "" && !s.Copied:
		case wire.GetType() != uint32(s.Type): // the variable has just changed
			s.Failure = NotFound
		case q.GetStep() != 0:
			s.Step = wire.GetStep()
			s.Buckets, err = archive.DecodeBuckets(wire.GetData(), maxRollups+3)
			if n := len(s.Buckets); s.Step < q.GetStep() || s.Step > maxTime+archive.Hour || n > 0 && s.Buckets[n-1].Time >= q.GetUntil() {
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
			if end < from || s.Next >= q.GetUntil() || n > 0 && s.Points[n-1].Time >= end || n > 1 && s.Points[1].Time < from {
				return errBadAnswer
			}
			left -= n
		}
		if err != nil {
			return err
		}
		s.Recording = wire.GetRecording()
		progress = progress || s.Next == 0 || len(s.Points) > 0 && s.Points[len(s.Points)-1].Time >= from
	}
	if !progress {
		return errBadAnswer
	}
	return nil
}

// Serve answers the consumer of a link, as far as its exports allow.
func (h *History) Serve(ctx context.Context, link string, wire *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	who, root, err := h.cfg.Links().ConsumerOf(link, wire.GetExport(), wire.GetPrincipal())
	if err != nil {
		return nil, err
	}
	q, err := decodeRequest(wire, root)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	stored, _ := h.serving.LoadOrStore(link, make(chan struct{}, servedAtOnce))
	turns := stored.(chan struct{}) //nolint:forcetypeassert // nothing else is stored
	select {
	case turns <- struct{}{}:
		defer func() { <-turns }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	series, err := h.Fetch(ctx, who, q)
	if err != nil {
		return nil, err
	}
	return encodeAnswer(q, series), nil
}

func decodeRequest(wire *linkv1.HistoryRequest, root model.Path) (*Request, error) {
	q := &Request{From: wire.GetFrom(), Until: wire.GetUntil(), Step: wire.GetStep(), Limit: int(wire.GetLimit())}
	for _, text := range wire.GetAddresses() {
		at, err := model.ParseAddress(text)
		if err == nil {
			at.Path, err = root.Join(at.Path)
		}
		if err != nil {
			return nil, err
		}
		q.Addresses = append(q.Addresses, at)
	}
	return q, q.check()
}

func encodeAnswer(q *Request, series []Series) *linkv1.HistoryResponse {
	answer := &linkv1.HistoryResponse{}
	for i := range series {
		s := &series[i]
		wire := &linkv1.HistorySeries{Failure: s.Failure, Type: uint32(s.Type), Step: s.Step, Next: s.Next, Recording: s.Recording}
		switch {
		case s.Failure != "" && !s.Copied:
		case q.Step != 0:
			wire.Data = archive.EncodeBuckets(s.Buckets)
		default:
			wire.Data = archive.EncodePoints(s.Type, s.Points)
		}
		answer.Series = append(answer.Series, wire)
	}
	return answer
}
