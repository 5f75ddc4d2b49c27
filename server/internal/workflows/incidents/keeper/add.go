package keeper

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

// maxEntryBytes fits the longest note, even if JSON escapes all of it.
const maxEntryBytes = 56 << 10

// decodeEntry reads a caller's entry, without the fields that only the node may set.
func decodeEntry(text string) (timeline.Entry, error) {
	var sent timeline.Entry
	if len(text) > maxEntryBytes || json.Unmarshal([]byte(text), &sent) != nil {
		return timeline.Entry{}, invalid.Input("use banyan incidents", "the entry is not JSON of at most %d bytes", maxEntryBytes)
	}
	e := timeline.Entry{
		ID: sent.ID, Kind: sent.Kind, Value: sent.Value, Text: sent.Text, Alert: sent.Alert, Ticket: sent.Ticket, Source: sent.Source,
		Written: sent.Written, Seen: sent.Seen, Round: sent.Round, Notify: sent.Notify,
	}
	return e, e.Validate()
}

// add commits a caller's entry, and returns why it had no effect, if so.
func (k *Keeper) add(ctx context.Context, by access.Principal, path model.Path, text string) (overruled string, err error) {
	e, err := decodeEntry(text)
	if err != nil {
		return "", err
	}
	e.By, e.Via = controller.Actor(by, k.Name)
	e.Written = cmp.Or(e.Written, k.now())

	err = k.change(ctx, path, func(d *draft) error {
		if d.Entry(e.ID) == nil {
			if err := k.checkAndAdd(by, d, e); err != nil {
				return err
			}
		}
		overruled = d.Entry(e.ID).Overruled
		return k.checkOperable(by, d)
	})
	return overruled, err
}

// checkAndAdd checks what an entry refers to, and adds it.
func (k *Keeper) checkAndAdd(by access.Principal, d *draft, e timeline.Entry) (err error) {
	switch e.Kind {
	case timeline.KindProcedure:
		return k.attach(by, d, d.scope(), e)
	case timeline.KindState:
		err = k.checkHiddenAlerts(by, d, &e)
	case timeline.KindAlert:
		e.Alert, err = k.verified(by, e.Alert)
	case timeline.KindMerged:
		return k.merge(by, d, e)
	}
	if err != nil {
		return err
	}
	return d.Add(e, k.now())
}

// checkHiddenAlerts prevents a writer from mitigating or resolving an incident that has an active
// alert which is hidden from them. A desk's change is overruled instead of refused, so that the desk
// reopens the ticket.
func (k *Keeper) checkHiddenAlerts(by access.Principal, d *draft, e *timeline.Entry) error {
	hidden := func(m *timeline.Member) bool {
		return m.Active && !k.Router.Decide(by, m.Quote.Entity(model.Root), model.RightView, false).Allowed
	}
	switch {
	case !timeline.Before(timeline.Acknowledged, e.Value), !slices.ContainsFunc(d.Members, hidden):
		return nil
	case e.Source != "":
		e.Overruled = "it has an active alert that the desk may not see"
		return nil
	}
	return &model.Error{Kind: model.KindDenied, Detail: "denied by " + k.Name + ": the incident has an active alert that you may not see", Remedy: "add a note instead"}
}

// verified returns an alert as this node knows it. The writer's description counts only if the alert
// has closed while the entry was on its way.
func (k *Keeper) verified(by access.Principal, sent *timeline.Alert) (*timeline.Alert, error) {
	if _, open := k.Alerts.Lookup(sent.ID); open {
		known, _, err := k.alertsFor(by, []string{sent.ID})
		if err != nil {
			return nil, err
		}
		return known[0], nil
	}

	if !k.Router.Decide(by, sent.Quote.Entity(model.Root), model.RightView, false).Allowed {
		return nil, NoAlert(sent.ID)
	}
	sent.Active = false
	return sent, nil
}

// merge includes an incident on which the user may act, and takes its severity if that is higher.
func (k *Keeper) merge(by access.Principal, d *draft, e timeline.Entry) error {
	all, id := k.Index.Snapshot(), e.Value
	allowed := slices.IndexFunc(all.ByID[id], func(s *index.Stored) bool {
		return k.Router.Decide(by, s.Function(FunctionAdd), model.RightOperate, true).Allowed
	})
	if allowed < 0 {
		return invalid.Input("", "%s has no incident %.64q on which you may act", k.Name, id)
	}

	other := all.ByID[id][allowed]
	if slices.ContainsFunc(all.Family(other, all.Nearest), func(s *index.Stored) bool { return s.ID == d.stored.ID }) {
		return invalid.Input("", "an incident cannot be merged into itself, or into one that it includes")
	}

	if d.About.Follows && !sameSite(d.stored, other) {
		d.About.Follows = false
	}
	if err := d.Add(e, k.now()); err != nil || other.Severity <= d.Severity {
		return err
	}
	return d.Write(timeline.Entry{ID: timeline.NodeID(e.ID), Kind: timeline.KindSeverity, Value: other.Severity.String()}, k.now())
}

// sameSite reports whether two incidents are about one site, and only that.
func sameSite(a, b *index.Stored) bool {
	siteOf := func(s *index.Stored) model.Path {
		if len(s.Members) == 0 {
			return s.Root
		}
		return s.Here(s.Members[0].Site)
	}
	spansSites := !b.About.Follows && len(b.About.Quotes) > 0
	return siteOf(a) == siteOf(b) && !spansSites
}
