package takeout

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"banyan/access"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

const beginning = "1970-01-01T00:00:01Z"

func (e *export) writeAll(ctx context.Context) {
	now := e.Now().UTC()
	until := now.Format(time.RFC3339Nano)
	if e.home != e.tenant {
		e.writeSettings(ctx, "settings/account.yaml", e.tenant)
	}
	contexts := e.writeSettings(ctx, "settings/home.yaml", e.home)
	probes, _ := e.home.Child(isolation.FolderProbes) // five short segments always fit
	for _, probe := range contexts {
		if probe.Parent() == probes {
			e.writeSettings(ctx, "settings/probes/"+probe.Base()+".yaml", isolation.PointOf(probe))
		}
	}
	e.writeUsers(ctx)
	e.writeHistory(ctx, contexts, until)

	for _, log := range [][2]string{{"events.jsonl", "event"}, {"alert-log.jsonl", "alert"}} {
		e.begin(log[0])
		query := url.Values{"path": {e.home.String()}, "log": {log[1]}, "from": {beginning}, "until": {until}, "limit": {"1000"}, "timeout": {"60s"}}
		e.pages(ctx, "/search", query, "after", func(p *page) { e.lines("", p.Events...) })
	}
	e.begin("alerts.jsonl")
	e.pages(ctx, "/alerts", url.Values{"path": {e.home.String()}}, "after", func(p *page) { e.lines("", p.Alerts...) })
	e.writeIncidents(ctx)

	for year := now.AddDate(0, -26, 0).Year(); year <= now.Year(); year++ { // a report has at most 400 days
		e.begin(fmt.Sprintf("usage/%d.csv", year))
		period := fmt.Sprintf("%d-01-01..%[1]d-12-31", year)
		e.write(e.get(ctx, "/report", url.Values{"type": {"usage"}, "tenants": {e.tenant.Base()}, "step": {"day"}, "period": {period}, "timezone": {"UTC"}, "format": {"csv"}}))
	}
	e.writeReadme()
}

// writeSettings writes those of one node, and returns the paths that the caller sees at and below the scope.
func (e *export) writeSettings(ctx context.Context, name string, scope model.Path) []model.Path {
	e.begin(name)
	reader := settingsfile.NewStateReader()
	if err := e.Core.Export(ctx, &apiv1.ExportRequest{Path: scope.String()}, reader.Add); err != nil {
		e.note("%s could not be read: %v", scope, err)
		return nil
	}
	if overlay, stale := e.Tree.Staleness(scope); stale && overlay.Before == 0 {
		e.note("its node is unreachable, so these are the last known settings")
	}
	e.write(settingsfile.Write(reader.State, scope))
	return slices.SortedFunc(maps.Keys(reader.State.Contexts), model.Path.Compare)
}

func (e *export) writeUsers(ctx context.Context) {
	e.begin("users.csv")
	users, _ := e.tenant.Child("users") // three short segments always fit
	response, err := e.Router.Execute(ctx, e.who, router.Request{Op: controller.OpCall, Path: users, Name: "list"})
	if err != nil {
		e.note("%v", err)
		return
	}
	e.write([]byte("user,right,enabled\n"))
	for _, row := range response.Results[0].Value.Table().Rows { // no name has a character that needs quotes
		e.write(fmt.Appendf(nil, "%s,%s,%t\n", row[0].Text(), row[1].Text(), row[2].Bool()))
	}
}

// addresses returns the variables that may have history: those of some contexts, and the removed ones.
func (e *export) addresses(ctx context.Context, contexts []model.Path) (all []string) {
	for _, path := range contexts {
		if c, there := e.Tree.Lookup(path); there && c.Schema.Kind != access.KindOpenAlert {
			for _, v := range c.Schema.Variables {
				if archive.Recordable(v.Type) {
					all = append(all, model.Address{Path: path, Name: v.Name}.String())
				}
			}
		}
	}
	removed, partial, err := e.History.AllRemoved(ctx, e.who, e.home, func(r *history.Removed) bool {
		if r.Succeeded {
			e.note("an earlier device at %s has history of its own: use banyan history --earlier", r.Context.Path)
		}
		return !r.Succeeded
	})
	if partial || err != nil {
		e.note("the removed devices of some nodes could not be listed")
	}
	for i := range removed {
		all = append(all, removed[i].Address().String())
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (e *export) writeHistory(ctx context.Context, contexts []model.Path, until string) {
	members := func(address, unit string) string {
		object, _ := json.Marshal(map[string]string{"address": address, "unit": unit}) // texts always encode
		return string(object[1:len(object)-1]) + ","
	}

	e.begin("history.jsonl")
	thinned := map[string]time.Time{} // when the samples begin, if there were earlier ones
	for _, address := range e.addresses(ctx, contexts) {
		e.pages(ctx, "/history"+address, url.Values{"from": {beginning}, "until": {until}}, "from", func(p *page) {
			e.lines(members(address, p.Unit), p.Samples...)
			if from, err := time.Parse(time.RFC3339Nano, p.SamplesFrom); err == nil {
				thinned[address] = from
			}
		})
	}

	e.begin("rollups.jsonl")
	const window = 9000 * time.Hour // a response has at most 10,000 steps
	for _, address := range slices.Sorted(maps.Keys(thinned)) {
		// It goes back until more than a year has none. The last hour overlaps the first samples.
		for end, more := thinned[address].Truncate(time.Hour).Add(time.Hour), true; more; end = end.Add(-window) {
			p := e.pageAt(ctx, "/history"+address, url.Values{"from": {end.Add(-window).Format(time.RFC3339)}, "until": {end.Format(time.RFC3339)}, "step": {"1h"}})
			e.lines(members(address, p.Unit), p.Rollups...)
			more = len(p.Rollups) > 0 && end.Add(-2*window).Unix() > 0
		}
	}
}

func (e *export) writeIncidents(ctx context.Context) {
	e.begin("incidents.jsonl")
	written := map[string]bool{}
	for _, scope := range slices.Compact([]model.Path{e.tenant, e.home}) {
		e.pages(ctx, "/incidents", url.Values{"path": {scope.String()}, "state": {"all"}}, "after", func(list *page) {
			for _, incident := range list.Incidents {
				var in struct{ ID string }
				if json.Unmarshal(incident, &in) != nil || written[in.ID] {
					continue
				}
				written[in.ID] = true
				e.lines("", incident)
				for skip, more := 0, true; more; {
					p := e.pageAt(ctx, "/incidents/"+in.ID, url.Values{"skip_entries": {strconv.Itoa(skip)}})
					e.lines("", p.Timeline...)
					skip += len(p.Timeline)
					more = p.MoreEntries && len(p.Timeline) > 0
				}
			}
		})
	}
}
