package fleet

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

// Outcomes of pruning a leftover.
const (
	pruneRemovable = "removable"
	pruneKept      = "kept"
	pruneRemoved   = "removed"
	pruneFailed    = "failed"
)

// Limits of one list of leftovers, which keep it below the limit of a value.
const (
	maxPruned      = 2000
	maxPrunedBytes = 256 << 10
	maxPruneDetail = 200
)

// pruneTimeout keeps a site that does not answer from using up the caller's time.
const pruneTimeout = 15 * time.Second

var (
	siteField = model.Field{Name: "site", Type: model.TypeString, Optional: true, Description: "Only at the site with this path."}

	leftoverFields = []model.Field{
		{Name: "contexts", Type: model.TypeTable, Description: "site, path, kind, outcome and detail."},
		{Name: "more", Type: model.TypeInt64, Description: "How many did not fit in the list; they are listed once these are removed."},
	}
)

// pruneRow is one row of a list of leftovers.
type pruneRow struct {
	site            *site
	context         tree.Context
	outcome, detail string
}

// prunePlan lists the leftovers of an assignment that one caller sees, the removable ones first.
// Within a site, children come before their parents.
type prunePlan struct {
	rows []*pruneRow
	more int
}

// visibleLeftovers returns the leftovers at a site that still exist, and that a principal may see.
func (f *Fleet) visibleLeftovers(o *outcome, who access.Principal) []tree.Context {
	var found []tree.Context
	for _, l := range o.leftovers {
		if c, same := f.lookupID(l.path, l.id); same && controller.Sees(f.cfg.Router.Decider(), who, &c) {
			found = append(found, c)
		}
	}
	return found
}

func (f *Fleet) planPruning(outcomes []*outcome, who access.Principal) *prunePlan {
	var removable, kept []*pruneRow
	for _, o := range outcomes {
		contexts := f.visibleLeftovers(o, who)
		// Profiles come last, since the devices that use them may go too.
		rank := func(c *tree.Context) int {
			if c.Schema.Kind == storedprofiles.Kind {
				return 1
			}
			return 0
		}
		slices.SortFunc(contexts, func(a, b tree.Context) int { return cmp.Or(rank(&a)-rank(&b), b.Path.Compare(a.Path)) })

		leaving := map[model.Path]bool{}
		for _, c := range contexts {
			if reason := f.reasonToKeep(o.site, &c, leaving, who); reason != "" {
				kept = append(kept, &pruneRow{o.site, c, pruneKept, reason})
				continue
			}
			leaving[c.Path] = true
			removable = append(removable, &pruneRow{site: o.site, context: c, outcome: pruneRemovable})
		}
	}

	all, size := slices.Concat(removable, kept), 0
	for i, row := range all {
		size += 2 * len(row.context.Path.String())
		if i == maxPruned || size > maxPrunedBytes {
			return &prunePlan{rows: all[:i], more: len(all) - i}
		}
	}
	return &prunePlan{rows: all}
}

// reasonToKeep returns why a leftover cannot be removed now, or "". Contexts that the caller cannot
// see are never given as a reason; the site itself refuses to remove a context that has children.
func (f *Fleet) reasonToKeep(s *site, c *tree.Context, leaving map[model.Path]bool, who access.Principal) string {
	if f.offlineSince(c.Path) != 0 {
		return "the site is offline"
	}
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind}
	if !f.cfg.Router.Decide(who, entity, model.RightConfigure, true).Allowed {
		return "you may not remove it"
	}

	staying := func(below model.Path, matters func(*tree.Context) bool) (found string) {
		f.cfg.Tree.Walk(below, nil, func(other *tree.Context) bool {
			stays := other.Path != c.Path && !leaving[other.Path]
			if stays && matters(other) && controller.Sees(f.cfg.Router.Decider(), who, other) {
				found = other.Path.String()
			}
			return found == ""
		})
		return found
	}
	if c.Schema.Kind == storedprofiles.Kind {
		user := staying(s.root, func(other *tree.Context) bool {
			uses := slices.Contains(controller.SplitList(other.SettingNamed("profile").Text()), c.Path.Base())
			return uses && other.ID.Node == s.Node && f.sees(who, other, model.EntrySetting, "profile")
		})
		if user != "" {
			return "it is used by " + user
		}
	}
	dependant := staying(s.root, func(other *tree.Context) bool {
		parent, has := other.SettingNamed("parent").Ref()
		return has && c.Path.Contains(parent.Path) && f.sees(who, other, model.EntrySetting, "parent")
	})
	if dependant != "" {
		return "it is the parent of " + dependant
	}
	if f.cfg.Kinds[c.Schema.Kind].Whole {
		return "" // what is below it is part of it
	}
	child := staying(c.Path, func(other *tree.Context) bool { return !leavesWithAncestor(other.Path, c.Path, leaving) })
	if child != "" {
		return "it contains " + child
	}
	return ""
}

