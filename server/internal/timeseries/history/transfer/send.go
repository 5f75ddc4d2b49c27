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

// answerWithin is how long a remote write that is being stopped waits for the answer to its last request.
const answerWithin = 2 * time.Second

// sender is the sink of a remote-write.
type sender struct {
	*Job
	client *remotewrite.Client
	labels func() Labeler
}

// Labeler gives a variable the labels that it has in queries.
type Labeler = func(*tree.Context, *model.Variable) labels.Labels

// Loss is something that a remote store does not have as its owner does, and will not get.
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

func (s *sender) lose(format string, arguments ...any) {
	s.LastLoss.Store(&Loss{fmt.Sprintf(format, arguments...), s.Now()})
}

// begin stores the cursors of new series at once, so that a restart does not move their beginning.
func (s *sender) begin(ctx context.Context, series []*followed) error {
	for _, one := range series {
		if sent, known := s.positionOf(one.context, one.key()); known {
			one.from, one.continued = sent+1, true
		} else {
			s.positions.raise(one.identity(), one.from-1)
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
			s.lose("samples of %s from %s on expired before they were sent", p.key.Address, timeText(p.from))
		}
		if n := len(p.points); n > 0 {
			s.positions.raise(p.identity(), p.points[n-1].Time)
		}
	}
	return s.settle(ctx, nil)
}

func (s *sender) amend(ctx context.Context, pages []page) error {
	return s.write(ctx, pages, func(p *page) []archive.Point { return p.points })
}

// erase can only report: the protocol has no way to delete.
func (s *sender) erase(_ context.Context, ranges []*lateRange) error {
	r := ranges[len(ranges)-1]
	if r.corrected {
		s.lose("%s was corrected from %s until %s; the new values are sent, but the store may refuse them or keep both", r.key().Address, timeText(r.from), timeText(r.until))
		return nil
	}
	s.lose("%s was deleted from %s until %s; remote write cannot delete, so the store keeps what it got", r.key().Address, timeText(r.from), timeText(r.until))
	return nil
}

// settle stores the cursors. Without them, samples are sent twice after a restart; that is no reason
// to stop sending.
func (s *sender) settle(ctx context.Context, _ *source) error {
	if err := s.positions.commit(context.WithoutCancel(ctx), s.count); err != nil && ctx.Err() == nil {
		s.Log.Warn("the position of a remote write cannot be saved", "error", err)
	}
	return nil
}

func (s *sender) write(ctx context.Context, pages []page, pointsOf func(*page) []archive.Point) error {
	var all []prompb.TimeSeries
	labelsOf := s.labels()
	for _, p := range pages {
		points := pointsOf(&p)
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
	// A crash must not take back samples that were sent: the store would refuse the gap before them.
	if len(all) > 0 && !pages[0].key.IsCopy() {
		if err := s.Archive.Sync(ctx); err != nil {
			return err
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	// The store may take a request that is cancelled, and would get it again after the restart.
	within, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(answerWithin, cancel) })()
	refused, err := s.client.Deliver(within, all)
	if err == nil && refused.Samples > 0 {
		s.Rejected.Add(int64(refused.Samples))
		s.lose("%v", refused.Reason)
	}
	return err
}

// classicName encodes a pushed name beyond ASCII, since underscores would make those of one length equal.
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
