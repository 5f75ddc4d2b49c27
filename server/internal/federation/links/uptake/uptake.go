// Package uptake tracks which peers have learned the addresses that this node announces. It does not
// announce them: package links does.
package uptake

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const (
	// FunctionName is the name of Function.
	FunctionName = "announced"

	// recordSpace holds each peer's last report, under the link's ID, so that a site which has learned
	// an address and then goes offline still counts.
	recordSpace = "uptake"

	// listTimeout limits a listing. maxChecks limits the connections that peers open to this node at
	// once for it, because the listener closes unauthenticated ones beyond 128 from one address.
	listTimeout = 25 * time.Second
	maxChecks   = 64
)

// Function declares /links:announced.
var Function = model.Function{
	Name: FunctionName, Right: model.RightAdminister, Idempotent: true,
	Description: "Lists which peers have learned the addresses in announce.",
	Parameters: []model.Field{
		{Name: "check", Type: model.TypeBool, Optional: true, Description: "Has each connected provider try the addresses. It takes at most 25 s."},
	},
	Results: []model.Field{
		{Name: "addresses", Type: model.TypeString, Description: "The announced addresses."},
		{Name: "peers", Type: model.TypeTable, Description: "Each link with its state. ready says that its peer no longer depends on other addresses."},
	},
}

// Tracker stores the peers' reports, and lists them.
type Tracker struct{ *links.Links }

// record is a peering.Uptake without the result of a check.
type record struct {
	Software string   `json:"software,omitempty"`
	Reports  bool     `json:"reports,omitempty"`
	Follows  bool     `json:"follows,omitempty"`
	Known    []string `json:"known,omitempty"`
}

// Reported stores a peer's report if it has changed. A node that never announced stores none.
func (l *Tracker) Reported(ctx context.Context, link string, u peering.Uptake) {
	c, exists := l.LinkNamed(link)
	if !exists {
		return
	}
	before, found, err := l.Store.Record(ctx, recordSpace, c.ID.String())
	value, _ := json.Marshal(record{u.Software, u.Reports, u.Follows, u.Known}) // plain fields
	unused := !found && len(l.Announced()) == 0
	if err != nil || unused || bytes.Equal(before, value) {
		return
	}

	put := store.PutRecord{Space: recordSpace, Key: c.ID.String(), Value: value}
	if _, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{put}}); err != nil && ctx.Err() == nil {
		l.Log.Warn("the peer's report on announced addresses was not stored", "link", link, "error", err)
	}
}

// ForgetRemoved deletes the reports of links that were removed.
func (l *Tracker) ForgetRemoved(ctx context.Context) error {
	current := map[string]bool{}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		current[c.ID.String()] = true
	}
	var orphans []store.Change
	err := l.Store.Records(ctx, recordSpace, "", func(key string, _ []byte) error {
		if !current[key] {
			orphans = append(orphans, store.DeleteRecord{Space: recordSpace, Key: key})
		}
		return nil
	})
	if err == nil && len(orphans) > 0 {
		_, _ = l.Commits.Do(ctx, store.Commit{Changes: orphans[:min(len(orphans), 1000)]}) // the rest is deleted at the next start
	}
	return nil //nolint:nilerr // leftover reports are harmless, and must not keep the node from starting
}

// uptakeOf returns the latest report of a link's peer, or else the stored one. It is zero if
// there is neither.
func (l *Tracker) uptakeOf(ctx, askCtx context.Context, c *tree.Context, check bool) peering.Uptake {
	u, known := l.Hub.AskUptake(askCtx, c.Path.Base(), check)
	if !known {
		var r record
		value, _, _ := l.Store.Record(ctx, recordSpace, c.ID.String()) // an unreadable record counts as none
		_ = json.Unmarshal(value, &r)
		u = peering.Uptake{Software: r.Software, Reports: r.Reports, Follows: r.Follows, Known: r.Known}
	}
	return u
}

// List implements /links:announced.
func (l *Tracker) List(ctx context.Context, check bool) []model.Argument {
	announced := l.Announced()
	var rows []tree.Context
	if len(announced) > 0 {
		rows = slices.DeleteFunc(controller.DirectlyBelow(l.Tree, controller.LinksPath), func(c tree.Context) bool { return !l.mayConnect(&c) })
		slices.SortFunc(rows, func(a, b tree.Context) int { return strings.Compare(a.Path.Base(), b.Path.Base()) })
	}

	askCtx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	t := &model.Table{Rows: make([][]model.Value, len(rows)), Columns: []model.Column{
		{Name: "link", Type: model.TypeString}, {Name: "ready", Type: model.TypeBool}, {Name: "state", Type: model.TypeString}, {Name: "detail", Type: model.TypeString},
	}}
	slots := make(chan struct{}, maxChecks/max(1, len(l.OwnAddresses())))
	var work sync.WaitGroup
	for i := range rows {
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			v := l.peerFacts(ctx, askCtx, &rows[i], check).assess(announced, check)
			t.Rows[i] = []model.Value{model.String(rows[i].Path.Base()), model.Bool(v.ready), model.String(v.state), model.String(v.detail)}
		})
	}
	work.Wait()
	return []model.Argument{{Name: "addresses", Value: model.String(strings.Join(announced, ","))}, {Name: "peers", Value: model.TableValue(t)}}
}

// mayConnect reports whether a link has a peer, or can still get one.
func (l *Tracker) mayConnect(c *tree.Context) bool {
	joined := c.SettingNamed(links.SettingPeer).Text() != ""
	invited := c.SettingNamed(links.SettingInvitedTill).Time() > model.TimeOf(l.Config.Reached())
	usable := c.Schema.Kind == controller.KindLink && !c.SettingNamed(links.SettingRevoked).Bool()
	return usable && (joined || invited)
}

func (l *Tracker) peerFacts(ctx, askCtx context.Context, c *tree.Context, check bool) *peerFacts {
	p := &peerFacts{joined: c.SettingNamed(links.SettingPeer).Text() != "", dialled: c.SettingNamed(links.SettingDials).Bool()}
	if !p.joined || p.dialled {
		return p
	}

	status, _ := l.Hub.Status(c.Path.Base())
	p.linkState = status.State
	p.provider = c.SettingNamed(links.SettingRole).Text() == links.RoleConsumer
	p.Uptake = l.uptakeOf(ctx, askCtx, c, check)
	return p
}
