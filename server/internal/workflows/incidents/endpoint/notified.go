package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

const (
	searchPage    = 1000
	searchTimeout = 2 * time.Second
	searchTotal   = 6 * time.Second
	// namedAlerts is how many IDs fit into a search's condition. Beyond that, this node filters.
	namedAlerts = 150
	// clockSlack allows for the clocks of other nodes.
	clockSlack = 5 * time.Minute
)

const hasLostEvents = "it has lost events of that time"

// eventSearch collects events from all tiers, and records the nodes whose events are missing.
type eventSearch struct {
	*view
	from     model.Time
	began    time.Time
	missing  map[string]string // why, by the name of the node
	warnings []string
}

// notified returns who was notified of an incident's alerts. It reads that from the event logs, since
// each tier pages by itself, often before the incident exists, and must not reveal its channels to a
// site.
func (v *view) notified(ctx context.Context, head *index.Stored) (lines []line, warnings []string) {
	f := &eventSearch{view: v, from: head.OpenedAt, began: time.Now(), missing: map[string]string{}}
	incidentOf := map[string]string{}
	for _, m := range v.members(head) {
		incidentOf[m.ID] = m.incident.ID
		f.from = min(f.from, m.Since)
	}
	f.addCalls(ctx, v.family(head), incidentOf)
	if len(incidentOf) == 0 {
		return nil, f.gaps(head)
	}

	filter := &apiv1.EventFilter{Name: lifecycle.EventPrefix + lifecycle.KindDelivery}
	if ids := slices.Sorted(maps.Keys(incidentOf)); len(ids) <= namedAlerts {
		filter.Where = "source in " + strings.ReplaceAll(fmt.Sprintf("%q", ids), `" "`, `","`)
	}

	listed := map[string]bool{}
	f.search(ctx, filter, func(e *apiv1.Event) {
		id := timeline.NodeID(e.GetNode(), e.GetTime(), e.GetMessage()) // one message has a note for each of its alerts
		if incident := incidentOf[e.GetSource()]; incident != "" && field(e, "reason") == "" && !listed[id] {
			listed[id] = true
			lines = append(lines, deliveryLine(id, incident, e))
		}
	})
	return lines, f.gaps(head)
}

// addCalls adds to incidentOf the alerts and notices that have paged for one of these incidents.
func (f *eventSearch) addCalls(ctx context.Context, family []*index.Stored, incidentOf map[string]string) {
	called := map[string]string{}
	for _, in := range family {
		for _, e := range in.Entries {
			if e.Notify {
				incidentOf[notify.NoticeID(e.ID)] = in.ID
			}
		}

		byUser := in.Unpaged || in.Called != 0
		if byUser || in.Round > 0 || in.Last(func(e *timeline.Entry) bool { return e.Kind == timeline.KindEscalated }) != nil {
			called[in.Context.Path.Base()] = in.ID
			f.from = min(f.from, in.OpenedAt)
		}
	}
	if len(called) == 0 {
		return
	}

	where := fmt.Sprintf("fields.%s == %q", lifecycle.FieldDefinition, "/alerts/"+builtin.IncidentWaiting)
	f.search(ctx, &apiv1.EventFilter{Name: lifecycle.EventPrefix + lifecycle.Raised, Where: where}, func(e *apiv1.Event) {
		subject, _ := model.ParsePath(field(e, lifecycle.FieldPath))
		if id := called[subject.Base()]; id != "" {
			incidentOf[e.GetSource()] = id
		}
	})
}

func (f *eventSearch) search(ctx context.Context, filter *apiv1.EventFilter, visit func(*apiv1.Event)) {
	q := &apiv1.SearchRequest{Filter: filter, From: (f.from - model.Time(clockSlack)).String(), Limit: searchPage, Timeout: searchTimeout.String()}
	for more := true; more; more = q.GetAfter() != "" {
		if time.Since(f.began) > searchTotal {
			f.warnings = append(f.warnings, "later notifications may be missing: the search took too long")
			return
		}
		page, err := f.Search(ctx, q)
		if err != nil {
			f.warnings = append(f.warnings, "who was notified cannot be read: "+err.Error())
			return
		}

		for _, e := range page.GetEvents() {
			visit(e)
		}
		for _, node := range page.GetMissing() {
			f.missing[node.GetName()] = "it did not answer"
			if node.GetReason() == "damaged" {
				f.missing[node.GetName()] = hasLostEvents
			}
		}
		if page.GetDamaged() > 0 {
			f.missing[f.Name] = hasLostEvents
		}
		q.After = page.GetCursor()
	}
}

// gaps returns warnings for the nodes that may have notified somebody, but did not answer or have
// deleted their events of that time.
func (f *eventSearch) gaps(head *index.Stored) []string {
	involved := map[model.Path]bool{}
	for _, in := range f.family(head) {
		involved[in.Root] = true
	}
	for _, m := range f.members(head) {
		involved[m.incident.Here(m.Site)] = true
	}

	for _, folder := range f.all.Folders {
		root := folder.Parent()
		c, exists := f.Tree.Lookup(folder)
		if !exists || !slices.ContainsFunc(slices.Collect(maps.Keys(involved)), root.Contains) {
			continue
		}

		names := append([]string{f.Name}, c.Route.Names()...)
		log, _ := root.Join(controller.EventsPath)
		oldest := f.Variable(log, "oldest")
		switch node := names[len(names)-1]; {
		case f.missing[node] != "":
			f.warnings = append(f.warnings, "notifications by "+node+" may be missing: "+f.missing[node])
		case f.Variable(log, "dropped").Int64() > 0 && (oldest.IsNone() || oldest.Time() > f.from):
			f.warnings = append(f.warnings, "notifications by "+node+" may be missing: its event log does not reach back so far")
		}
	}
	slices.Sort(f.warnings)
	return slices.Compact(f.warnings)
}

func field(e *apiv1.Event, name string) string {
	for _, f := range e.GetFields() {
		if f.GetName() == name {
			return f.GetValue().GetStringValue()
		}
	}
	return ""
}

func deliveryLine(id, incident string, e *apiv1.Event) line {
	written, _ := model.ParseTime(cmp.Or(e.GetTime(), e.GetCommitted())) // the search wrote it
	return line{&timeline.Entry{ID: id, Written: written}, &apiv1.IncidentEntry{
		Id: id, Incident: incident, Kind: string(timeline.KindNotified), Written: written.String(), Via: controller.SplitList(field(e, lifecycle.FieldVia)),
		Summary: e.GetMessage(), Alert: e.GetSource(), Failed: e.GetSeverity() != model.SeverityInfo.String(),
	}}
}
