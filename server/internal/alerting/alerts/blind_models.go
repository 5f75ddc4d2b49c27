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

// modelResult is a model's output that a definition watches. A limit on it is blind if the model's
// sources are.
type modelResult struct {
	sources   map[model.Address]*modelSource // nil until they are listed
	scannedAt model.Time
	listedAt  model.Time
	change    uint64 // the head of the tree's changes when they were listed
	decider   *access.Decider
}

type modelSource struct {
	series.ModelSource
	Pushed      bool
	blindHandle blind.Handle // used only if Pushed
}

// scanInput passes a watched value to the blind-limit monitor, and its sources too if it is the
// result of a model.
func (e *engine) scanInput(d *definition, h *blind.Handle, in *blind.Input) {
	if in.Kind == blind.KindModel && d.author != nil {
		e.scanSources(d.resultAt(in.At), in)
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

// scanSources checks the sources of a model result, and adds to input the faults that the result's
// own quality does not reveal. The alert is about the model and names no source, because the users
// whom it pages may not be allowed to see the sources.
func (e *engine) scanSources(result *modelResult, input *blind.Input) {
	result.scannedAt = e.now
	input.Pending = result.sources == nil
	optional, optionalGood := 0, 0
	for at, source := range result.sources {
		r, there := e.Tree.Read(at)
		if !there {
			continue
		}
		isGood := r.Sample.Quality.Level == model.Good
		fellSilent := source.Pushed && !isGood && e.FellSilent(at)
		if source.Pushed {
			e.blind.See(&source.blindHandle, &blind.Input{
				Limit: input.Limit, At: at, IsSource: true, Kind: source.Kind, Quality: r.Sample.Quality, Wildcard: source.Wildcard,
				MissingFor: !isGood && !fellSilent && (source.Optional || input.MissingFor),
			})
			e.blind.Sample(&source.blindHandle, e.now, r.Sample)
		}

		if source.Optional {
			optional++
		}
		switch {
		case source.Optional && (isGood || fellSilent && !source.blindHandle.Silent()):
			optionalGood++
		case !isGood && input.Behind.IsRoot():
			input.Behind = e.outageAt(at.Path)
		}
		if source.blindHandle.Silent() && (isGood || !source.Optional) {
			input.Fault = "is computed from a value that has stopped reporting"
		}
		input.Pending = input.Pending || source.blindHandle.Waiting()
	}

	switch isGood := input.Quality.Level == model.Good; {
	case isGood && optional > 0 && optionalGood == 0:
		input.Fault = "is computed from values of which none is good"
	case isGood:
		input.Behind = model.Root
	case !input.Behind.IsRoot() && !input.MissingFor:
		input.Fault = "is computed from a value whose device or site is down"
	}
	input.Pending = input.Pending && input.Fault == ""
}

// readsThroughModel reports whether a result that a definition watches is, or may be, computed from
// a variable.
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

// dueListings drops the results that are no longer watched, and returns a function for each result
// whose sources must be listed. Call those functions without the lock.
func (e *engine) dueListings() (due []func()) {
	e.lock()
	defer e.mu.Unlock()
	change := e.Tree.ChangeHead()
	decider := e.Router.Decider()
	for _, d := range e.definitions {
		for at, result := range d.results {
			isCurrent := result.change == change && result.decider == decider
			switch {
			case result.scannedAt != e.lastBlindScan, d.author == nil:
				delete(d.results, at)
			case result.sources == nil, !isCurrent && !e.within(result.listedAt, listSourcesEvery):
				result.change = change
				result.decider = decider
				result.listedAt = e.now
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
		if entry := cmp.Or(known[source.Address], &modelSource{}); !isReachability(source.Address) {
			entry.ModelSource = source
			entry.Pushed = e.blind.IsPushed(source.Address)
			result.sources[source.Address] = entry
		}
	}
}
