package broker

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/serving/broker/engine"
)

// feed sends one section of banyan/ to one subscription.
type feed struct {
	*client
	subscription *engine.Subscription
	section      string
	filter       filter     // below the section
	root         model.Path // everything that matches is at or below it
}

// start runs the feed in the background. It returns once the feed is subscribed, so that nothing
// which happens afterwards is missed.
func (f *feed) start(ctx context.Context) error {
	run := f.events
	switch f.section {
	case sectionValues:
		run = f.values
	case sectionAlerts:
		run = f.alerts
	}
	started := make(chan error, 1)
	f.subscription.Go(ctx, func(ctx context.Context) error {
		begun := false
		err := run(auth.WithCaller(ctx, f.caller), sync.OnceFunc(func() {
			begun = true
			started <- nil
		}))
		if !begun {
			started <- err
			return nil
		}
		return err
	})
	return <-started
}

func (f *feed) topic(path string) string { return reserved + "/" + f.section + path }

// send sends a document about a path if the filter selects it. It first checks the right to view
// guardPath again, because a slow client may have lost that right since the document was read.
func (f *feed) send(ctx context.Context, path, guardPath string, document any, m engine.Outgoing) (sent bool, err error) {
	about, err := model.ParsePath(path)
	if err != nil || !f.filter.matches(about) {
		return false, nil //nolint:nilerr // an event of a removed context has no path, and so no topic
	}
	if err := f.subscription.Wait(ctx); err != nil {
		return false, err
	}
	d, err := f.decider()
	if err != nil {
		return false, err
	}
	if at, err := model.ParsePath(guardPath); err == nil && !f.has(d, model.RightView, access.Entity{Path: at}) {
		return false, nil
	}
	if m.Payload, err = json.Marshal(document); err != nil {
		return false, err
	}
	m.Topic = f.topic(path)
	f.subscription.Send(m)
	return true, nil
}

// events streams an event log. A filter that names its section resumes at the last acknowledged
// event. One that selects both logs cannot, since a subscription has only one position.
func (f *feed) events(ctx context.Context, begun func()) error {
	resumes := strings.HasPrefix(f.subscription.Filter, f.topic("/"))
	q := &apiv1.TailRequest{Log: logs[f.section].String(), Filter: &apiv1.EventFilter{Path: f.root.String()}}
	if resumes {
		q.After = f.subscription.Position()
	}
	position := func(cursor string) string {
		if !resumes {
			return ""
		}
		return cursor
	}
	first := true
	take := func(batch *apiv1.TailResponse) error {
		if first {
			f.subscription.SetPosition(position(batch.GetCursor()))
			first = false
			begun()
		}
		for _, e := range batch.GetEvents() {
			if _, err := f.send(ctx, e.GetPath(), e.GetPath(), rest.EventOf(e), engine.Outgoing{Position: position(e.GetKey())}); err != nil {
				return err
			}
		}
		return nil
	}
	err := f.broker.API.TailTo(ctx, q, take)
	if first && model.KindOf(err) == model.KindNotFound { // nothing is there yet
		q.Filter = nil
		err = f.broker.API.TailTo(ctx, q, take)
	}
	return err
}

// closedAlert says that an alert is no longer open, or no longer visible.
type closedAlert struct {
	ID     string `json:"id"`
	Path   string `json:"path"`
	Closed bool   `json:"closed"`
}

// alerts sends the open alerts, the end of those that closed while a persistent client was away, and
// then every change.
func (f *feed) alerts(ctx context.Context, begun func()) error {
	paths := f.subscription.Marks() // of the alerts that the client knows, by ID
	missed := maps.Clone(paths)
	current := true
	return f.broker.Alerts.StreamAlerts(ctx, &apiv1.WatchAlertsRequest{}, func(batch *apiv1.WatchAlertsResponse) error {
		begun()
		for _, a := range batch.GetAlerts() {
			delete(missed, a.GetId())
			if current && !f.subscription.Current {
				paths[a.GetId()] = a.GetPath()
				continue
			}
			sent, err := f.send(ctx, a.GetPath(), a.GetContext(), rest.AlertOf(a), engine.Outgoing{Current: current, Key: a.GetId(), Mark: a.GetPath()})
			if err != nil {
				return err
			}
			if sent {
				paths[a.GetId()] = a.GetPath()
			}
		}

		closed := batch.GetClosed()
		if current && batch.GetSynced() {
			closed = slices.Concat(closed, slices.Sorted(maps.Keys(missed)))
		}
		for _, id := range closed {
			if _, err := f.send(ctx, paths[id], "", closedAlert{id, paths[id], true}, engine.Outgoing{Key: id}); err != nil {
				return err
			}
			delete(paths, id)
		}
		current = current && !batch.GetSynced()
		return nil
	})
}
