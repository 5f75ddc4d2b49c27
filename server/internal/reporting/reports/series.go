package reports

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/references"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/timeseries/history"
)

const maxSeries = 10_000

// series is a variable whose history is read.
type series struct {
	*subject
	*model.Variable
	removed   time.Time        // when its history ends; zero if it still exists
	succeeded bool             // as in history.Removed
	stays     references.Stays // set by locate

	// The fields below are set while it is read.
	unanswered  bool // its owner did not answer
	unrecorded  bool
	notInPolicy bool  // no policy records it
	keptFrom    int64 // history before this time was deleted; 0 if none was
	sameTime    bool  // as in archive.Result
	summed      bool  // its readings are amounts
}

func (s *series) address() model.Address { return model.Address{Path: s.Path, Name: s.Name} }

// seriesOf returns the selected variables, with the removed ones that existed during the period.
func (r *run) seriesOf(ctx context.Context, entries func(*model.Schema) []string) (all []*series, err error) {
	warned := len(r.doc.Warnings)
	subjects, err := r.subjects(entries)
	if err != nil {
		return nil, err
	}
	for i := range subjects {
		s := &subjects[i]
		for _, name := range s.names {
			all = append(all, &series{subject: s, Variable: &s.Schema.Variables[s.Schema.VariableIndex(name)]})
		}
	}

	removed, partial, err := r.removedSeries(ctx, entries)
	if err != nil {
		return nil, err
	}
	for _, s := range removed {
		r.addEntrySource(s.subject, s.Name)
	}
	if len(removed) > 0 {
		r.doc.Warnings = r.doc.Warnings[:warned] // drop the warning that nothing matches
	}
	if partial {
		r.doc.Warn("Not all nodes have listed their removed devices, so some may be left out.")
	}
	if all = r.withRemoved(all, removed); len(all) > maxSeries {
		return nil, model.Errorf(model.KindExhausted, "the report has %d variables, and the limit is %d: narrow paths", len(all), maxSeries)
	}
	return all, nil
}

// locate finds the paths that some series have had since the period began.
func (r *run) locate(ctx context.Context, all []*series) error {
	if len(all) == 0 {
		return nil
	}
	below := all[0].Path
	for _, s := range all {
		for !below.Contains(s.Path) {
			below = below.Parent()
		}
	}
	past, partial, err := r.cfg.History.Moves(ctx, below, r.period.From)
	if partial {
		r.doc.Warn("Not all nodes have listed their moves, so the past of a moved device may be judged by its present path.")
	}
	for _, s := range all {
		var removed model.Time
		if !s.removed.IsZero() {
			removed = model.TimeOf(s.removed)
		}
		s.stays = past.Stays(s.Path, removed)
	}
	return err
}

// withRemoved adds removed series, and sorts the result by path. History is read by address, so a removed
// series cannot be read if another one now has its address, unless that belongs to another device.
func (r *run) withRemoved(all, removed []*series) []*series {
	type identity struct {
		model.ContextID
		name string
	}
	seen, taken := map[identity]bool{}, map[model.Address]bool{}
	for _, s := range all {
		seen[identity{s.ID, s.Name}], taken[s.address()] = true, true
	}

	var hidden []string
	for _, s := range removed {
		switch id := (identity{s.ID, s.Name}); {
		case seen[id] && !s.ID.IsZero(): // it is mounted twice
		case taken[s.address()] && !s.succeeded:
			hidden = append(hidden, s.address().String())
		default:
			all = append(all, s)
			seen[id] = true
			taken[s.address()] = true
		}
	}
	if len(hidden) > 0 {
		r.lacksSeries = true
		r.doc.Warn("Left out is an earlier variable of another kind or type at: %s.", document.Some(hidden))
	}
	slices.SortStableFunc(all, func(a, b *series) int { return a.Path.Compare(b.Path) })
	return all
}

// removedSeries lists the selected series whose context or variable is gone. partial means that a
// node did not answer.
func (r *run) removedSeries(ctx context.Context, entries func(*model.Schema) []string) (found []*series, partial bool, err error) {
	type place struct {
		model.Path
		model.ContextID
	}
	var order []place
	var lost []string
	byContext := map[place][]history.Removed{}
	for _, root := range r.roots() {
		list, incomplete, err := r.cfg.History.AllRemoved(ctx, r.who, root, func(gone *history.Removed) bool {
			lostInPeriod := gone.LeftOut() == "" && gone.Until > r.period.From.UnixMilli() && gone.From < r.period.Until.UnixMilli()
			return !gone.IsGap() || lostInPeriod && root.Contains(gone.Context.Path)
		})
		if err != nil {
			return nil, false, err
		}
		partial = partial || incomplete
		for _, gone := range list {
			if at := (place{gone.Context.Path, gone.Context.ID}); r.covers(at.Path) && gone.IsGap() {
				lost = append(lost, at.Path.String())
			} else if r.covers(at.Path) {
				if byContext[at] = append(byContext[at], gone); len(byContext[at]) == 1 {
					order = append(order, at)
				}
			}
		}
	}

	if len(lost) > 0 {
		r.doc.Warn("The history of these removed devices was lost, so they may be missing: %s.", document.Some(lost))
	}

	for _, at := range order {
		list := byContext[at]
		s := &subject{Context: *list[0].Context, owner: r.cfg.History.Owner(list[0].Context)}
		s.Schema = &model.Schema{Kind: s.Schema.Kind}
		for _, gone := range list {
			s.Schema.Variables = append(s.Schema.Variables, *gone.Variable)
		}
		s.names = entries(s.Schema)
		for _, gone := range list {
			if slices.Contains(s.names, gone.Variable.Name) && gone.Until > r.period.From.UnixMilli() && gone.From < r.period.Until.UnixMilli() {
				found = append(found, &series{subject: s, Variable: gone.Variable, succeeded: gone.Succeeded, removed: time.UnixMilli(gone.Until).In(r.at.Location())})
			}
		}
	}
	return found, partial, nil
}

// roots returns the fewest paths that have all selected contexts at or below them.
func (r *run) roots() (roots []model.Path) {
	for _, pattern := range r.paths {
		text := pattern.String()
		if i := strings.IndexByte(text, '*'); i >= 0 {
			text = text[:max(strings.LastIndexByte(text[:i], '/'), 0)]
		}
		root, _ := model.ParsePath(cmp.Or(text, "/")) // the root will do for anything else
		if !slices.ContainsFunc(roots, func(other model.Path) bool { return other.Contains(root) }) {
			roots = append(slices.DeleteFunc(roots, root.Contains), root)
		}
	}
	return roots
}
