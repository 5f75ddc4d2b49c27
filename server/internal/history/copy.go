package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/server/internal/history/archive"
	"banyan/tree"
)

const kindCopy = "history-copy"

var copySchema = model.Schema{
	Kind: kindCopy, Description: "Copies the history of mounted variables to this node, so that it can be read while their owners are down.",
	Settings: append(jobSettings(30*24*time.Hour),
		setting("retention", model.Duration(0), "How long copied samples are stored; 0 for as long as they fit."),
		setting("rollup_retention", model.Duration(0), "How long their hourly rollups are stored; 0 for as long as they fit.")),
	Variables: jobVariables,
	Functions: []model.Function{{
		Name: "resync", Right: model.RightConfigure, Idempotent: true,
		Description: "Reads the last backfill again, to fetch what was imported at the owners after it had been copied.",
	}},
}

// copyRule is a history-copy. The first by name that matches a variable copies it.
type copyRule struct {
	jobOptions
	archive.Rule
	id model.ContextID
}

func copyRuleOf(setting func(string) model.Value) (r copyRule, err error) {
	r.Retention, r.RollupRetention = setting("retention").Duration(), setting("rollup_retention").Duration()
	if r.jobOptions, err = jobOptionsOf(setting); err == nil && (r.Retention < 0 || r.RollupRetention < 0) {
		err = model.Errorf(model.KindInvalid, "retention and rollup_retention must not be negative")
	}
	return r, err
}

// copyRules are in the order of their names.
type copyRules []copyRule

// of returns nil for a variable that is not copied.
func (rules copyRules) of(at model.Address) *copyRule {
	for i := range rules {
		if rules[i].matches(at) {
			return &rules[i]
		}
	}
	return nil
}

type copies struct {
	controller.Passive
	history *History
}

func (copies) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	_, err := copyRuleOf(p.After)
	return cmp.Or(checkPlace(p), err)
}

// Call runs resync, the only function.
func (c copies) Call(_ context.Context, at *tree.Context, _ string, _ []model.Argument, _ access.Principal) ([]model.Argument, error) {
	c.history.resync.Store(at.ID, true)
	controller.Signal(c.history.jobsChanged)
	return nil, nil
}

// copier is the sink of a history-copy. The end of the copy is its cursor, so that nothing else
// has to survive a crash, and a new leader of a cluster catches up by itself.
type copier struct {
	*History
	id    model.ContextID
	again bool // ignore what the copy has
}

func (c *copier) wants(key seriesKey) bool {
	if !key.IsCopy() {
		return false
	}
	rule := c.copies.Load().of(key.Address)
	return rule != nil && rule.id == c.id
}

func (c *copier) begin(ctx context.Context, series []*followed) (err error) {
	for _, s := range series {
		if s.tail, err = c.archive.Tail(ctx, s.key); err != nil {
			return err
		}
		if s.tail.Time != 0 && (!c.again || s.tail.Time < s.from) {
			s.from = s.tail.Time + 1
		}
	}
	return nil
}

func (c *copier) take(ctx context.Context, pages []page) error {
	var additions []archive.Addition
	for _, p := range pages {
		if points := p.joined(); len(points) > 0 || p.tail.Open {
			additions = append(additions, archive.Addition{Key: &p.key, Points: points, Through: p.through})
		}
	}
	if err := c.archive.Append(ctx, additions); err != nil {
		return err
	}
	for _, p := range pages {
		if points := p.joined(); len(points) > 0 && points[len(points)-1].Time > p.tail.Time {
			last := points[len(points)-1]
			p.tail.Time, p.tail.Open, p.from = last.Time, !last.IsGap(), max(p.from, last.Time+1)
		}
		p.tail.Through = p.through
	}
	return nil
}

func (*copier) close() {}

// joined returns the points that continue the copy. If the owner no longer has the copy's last
// sample (it crashed, failed over, or deleted it), nothing says how long that held: a gap follows.
func (p *page) joined() []archive.Point {
	switch {
	case p.previous.Time > p.tail.Time:
		return slices.Insert(slices.Clone(p.points), 0, p.previous)
	case !p.tail.Open || p.previous.Time == p.tail.Time || p.from <= p.tail.Time:
		return p.points
	}
	gap := archive.Point{Time: max(p.tail.Through, p.tail.Time+1), Code: archive.GapNotCopied}
	if len(p.points) > 0 && p.points[0].Time <= gap.Time {
		return p.points
	}
	return slices.Insert(slices.Clone(p.points), 0, gap)
}
