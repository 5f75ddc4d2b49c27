package alerts

import (
	"cmp"
	"context"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
	"banyan/server/internal/alerting/alerts/series"
)

// listSourcesEvery is how often the sources of a watched result are listed, if contexts have changed.
const listSourcesEvery = time.Minute

// modelResult is a result of a model that a definition watches. Its limit is as blind as its sources are.
type modelResult struct {
	sources map[model.Address]*modelSource // nil until they are listed
	shown   model.Time
	listed  model.Time
	change  uint64 // the head of the tree's changes when they were listed
	decider *access.Decider
}

type modelSource struct {
	series.ModelSource
	Pushed bool
	life   blind.Handle // of one that is pushed
}

// show shows the monitor a watched value, and its sources if it is the result of a model.
func (e *engine) show(d *definition, h *blind.Handle, in *blind.Input) {
	if in.Kind == blind.KindModel && d.author != nil {
		e.showSources(d.resultAt(in.At), in)
	}
	e.blind.See(h, in)
}

func (d *definition) resultAt(at model.Address) *modelResult {
	if d.results == nil {
		d.results = map[model.Address]*modelResult{}
	}
	if d.results[at] == nil {
		d.results[at] = &modelResult{}
	}
	return d.results[at]
}

// showSources adds to a result what its quality does not show. The alert is about the model and names no
// source, since those whom its limit would page may not see them.
func (e *engine) showSources(result *modelResult, of *blind.Input) {
	result.shown = e.now
	of.Pending = result.sources == nil
	optional, optionalGood := 0, 0
	for at, source := range result.sources {
		r, there := e.Tree.Read(at)
		if !there {
			continue
		}
		isGood := r.Sample.Quality.Level == model.Good
		if source.Pushed {
			e.blind.See(&source.life, &blind.Input{
				Limit: of.Limit, At: at, IsSource: true, Kind: source.Kind, Quality: r.Sample.Quality, Wildcard: source.Wildcard,
				MissingFor: !isGood && (source.Optional || of.MissingFor),
			})
			e.blind.Sample(&source.life, e.now, r.Sample)
		}

		if source.Optional {
			optional++
		}
		switch {
		case source.Optional && isGood:
			optionalGood++
		case !isGood && of.Behind.IsRoot():
			of.Behind = e.outageAt(at.Path)
		}
		if source.life.Silent() && (isGood || !source.Optional) {
			of.Fault = "is computed from a value that has stopped reporting"
		}
		of.Pending = of.Pending || source.life.Waiting()
	}

	switch isGood := of.Quality.Level == model.Good; {
	case isGood && optional > 0 && optionalGood == 0:
		of.Fault = "is computed from values of which none is good"
	case isGood:
		of.Behind = model.Root
	case !of.Behind.IsRoot() && !of.MissingFor:
		of.Fault = "is computed from a value whose device or site is down"
	}
	of.Pending = of.Pending && of.Fault == ""
}

// readsThroughModel reports whether a result that a definition watches is, or may be, computed from a variable.
func (d *definition) readsThroughModel(at model.Address) bool {
	for _, result := range d.results {
		if result.sources == nil || result.sources[at] != nil {
			return true
		}
	}
	return false
}

// runSourceListing keeps the sources of watched results up to date, until ctx ends. Listing walks the tree,
// so it is done without the lock.
func (e *engine) runSourceListing(ctx context.Context) error {
	for ; ctx.Err() == nil; backoff.Sleep(ctx, blind.LookEvery/2) {
		for _, list := range e.dueListings() {
			list()
		}
	}
	return nil
}

func (e *engine) dueListings() (due []func()) {
	e.lock()
	defer e.mu.Unlock()
	change, decider := e.Tree.ChangeHead(), e.Router.Decider()
	for _, d := range e.definitions {
		for at, result := range d.results {
			isCurrent := result.change == change && result.decider == decider
			switch {
			case result.shown != e.lookedForBlind, d.author == nil:
				delete(d.results, at)
			case result.sources == nil, !isCurrent && !e.within(result.listed, listSourcesEvery):
				result.change = change
				result.decider = decider
				result.listed = e.now
				who := d.author.Principal
				due = append(due, func() { e.setSources(result, e.Records.Sources(who, at)) })
			}
		}
	}
	return due
}

func (e *engine) setSources(result *modelResult, sources []series.ModelSource) {
	e.mu.Lock()
	defer e.mu.Unlock()
	known := result.sources
	result.sources = make(map[model.Address]*modelSource, len(sources))
	for _, source := range sources {
		if kept := cmp.Or(known[source.Address], &modelSource{}); !isReachability(source.Address) {
			kept.ModelSource, kept.Pushed = source, e.blind.IsPushed(source.Address)
			result.sources[source.Address] = kept
		}
	}
}