func leavesWithAncestor(path, top model.Path, leaving map[model.Path]bool) bool {
	for at := path; at != top && !at.IsRoot(); at = at.Parent() {
		if leaving[at] {
			return true
		}
	}
	return false
}

// digest identifies the removable contexts.
func (p *prunePlan) digest() string {
	sum := sha256.New()
	for _, row := range p.rows {
		if row.outcome == pruneRemovable {
			_, _ = fmt.Fprintln(sum, row.context.ID, row.context.Path)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

func (p *prunePlan) results() []model.Argument {
	table := &model.Table{Columns: columns(model.TypeString, "site", "path", "kind", "outcome", "detail")}
	for _, row := range p.rows {
		table.Rows = append(table.Rows, []model.Value{
			model.String(row.site.root.String()), model.String(row.context.Path.String()), model.String(row.context.Schema.Kind),
			model.String(row.outcome), model.String(controller.Clip(row.detail, maxPruneDetail)),
		})
	}
	return []model.Argument{{Name: "contexts", Value: model.TableValue(table)}, {Name: "more", Value: model.Int64(int64(p.more))}}
}

// prune removes the contexts that the caller was shown, with the caller's own rights.
func (f *Fleet) prune(ctx context.Context, p *prunePlan, digest string, who access.Principal) ([]model.Argument, error) {
	if digest != p.digest() {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the list of what would be removed has changed", Remedy: "look at it again"}
	}
	bySite := map[*site][]*pruneRow{}
	for _, row := range p.rows {
		if row.outcome == pruneRemovable {
			bySite[row.site] = append(bySite[row.site], row)
		}
	}

	var sites errgroup.Group
	sites.SetLimit(maxApplying)
	for _, rows := range bySite {
		sites.Go(func() error {
			for len(rows) > 0 { // a batch is atomic, so it is sent again without what was refused
				f.removeBatch(ctx, rows, who)
				rows = slices.DeleteFunc(rows, func(row *pruneRow) bool { return row.outcome != pruneRemovable })
			}
			return nil
		})
	}
	err := sites.Wait()
	controller.Signal(f.wake)
	return p.results(), err
}

// removeBatch sends one batch of removals, and sets the outcome of at least one row. The expected
// revision ensures that the site has not replaced the context.
func (f *Fleet) removeBatch(ctx context.Context, rows []*pruneRow, who access.Principal) {
	request := router.Request{Op: controller.OpApply}
	for _, row := range rows {
		request.Edits = append(request.Edits, router.Edit{Op: controller.OpRemove, Path: row.context.Path, Expected: row.context.Version})
	}
	ctx, cancel := context.WithTimeout(ctx, pruneTimeout)
	defer cancel()
	_, err := f.cfg.Router.Execute(ctx, who, request)

	if refusal, ok := errors.AsType[*model.Error](err); ok && refusal.Edit >= 1 && refusal.Edit <= len(rows) {
		for _, refused := range append([]*model.Error{refusal}, refusal.Also...) {
			if refused.Edit >= 1 && refused.Edit <= len(rows) {
				cause := model.Error{Kind: refused.Kind, Detail: refused.Code.Plain(refused.Detail), Err: refused.Err}
				rows[refused.Edit-1].outcome = pruneFailed
				rows[refused.Edit-1].detail = cause.Error()
			}
		}
		return
	}
	for _, row := range rows {
		row.outcome = pruneRemoved
		if err != nil {
			row.outcome, row.detail = pruneFailed, err.Error()
		}
	}
}
