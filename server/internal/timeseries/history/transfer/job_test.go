package transfer

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// rig is a job between an owner and a sink that the test plays. The owner has one context, with the
// variables v0, v1 and so on.
type rig struct {
	*Job
	t       *testing.T
	context tree.Context
	points  map[string][]archive.Point
	changes *Changes // the next answer; nil as from an owner of 0.2.0
	damaged string
	asked   []string
	got     []string
}

func newRig(t *testing.T, variables int) *rig {
	r := &rig{t: t, points: map[string][]archive.Point{}}
	live, schema := tree.New(tree.Config{Now: time.Now, FirstChange: 1}), &model.Schema{Kind: "test"}
	for i := range variables {
		schema.Variables = append(schema.Variables, model.Variable{Name: fmt.Sprint("v", i), Type: model.TypeInt64})
		r.points[fmt.Sprint("v", i)] = []archive.Point{{Time: 100}}
	}
	live.Apply([]tree.Put{{ID: model.ContextID{Number: 1}, Path: model.MustPath("/d"), Schema: schema}}, nil)
	r.context, _ = live.Lookup(model.MustPath("/d"))
	node := &Node{
		Env:         controller.Env{Tree: live, Now: time.Now},
		Archive:     archive.New(archive.Config{File: filepath.Join(t.TempDir(), "history.db"), Tree: live, Now: time.Now, Log: hclog.NewNullLogger(), Writable: func() error { return nil }}, &archive.Settings{}),
		Owner:       func(*tree.Context) tree.Hop { return tree.Hop{Name: "site"} },
		Fetch:       r.fetch,
		Arriving:    func() []Arrival { return nil },
		FirstVia:    func(*tree.Context) string { return "" },
		CopiedUntil: func() int64 { return math.MaxInt64 },
		Changes:     func(context.Context, router.MountPoint, bool, ChangesQuery) (*Changes, string) { return r.changes, "" },
	}
	r.Job = newJob(node, model.ContextID{}, Options{Matches: func(model.Address) bool { return true }, Backfill: 100 * 365 * 24 * time.Hour, MaxSeries: variables}, maxSamples)
	r.sink = r
	return r
}

func (r *rig) fetch(_ context.Context, _ router.MountPoint, keys []archive.Key, from []int64, within archive.Range) []Answer {
	answers := make([]Answer, len(keys))
	for i, key := range keys {
		if r.asked = append(r.asked, key.Name); key.Name == r.damaged {
			answers[i].Failure = failedStorage
			continue
		}
		for _, p := range r.points[key.Name] {
			if p.Time < from[i] {
				answers[i].Points = []archive.Point{p}
			} else if p.Time < within.Until {
				answers[i].Points = append(answers[i].Points, p)
			}
		}
	}
	return answers
}

func (*rig) wants(seriesKey) bool                          { return true }
func (*rig) rules() any                                    { return nil }
func (*rig) begin(context.Context, []*trackedSeries) error { return nil }
func (*rig) erase(context.Context, []*lateRange) error     { return nil }
func (*rig) finishPass(context.Context, *source) error     { return nil }
func (r *rig) amend(ctx context.Context, all []page) error { return r.take(ctx, all) }

func (r *rig) take(_ context.Context, pages []page) error {
	for _, p := range pages {
		for _, point := range p.points {
			quality, _ := point.Quality()
			r.got = append(r.got, fmt.Sprintf("%s@%d:%s", p.key.Name, point.Time, quality))
		}
	}
	return nil
}

// pass runs rounds until a pass has ended.
func (r *rig) pass() (done Progress) {
	r.asked, r.got, done.More = nil, nil, true
	for err := error(nil); done.More; {
		if done, err = r.Round(r.t.Context()); err != nil {
			r.t.Fatal(err)
		}
	}
	return done
}

func (r *rig) expect(what string, got []string, want string) {
	r.t.Helper()
	if strings.Join(got, " ") != want {
		r.t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func TestOnlyChangedSeriesAreAskedFor(t *testing.T) {
	r := newRig(t, 3)
	r.pass()
	r.points["v1"] = append(r.points["v1"], archive.Point{Time: 200})
	r.pass()
	r.expect("asked of an old owner", r.asked, "v0 v1 v2")
	r.expect("sent", r.got, "v1@200:good")

	change := ChangeOf(&r.context)
	change.Set(2)
	r.points["v2"], r.changes = append(r.points["v2"], archive.Point{Time: 300}), &Changes{Contexts: []Change{change}, Revision: 1}
	r.pass()
	r.expect("asked", r.asked, "v2")
	r.expect("sent", r.got, "v2@300:good")
}

func TestFilledFailoverEndsWithItsGap(t *testing.T) {
	r := newRig(t, 1)
	r.changes = &Changes{All: true, Revision: 1}
	r.points["v0"] = []archive.Point{{Time: 100}, {Time: 150, Code: archive.GapFailover}, {Time: 900}}
	r.pass()
	r.points["v0"] = []archive.Point{{Time: 100}, {Time: 200}, {Time: 300}, {Time: 350, Code: archive.GapFailover}, {Time: 900}}
	r.changes = &Changes{Revision: 2, Revisions: []Revision{{At: model.Address{Path: r.context.Path, Name: "v0"}, Number: 2, From: 200, Until: 301}}}
	r.pass()
	r.expect("sent", r.got, "v0@200:good v0@300:good v0@350:gap")
}

func TestDamagedSeriesHoldsUpNoOther(t *testing.T) {
	r := newRig(t, 100)
	r.damaged = "v1"
	if done := r.pass(); len(r.got) != 99 || !strings.Contains(done.Incomplete, "site (failed)") || !done.Complete.IsZero() {
		t.Errorf("%d series were sent: %+v", len(r.got), done)
	}
	r.damaged, r.changes = "", &Changes{Revision: 1}
	if done := r.pass(); !slices.Equal(r.got, []string{"v1@100:good"}) || done.Incomplete != "" {
		t.Errorf("afterwards %q: %+v", r.got, done)
	}
}

func TestOnlyWhatFollowersHaveIsSent(t *testing.T) {
	r, copied := newRig(t, 1), int64(250)
	r.CopiedUntil = func() int64 { return copied }
	r.changes, r.points["v0"] = &Changes{All: true, Revision: 1}, []archive.Point{{Time: 100}, {Time: 200}, {Time: 300}}
	if done := r.pass(); done.Complete.UnixMilli() != copied {
		t.Errorf("it claims to be complete until %v", done.Complete)
	}
	r.expect("sent", r.got, "v0@100:good v0@200:good")
	r.changes, copied = &Changes{Revision: 1}, 350
	r.pass()
	r.expect("sent without a further change", r.got, "v0@300:good")
}

func TestSeriesKeepTheirPlacesOverARestart(t *testing.T) {
	r := newRig(t, 2)
	r.MaxSeries = 1
	r.pass()
	r.expect("asked", r.asked, "v0")
	restarted := newJob(r.Node, model.ContextID{}, r.Options, maxSamples)
	r.Job, restarted.sink = restarted, r
	if err := r.positions.load(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.positions.raise(archive.KeyOf(&r.context, &r.context.Schema.Variables[1]).Identity(), 50)
	if done := r.pass(); done.LeftOut != 1 {
		t.Errorf("%d are left out", done.LeftOut)
	}
	r.expect("asked when the second has a cursor", r.asked, "v1")
}
