package links

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// publish publishes a link's status as its variables.
func (l *Links) publish(name string, status peering.Status) {
	if status.State == peering.StateStale || status.State == peering.StateConnecting {
		l.hooks.Lost(name)
	}
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return
	}
	c, exists := l.Tree.Lookup(path)
	if !exists || c.Schema.Kind != controller.KindLink {
		return
	}
	state := string(status.State)
	if c.SettingNamed(SettingRevoked).Bool() { // even if the peer has not been notified of it
		state = "revoked"
	}

	values := spareValues.Get().(map[string]model.Value)
	defer spareValues.Put(values)
	defer clear(values)
	values[VariableState] = model.String(state)
	values[VariableSince] = model.Instant(status.Since)
	values[VariableLag] = model.Duration(status.Lag)
	values[VariableAddress] = model.String(status.Address)
	values[VariableSkew] = model.Duration(status.Skew.Round(time.Millisecond))
	values[VariableRoute] = model.String(status.Route)
	values[VariableTransport] = model.String(status.Transport)
	values[variableRehearsal] = model.String(l.Rehearsed.Text(name))
	if status.Beat != 0 {
		values[variableDetection] = model.Duration(2 * status.Beat)
	}
	if status.Failed != 0 {
		values[VariableProblem] = model.String(status.Problem)
		values[VariableProblemAt] = model.Instant(status.Failed)
	}
	maps.Copy(values, l.hooks.Values(&c))
	maps.Copy(values, l.trafficValues(&c))
	maps.Copy(values, l.cloneValues(&c, &status))
	l.addRelease(values, &c, status.Release)
	addDetail(values, &c, &status)
	l.PublishValues(&c, values)
	if RoleOf(&c) != pki.RoleConsumer {
		return
	}
	l.hooks.Provider(name, &status)
	l.renewals.observeLink(name, status.Since)
	feeds := make(map[string]*peering.FeedStatus)
	for i := range status.Feeds {
		feeds[status.Feeds[i].Mount] = &status.Feeds[i]
	}
	l.mu.RLock()
	below := l.below[name]
	l.mu.RUnlock()
	for _, path := range below {
		m, exists := l.Tree.Lookup(path)
		feed := feeds[path.Base()]
		if exists {
			l.hooks.Mount(m.ID, feed)
		}
		if exists && feed != nil {
			l.publishMount(&m, feed, staleReason(name, &status, feed))
		}
	}
}

// addDetail adds a link's detail to values, which must already hold the link's CloneVariables.
func addDetail(values map[string]model.Value, c *tree.Context, status *peering.Status) {
	detail := detailOf(c, status)
	if detail == "" && values[VariableCloneProblem].Text() != "" {
		detail = "cloned: several machines have the other node's ID"
	}
	values[controller.VariableDetail] = model.String(detail)
}

// detailOf says why a link is in its state. One that waits to be dialled has no error of its own.
func detailOf(c *tree.Context, status *peering.Status) string {
	if c.SettingNamed(SettingRevoked).Bool() {
		return pki.Revoked.String()
	}
	if status.Grace > 0 && !isConnected(status.State) && !strings.Contains(status.Detail, DetailRestart) {
		return DetailRestart + controller.Because(status.Detail)
	}
	waits := status.State == peering.StateConnecting && !c.SettingNamed(SettingDials).Bool()
	if !waits || status.Detail != "" {
		return status.Detail
	}
	detail := "waiting for " + c.SettingNamed(SettingPeerName).Text() + " to dial"
	if c.SettingNamed(SettingAddresses).Text() != "" {
		detail += "; addresses is unused while dials is false"
	}
	return detail
}

// staleReason names the link that makes a mount stale, and the cause. It returns "" if the link is up.
func staleReason(name string, link *peering.Status, feed *peering.FeedStatus) string {
	state, why := link.State, link.Detail
	if state == peering.StatePartial { // a partial state means that the link's other mounts are up
		state, why = feed.State, feed.Detail
	}
	if state == peering.StateUp {
		return ""
	}
	return "link " + name + " is " + string(state) + controller.Because(why)
}

