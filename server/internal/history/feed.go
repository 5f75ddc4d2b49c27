package history

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/history/archive"
)

// FeedConfig selects the samples of a Feed, and says where they go.
type FeedConfig struct {
	ID      model.ContextID // under which the cursors are stored
	Who     access.Principal
	Setting func(name string) model.Value // paths, variables and max_series, as of a remote-write
	// Since is where a series without a cursor begins; 0 for its oldest sample.
	Since model.Time
	// Created is when the reader came to be. What retention deleted of earlier times is no loss.
	Created model.Time
	// Send gets new samples, one call at a time. After an error they are read again.
	Send func(ctx context.Context, runs []Run) error
}

// Run is consecutive samples of one variable.
type Run struct {
	Address model.Address
	Type    model.Type
	Unit    string
	Node    string // the owner's name
	// Expired, if not 0, is the time from which samples were deleted before they could be read.
	Expired int64
	Points  []archive.Point
}

// Feed reads the recorded samples of own and mounted variables that a principal may see, as remote
// write does. Each series comes in order of time. It is for one goroutine at a time.
type Feed struct {
	follower
	feed FeedConfig

	taking  sync.Mutex // guards the fields below, and calls of Send
	unsaved map[archive.Identity]int64
	// probed is for each series the time from which its owner last said that nothing had expired.
	probed map[archive.Identity]int64
}

// CheckFeed validates the settings of a feed.
func CheckFeed(setting func(string) model.Value) error {
	if n := setting("max_series").Int64(); n < 1 || n > 1_000_000 {
		return model.Errorf(model.KindInvalid, "max_series must be between 1 and 1000000")
	}
	_, err := selectionOf(setting)
	return err
}

// NewFeed makes a feed that continues from its stored cursors.
func (h *History) NewFeed(cfg FeedConfig) (*Feed, error) {
	f := &Feed{feed: cfg, unsaved: map[archive.Identity]int64{}, probed: map[archive.Identity]int64{}}
	f.History, f.sink, f.pageLimit, f.pacers = h, f, samplesPerWrite, map[string]*pacer{}
	f.maxSeries = int(cfg.Setting("max_series").Int64())
	var err error
	f.selection, err = selectionOf(cfg.Setting)
	return f, err
}

// Round sends what is new, for up to ten seconds a link. more is set if that was not enough time.
// incomplete says why some series could not be read.
func (f *Feed) Round(ctx context.Context) (more bool, incomplete string, err error) {
	switch state, detail, more := f.round(ctx); {
	case ctx.Err() != nil:
		return false, "", ctx.Err()
	case state == stateFailing:
		return false, "", model.Errorf(model.KindUnavailable, "%s", detail)
	case state == stateIncomplete:
		return more, detail, nil
	default:
		return more, "", nil
	}
}

// Commit stores the cursors of all that Send has taken. A new Feed repeats the rest.
func (f *Feed) Commit(ctx context.Context) error {
	if len(f.unsaved) == 0 {
		return nil
	}
	err := f.archive.SaveCursors(ctx, f.feed.ID.String(), f.unsaved)
	if err == nil {
		clear(f.unsaved)
	}
	return err
}

// wants runs within a walk of the tree, and must not call it.
func (f *Feed) wants(key seriesKey) bool {
	context := access.Entity{Path: key.Path, Kind: key.Kind}
	variable := access.Entity{Path: key.Path, Kind: key.Kind, Name: key.Name, Sort: model.EntryVariable}
	return f.cfg.Router.Decide(f.feed.Who, context, model.RightView, false).Allowed && f.cfg.Router.Decide(f.feed.Who, variable, model.RightView, false).Allowed
}

func (*Feed) close() {}

func (f *Feed) begin(ctx context.Context, series []*followed) error {
	cursors, err := f.archive.Cursors(ctx, f.feed.ID.String())
	if err != nil {
		return err
	}
	for _, one := range series {
		one.from = f.start()
		if sent, known := cursors[one.key.Identity()]; known {
			one.from = sent + 1
		}
	}
	return nil
}

func (f *Feed) start() int64 { return max(1, milliseconds(f.feed.Since)) }

func milliseconds(t model.Time) int64 { return int64(t) / int64(time.Millisecond) }

func (f *Feed) take(ctx context.Context, pages []page) error {
	var runs []Run
	cursors := map[archive.Identity]int64{}
	for _, p := range pages {
		expired, err := f.expired(ctx, p)
		switch {
		case err != nil:
			return err
		case len(p.points) > 0:
			cursors[p.key.Identity()] = p.points[len(p.points)-1].Time
		case expired != 0: // nothing is left; the margin is for the owner's clock
			cursors[p.key.Identity()] = max(expired, p.through-time.Minute.Milliseconds())
		default:
			continue
		}
		runs = append(runs, Run{Address: p.key.Address, Type: p.key.Type, Unit: p.variable.Unit, Node: f.Owner(p.context).Name, Expired: expired, Points: p.points})
	}
	if len(runs) == 0 {
		return nil
	}
	if slices.ContainsFunc(pages, func(p page) bool { return !f.wants(p.key) }) {
		return model.Errorf(model.KindDenied, "the author's rights changed while samples were read")
	}
	// A crash must not take back samples that were sent: the gap that it leaves would lie before
	// the cursor, and never be sent.
	if slices.ContainsFunc(pages, func(p page) bool { return controller.Own(p.context) }) {
		if err := f.archive.Sync(ctx); err != nil {
			return err
		}
	}
	f.taking.Lock()
	defer f.taking.Unlock()
	if err := f.feed.Send(ctx, runs); err != nil {
		return err
	}
	maps.Copy(f.unsaved, cursors)
	for _, p := range pages {
		if sent, moved := cursors[p.key.Identity()]; moved {
			p.from = sent + 1
		}
	}
	return nil
}

// expired returns the time from which the owner has deleted unread samples of a page's series, or
// 0. Deletion goes from the oldest on, so that is possible only if nothing precedes the page.
func (f *Feed) expired(ctx context.Context, p page) (int64, error) {
	from, fresh := p.from, p.from == f.start()
	if fresh {
		from = max(from, milliseconds(f.feed.Created))
	}
	if p.previous.Time != 0 || len(p.points) == 0 && fresh || len(p.points) > 0 && p.points[0].Time <= from {
		return 0, nil
	}
	f.taking.Lock()
	known := len(p.points) == 0 && f.probed[p.key.Identity()] == from
	f.taking.Unlock()
	if known {
		return 0, nil
	}
	// An owner answers with hourly rollups instead of the step that was asked for exactly if it has
	// deleted samples from that time on.
	q := &Request{Addresses: []model.Address{p.key.Address}, From: []int64{from}, Until: from + 1000, Step: 1000, Limit: minPage}
	answer := []Series{{Type: p.key.Type}}
	if p.key.IsCopy() {
		point, _ := f.cfg.Links().PointOf(p.key.Path)
		f.ask(ctx, nodeItself, point, q, []int{0}, q.Limit, answer)
	} else {
		f.readOwn(ctx, q, []seriesKey{p.key}, []int{0}, q.Limit, answer)
	}
	switch failure := answer[0].Failure; {
	case failure != "" && failure != NotFound:
		return 0, model.Errorf(model.KindUnavailable, "%s did not say which samples it still has (%s)", f.Owner(p.context).Name, failure)
	case answer[0].Step >= archive.Hour:
		return from, nil
	}
	f.taking.Lock()
	defer f.taking.Unlock()
	f.probed[p.key.Identity()] = from
	return 0, nil
}
