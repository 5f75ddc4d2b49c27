package history

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/tree"
)

const kindCopy = "history-copy"

var copySchema = model.Schema{
	Kind: kindCopy, Description: "Copies the history of mounted variables to this node, so that it can be read while their owners are down.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: stopsHistory,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: copyForm,
	Settings: append(jobSettings(30*24*time.Hour),
		model.Option("retention", model.Retention, model.Duration(0), "How long copied samples are stored; 0 for as long as they fit."),
		model.Option("rollup_retention", model.Retention, model.Duration(0), "How long their hourly rollups are stored; 0 for as long as they fit.")),
	Variables: jobVariables,
	Functions: []model.Function{{
		Name: "resync", Right: model.RightConfigure, Idempotent: true,
		Description: "Copies the backfill period again, to fetch values that were imported at the sites after the first copy.",
	}},
}

// copyRule holds the settings of a history-copy. The first by name that matches a variable copies it.
type copyRule struct {
	jobOptions
	archive.Rule
	id model.ContextID
}

func copyRuleOf(setting func(string) model.Value) (r copyRule, err error) {
	r.Retention = setting("retention").Duration()
	r.RollupRetention = setting("rollup_retention").Duration()
	if r.jobOptions, err = jobOptionsOf(setting); err == nil && (r.Retention < 0 || r.RollupRetention < 0) {
		err = model.Errorf(model.KindInvalid, "retention and rollup_retention must not be negative")
	}
	return r, err
}

// copyRules are in the order of their names.
type copyRules []copyRule

// match returns the rule for a variable, or nil if it is not copied.
func (rules copyRules) match(at model.Address) *copyRule {
	for i := range rules {
		if rules[i].matches(at, "") {
			return &rules[i]
		}
	}
	return nil
}

// copyController is the controller of the kind history-copy.
type copyController struct {
	selectionController[copyRule]
	history *History
}

// Call runs resync, the only function.
func (c copyController) Call(_ context.Context, at *tree.Context, _ string, _ []model.Argument, _ access.Principal) ([]model.Argument, error) {
	c.history.resync.Store(at.ID, true)
	controller.Signal(c.history.jobsChanged)
	return nil, nil
}

// copyClaims is the set of variables for which one history-copy is the first that matches.
type copyClaims struct {
	*History
	id model.ContextID
}

var _ transfer.Claims = copyClaims{}

func (c copyClaims) Has(key archive.Key) bool {
	rule := c.copies.Load().match(key.Address)
	return rule != nil && rule.id == c.id
}

func (c copyClaims) Version() any { return c.copies.Load() }