func (l *Links) publishMount(c *tree.Context, feed *peering.FeedStatus, reason string) {
	path, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
	if err != nil {
		return
	}
	l.mu.RLock()
	if m := l.Running[c.ID]; m != nil {
		m.store.Confirm(feed.Heard, !feed.Stale)
	}
	l.mu.RUnlock()
	state := "good"
	detail := ""
	since := feed.Since
	if o, stale := l.Tree.Staleness(path); stale && o.Before == 0 {
		state = "stale"
		detail = cmp.Or(reason, o.Hop)
		since = o.Since
	}
	switch {
	case feed.State == peering.StateWithdrawn, feed.State == peering.StateRefused:
		state = string(feed.State)
		detail = feed.Detail
		since = feed.Since
	case feed.Loop != "":
		state, detail = "loop", "loop: "+feed.Loop
	}

	values := spareValues.Get().(map[string]model.Value)
	defer spareValues.Put(values)
	defer clear(values)
	values[VariableState] = model.String(state)
	values[VariableSince] = model.Instant(since)
	values[VariableMounted] = model.Int64(int64(feed.Contexts))
	values[controller.VariableDetail] = model.String(detail)
	values[variableWanted] = model.String(wantedText(feed.Wanted))
	values[VariableRefused] = model.String(feed.Refused)
	values[VariableLagChanges] = model.Duration(0)
	values[VariableLagSamples] = model.Duration(0)
	if feed.AsOf != 0 {
		values[VariableAsOf] = model.Instant(feed.AsOf)
	}
	for _, lane := range feed.Lanes {
		switch lane.Kind {
		case linkv1.LaneKind_LANE_KIND_CHANGES:
			values[VariableLagChanges] = model.Duration(lane.Behind)
		case linkv1.LaneKind_LANE_KIND_SAMPLES:
			values[VariableLagSamples] = model.Duration(lane.Behind)
		}
	}
	l.PublishValues(c, values)
}

// These pools reduce allocations when a thousand links and mounts publish their statistics in turn.
var (
	spareBatches = sync.Pool{New: func() any { return new(tree.Batch) }}
	spareValues  = sync.Pool{New: func() any { return map[string]model.Value{} }}
)

// PublishValues publishes the changed values of a local context.
func (l *Links) PublishValues(c *tree.Context, values map[string]model.Value) {
	now := model.TimeOf(l.Config.Now())
	batch := spareBatches.Get().(*tree.Batch)
	defer spareBatches.Put(batch)
	defer batch.Reset()

	for i := range c.Schema.Variables {
		name := c.Schema.Variables[i].Name
		value, given := values[name]
		if !given {
			continue
		}
		r, exists := l.Tree.Read(model.Address{Path: c.Path, Name: name})
		unchanged := exists && r.Sample.Value.Equal(value) && r.Sample.Quality == model.QualityGood
		if unchanged && name != VariableLag {
			continue
		}
		batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: value, Source: now})
	}
	l.Tree.Publish(batch)
}

// PublishChanged publishes the status of links whose settings or mounts have changed since the last
// time, or of all links at first. State changes are published separately, as they happen.
func (l *Links) PublishChanged(rows []tree.Context, mounts map[string][]tree.Context) {
	changed := func(c tree.Context) bool { return c.Change > l.published }
	for i := range rows {
		c := &rows[i]
		name := c.Path.Base()
		if c.Schema.Kind != controller.KindLink {
			continue
		}
		if l.published > 0 && !changed(*c) && !slices.ContainsFunc(mounts[name], changed) {
			continue
		}
		if status, exists := l.Hub.Status(name); exists {
			l.publish(name, status)
			continue
		}
		if now, exists := l.LinkNamed(name); !exists || now.Slots != c.Slots {
			continue // removed since it was listed; its slots may have been reassigned
		}
		state, detail := "invited", "nobody has joined yet"
		if c.SettingNamed(SettingPeer).Text() != "" {
			state = "incomplete"
			detail = "the link's settings are invalid; see the log"
		}
		l.PublishValues(c, map[string]model.Value{VariableState: model.String(state), controller.VariableDetail: model.String(detail)})
	}
}

// Traffic returns the totals of all links.
func (l *Links) Traffic() peering.Traffic { return l.Hub.Traffic() }

// LinkStates counts links and feeds by state.
func (l *Links) LinkStates() (links, feeds map[string]int) {
	links, feeds = make(map[string]int), make(map[string]int)
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		status, exists := l.Hub.Status(c.Path.Base())
		if !exists {
			continue
		}
		links[string(status.State)]++
		for i := range status.Feeds {
			feeds[string(status.Feeds[i].State)]++
		}
	}
	return links, feeds
}
