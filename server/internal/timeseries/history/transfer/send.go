package transfer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/remotewrite"
	"banyan/tree"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
)

// stopGrace is how long a stopping remote write waits for the response to its last request.
const stopGrace = 2 * time.Second

// sender is the sink of a remote-write.
type sender struct {
	*Job
	client *remotewrite.Client
	labels func() Labeler
}

// Labeler gives a variable the labels that it has in queries.
type Labeler = func(*tree.Context, *model.Variable) labels.Labels

// Loss describes data in which a remote store permanently differs from the owner.
type Loss struct {
	What string
	At   time.Time
}

// NewRemoteWrite makes a job that sends numbers to a store. labeler is called for each request.
func NewRemoteWrite(node *Node, id model.ContextID, options Options, client *remotewrite.Client, labeler func() Labeler) *Job {
	f := newJob(node, id, options, samplesPerWrite)
	f.sink = &sender{f, client, labeler}
	return f
}

func (*sender) wants(key seriesKey) bool { return archive.Numeric(key.Type) }

func (*sender) rules() any { return nil }

func (s *sender) recordLoss(format string, arguments ...any) {
	s.LastLoss.Store(&Loss{fmt.Sprintf(format, arguments...), s.Now()})
}

// begin stores the cursors of new series at once, so that a restart does not move their beginning.
func (s *sender) begin(ctx context.Context, series []*trackedSeries) error {
	for _, tracked := range series {
		if sent, known := s.positionOf(tracked.context, tracked.key()); known {
			tracked.from, tracked.continued = sent+1, true
		} else {
			s.positions.raise(tracked.identity(), tracked.from-1)
		}
	}
	return s.positions.commit(ctx, 0)
}

func (s *sender) take(ctx context.Context, pages []page) error {
	expired := func(p *page) bool { return p.continued && len(p.points) > 0 && p.expired(p.from) }
	err := s.write(ctx, pages, func(p *page) []archive.Point {
		if expired(p) {
			return slices.Insert(slices.Clone(p.points), 0, archive.Point{Time: p.from, Code: archive.GapNoData})
		}
		return p.outgoing()
	})
	if err != nil {
		return err
	}
	for _, p := range pages {
		if expired(&p) {
			s.Expired.Add(1)
			s.recordLoss("samples of %s from %s on expired before they were sent", p.key.Address, timeText(p.from))
		}
		if n := len(p.points); n > 0 {
			s.positions.raise(p.identity(), p.points[n-1].Time)
		}
	}
	return s.finishPass(ctx, nil)
}

func (s *sender) amend(ctx context.Context, pages []page) error {
	return s.write(ctx, pages, func(p *page) []archive.Point { return p.points })
}

// erase only reports the deletion as a loss: the protocol has no way to delete.
func (s *sender) erase(_ context.Context, ranges []*lateRange) error {
	r := ranges[len(ranges)-1]
	if r.corrected {
		s.recordLoss("%s was corrected from %s until %s; the new values are sent, but the store may refuse them or keep both", r.key().Address, timeText(r.from), timeText(r.until))
		return nil
	}
	s.recordLoss("%s was deleted from %s until %s; remote write cannot delete, so the store keeps what it got", r.key().Address, timeText(r.from), timeText(r.until))
	return nil
}

// finishPass stores the cursors. A failure is only logged, because the worst result is that samples
// are sent twice after a restart.
func (s *sender) finishPass(ctx context.Context, _ *source) error {
	if err := s.positions.commit(context.WithoutCancel(ctx), s.count); err != nil && ctx.Err() == nil {
		s.Log.Warn("the position of a remote write cannot be saved", "error", err)
	}
	return nil
}

func (s *sender) write(ctx context.Context, pages []page, pointsOf func(*page) []archive.Point) error {
	var all []prompb.TimeSeries
	labelsOf := s.labels()
	for _, p := range pages {
		points := withoutRepeats(pointsOf(&p))
		if len(points) == 0 {
			continue
		}
		set := labelsOf(&p.context.Context, p.variable())
		if set.IsEmpty() {
			continue
		}
		samples := make([]prompb.Sample, len(points))
		for i, point := range points {
			samples[i] = prompb.Sample{Timestamp: point.Time, Value: math.Float64frombits(value.StaleNaN)}
			if point.Usable() {
				samples[i].Value = point.Number(p.key.Type)
			}
		}
		all = append(all, prompb.TimeSeries{Labels: classicLabels(set, p.context.Schema.Kind == archive.KindReceived), Samples: samples})
	}

	// Sync first. If a crash lost samples that were sent, the store would refuse the gap before them.
	if len(all) > 0 && !pages[0].key.IsCopy() {
		if err := s.Archive.Sync(ctx); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	// Delay cancellation: the store may accept a cancelled request, and would then get it again after
	// the restart.
	requestCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopGrace, cancel) })()
	refused, err := s.client.Deliver(requestCtx, all)
	if err == nil && refused.Samples > 0 {
		s.Rejected.Add(int64(refused.Samples))
		s.recordLoss("%v", refused.Reason)
	}
	return err
}

// classicName returns a name that Remote-Write 1.0 allows. Non-ASCII characters in a pushed name are
// encoded, because replacing them with underscores would make names of the same length equal.
func classicName(name string, pushed bool) string {
	if pushed && utf8.RuneCountInString(name) < len(name) {
		return names.EscapeName(name, names.ValueEncodingEscaping)
	}
	return names.EscapeName(name, names.UnderscoreEscaping)
}

// classicLabels replaces the characters in names that Remote-Write 1.0 does not allow.
func classicLabels(set labels.Labels, pushed bool) (list []prompb.Label) {
	set.Range(func(l labels.Label) {
		if l.Name == names.MetricNameLabel {
			l.Value = classicName(l.Value, pushed)
		}
		list = append(list, prompb.Label{Name: classicName(l.Name, pushed), Value: l.Value})
	})
	slices.SortStableFunc(list, func(a, b prompb.Label) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(list, func(a, b prompb.Label) bool { return a.Name == b.Name })
}
