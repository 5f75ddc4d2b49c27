package replica

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/ship"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// BenchmarkReferenceSite copies three polls of 460,000 series, of which a fifth move: frame by
// frame to one follower, and in a sweep to another. Run it with -benchtime 1x.
func BenchmarkReferenceSite(b *testing.B) {
	const contexts, variables, frames, polls = 9600, 48, 30, 3
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	dir := b.TempDir()
	ctx, stop := context.WithCancel(b.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	start := func(name string, role archive.Role) *archive.Archive {
		a := archive.New(archive.Config{
			File: filepath.Join(dir, name), Tree: tree.New(tree.Config{}), Now: time.Now, Log: hclog.NewNullLogger(), Role: role,
			Writable: func() error { return nil },
		}, &archive.Settings{
			MaxBytes: 8 << 30, MaxRate: 1, RuleOf: func(archive.Key) *archive.Rule { return &archive.Rule{} }, Reaches: func(model.Path) bool { return false },
		})
		running.Go(func() { _ = a.Run(ctx) })
		must(a.Replica().Ready(ctx))
		return a
	}
	leader, follower, late := start("leader", ship.Leader), start("follower", ship.Follower), start("late", ship.Follower)
	offerFor := func(a *archive.Archive) *ship.Offer {
		want, err := a.Replica().Want(ctx)
		must(err)
		offer, err := leader.Replica().Offer(ctx, want)
		must(err)
		return offer
	}
	var cutting, accepting time.Duration
	var key *archive.Key
	bytes, first := 0, time.Now().UnixMilli()-polls*60_000
	for frame := range polls * frames {
		var additions []archive.Addition
		for c := frame % frames; c < contexts; c += frames {
			path := model.MustPath(fmt.Sprintf("/devices/switch-%d/port-%d", c/48, c%48))
			id := model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: uint64(c + 1)}
			for v := range variables {
				key = &archive.Key{Address: model.Address{Path: path, Name: fmt.Sprint("variable_", v)}, Kind: "port", Type: model.TypeInt64, Context: id}
				p := archive.Point{Time: first + int64(frame*2000+c%1000)}
				if v%5 == 0 {
					p.Bits = uint64((frame + 1) * (c + v) * 7919)
				}
				additions = append(additions, archive.Addition{Key: key, Points: []archive.Point{p}})
			}
		}
		began := time.Now()
		must(leader.Append(ctx, additions))
		must(leader.Replica().Beat(ctx))
		offer := offerFor(follower)
		cut := time.Now()
		must(follower.Replica().Accept(ctx, "leader", offer))
		cutting, accepting = cutting+cut.Sub(began), accepting+time.Since(cut)
		for _, f := range offer.Frames {
			bytes += len(f.Data)
		}
	}
	began, offer := time.Now(), offerFor(late)
	offer.Frames, offer.Beyond = nil, []int64{offer.Runs[0].ID}
	must(late.Replica().Accept(ctx, "leader", offer))
	sweep := late.Replica().PlanSweep(offer)
	asked := *sweep
	must(leader.Replica().Export(ctx, &asked, func(page *ship.Page) error { return late.Replica().AcceptPage(ctx, "leader", sweep, page) }))
	b.ReportMetric(time.Since(began).Seconds(), "s/sweep")
	b.ReportMetric(100*cutting.Seconds()/(polls*60), "%leader")
	b.ReportMetric(100*accepting.Seconds()/(polls*60), "%follower")
	b.ReportMetric(float64(bytes)/(polls*60), "B/s")
	for _, a := range []*archive.Archive{follower, late} {
		if got, err := a.Read(ctx, *key, archive.Range{From: 1, Until: time.Now().UnixMilli(), Limit: 10}); err != nil || len(got.Points) != polls {
			b.Errorf("the last series has %v, %v", got.Points, err)
		}
	}
}
