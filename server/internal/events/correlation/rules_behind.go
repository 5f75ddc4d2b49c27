package correlation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/rules"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
	"banyan/tree"
)

// FunctionBehind lists the events from which a finding came. It runs on the rule's node, whose log
// also has the events that were not replicated.
const FunctionBehind = "behind"

const defaultBehindLimit = 100

// maxBehindBytes is the maximum size in bytes of the events in one response, so that their table fits
// in one value.
const maxBehindBytes = model.MaxValueBytes / 2

var behindFunction = model.Function{
	Name: FunctionBehind, Right: model.RightView, Idempotent: true, Description: "Lists the events that caused a finding of this rule, oldest first, limited to those that you may see.",
	Parameters: []model.Field{
		{Name: "position", Type: model.TypeString, Description: "The position of the finding's event."},
		{Name: "limit", Type: model.TypeInt64, Optional: true, Description: "Maximum number of events, 1 to 1000. Default 100."},
		{Name: "after", Type: model.TypeInt64, Optional: true, Description: "The key of the last event of the previous page."},
	},
	Results: []model.Field{
		{Name: "events", Type: model.TypeTable, Description: "Key, time, severity, source, path, name, message, node and position of each."},
		{Name: "more", Type: model.TypeBool, Description: "Whether there may be more events. Pass the last key as after to get them."},
		{Name: "changed", Type: model.TypeBool, Description: "Whether the rule has changed since the finding. The events are selected by its current settings."},
	},
}

var behindTable = []model.Column{
	{Name: "key", Type: model.TypeInt64}, {Name: "time", Type: model.TypeTime}, {Name: "severity", Type: model.TypeString}, {Name: "source", Type: model.TypeString},
	{Name: "path", Type: model.TypeRef}, {Name: "name", Type: model.TypeString}, {Name: "message", Type: model.TypeString}, {Name: "node", Type: model.TypeString},
	{Name: "position", Type: model.TypeString},
}

// listCauses implements FunctionBehind.
func (n *Correlation) listCauses(ctx context.Context, at *tree.Context, args controller.Arguments, by access.Principal) ([]model.Argument, error) {
	limit := int(args["limit"].Int64())
	if limit == 0 {
		limit = defaultBehindLimit
	}
	if limit < 1 || limit > eventrecorder.MostRead {
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, eventrecorder.MostRead)
	}
	rule, to, err := RuleOf(at.ID, at.SettingNamed)
	if err != nil {
		return nil, err
	}
	filter := &search.Filter{Node: n.Searcher, Who: by}
	wanted := filter.Wanted
	if by.Link != "" { // a peer sees only the events that its exports include
		tells := n.Coverage.Tells(by.Link)
		wanted = func(e *model.KeptEvent) bool { return filter.Wanted(e) && tells(e) }
	}
	turns := n.Searcher.TurnsOf(by)
	if err := turns.Enter(ctx); err != nil {
		return nil, model.Errorf(model.KindOf(err), "timed out waiting for other searches: %w", err)
	}
	defer turns.Leave()
	finding, err := n.loadFinding(ctx, to, at.ID, args["position"].Text())
	if err != nil {
		return nil, err
	}
	if finding, err = n.latestReport(ctx, to, finding); err != nil {
		return nil, err
	}
	belongs, err := rule.Behind(&finding.Event)
	if err != nil {
		return nil, err
	}
	q := behindQuery(n.Logs.All[model.LogEvent].Kept, filter, finding, to, wanted, belongs)
	q.After = max(q.After, model.EventKey(args["after"].Int64()))
	q.Limit = limit
	page, err := n.Logs.All[model.LogEvent].Kept.Read(ctx, q)
	if err != nil {
		return nil, err
	}
	more := page.Full && len(page.Events) > 0
	changed := rules.VersionOf(&finding.Event) != at.Version.String()
	return []model.Argument{{Name: "events", Value: model.TableValue(behindRows(filter, page.Events))}, {Name: "more", Value: model.Bool(more)}, {Name: "changed", Value: model.Bool(changed)}}, nil
}

// behindQuery returns a query for a finding's events, limited to the range of keys in which they
// can be. in is the log that holds the finding.
func behindQuery(log *eventlog.Log, f *search.Filter, finding *model.KeptEvent, in model.Log,
	wanted func(*model.KeptEvent) bool, belongs func(*condition.Subject) bool,
) eventlog.Query {
	q := eventlog.Query{Bytes: maxBehindBytes, Wanted: wanted, Where: func(e *model.KeptEvent) bool {
		return belongs(&condition.Subject{KeptEvent: e, Path: f.PathOf(e)})
	}}
	var until model.Time
	if !slices.ContainsFunc(finding.Fields, func(f model.Argument) bool { return f.Name == rules.FieldLate }) { // late events are not part of it
		until = finding.Last + model.Time(rules.Slack+time.Second)
	}
	log.Arrived(&q, finding.First, until)
	if in == model.LogEvent {
		q.Before = min(cmp.Or(q.Before, finding.Key), finding.Key)
	}
	return q
}

func behindRows(f *search.Filter, events []model.KeptEvent) *model.Table {
	table := &model.Table{Columns: behindTable}
	for i := range events {
		e := &events[i]
		path, _ := model.ParsePath(f.PathOf(e))
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(int64(e.Key)), model.Instant(e.Committed), model.String(e.Severity.String()), model.String(e.Source), model.Ref(model.Address{Path: path}),
			model.String(e.Name), model.String(e.Message), model.String(e.Origin.String()), model.String(e.Position.String()),
		})
	}
	return table
}

// loadFinding reads a rule's finding at a position in this node's log.
func (n *Correlation) loadFinding(ctx context.Context, in model.Log, rule model.ContextID, position string) (*model.KeptEvent, error) {
	at, err := model.ParsePosition(position)
	if err != nil {
		return nil, err
	}
	piece, err := n.Logs.All[in].Kept.Range(ctx, model.EventRange{EventSource: model.EventSource{Origin: n.ID, Epoch: at.Epoch}, First: at.Number, Last: at.Number}, model.MaxEventBytes)
	if err != nil {
		return nil, err
	}
	if piece == nil || len(piece.Events) == 0 || piece.Events[0].Context != rule {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: "the rule has no finding at " + at.String() + " that is still stored", Remedy: "`banyan events show KEY --json` shows the position of an event",
		}
	}
	return &piece.Events[0], nil
}

// latestReport returns the latest report of a finding: its closing event or its correction, if there
// is one, and otherwise the finding itself.
func (n *Correlation) latestReport(ctx context.Context, in model.Log, finding *model.KeptEvent) (*model.KeptEvent, error) {
	page, err := n.Logs.All[in].Kept.Read(ctx, eventlog.Query{
		After: finding.Key, Least: finding.Severity, Newest: true, Limit: 1, Wanted: func(e *model.KeptEvent) bool {
			if e.Name != ruleevent.Ended || e.Context != finding.Context {
				return false
			}
			return rules.Corrects(&e.Event, finding.Position) || e.First == finding.First && sameGroup(&e.Event, &finding.Event)
		},
	})
	if err != nil || len(page.Events) == 0 {
		return finding, err
	}
	return &page.Events[0], nil
}

func sameField(a, b model.Argument) bool { return a.Name == b.Name && a.Value.Equal(b.Value) }
