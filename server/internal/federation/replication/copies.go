package replication

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/store/eventlog"
	"banyan/tree"
)

// SettingCopyEvents is the minimum severity of a mount's events that are copied here.
const SettingCopyEvents = "copy_events"

// CopySetting declares SettingCopyEvents.
var CopySetting = model.Option(SettingCopyEvents, model.Plain, model.String(model.SeverityWarning.String()),
	"Minimum severity of the other node's events that are copied here: debug, info, notice, warning, error, critical or none. Earlier events are copied too, if it still has them.")

// SettingCopyWhere is a condition that a mount's events must meet to be copied.
const SettingCopyWhere = "copy_where"

// CopyWhereSetting declares SettingCopyWhere.
var CopyWhereSetting = model.Option(SettingCopyWhere, model.Plain, model.String(""),
	"An extra condition that copied events must meet, such as name == \"trap\" && fields.level < 0.2. path is relative to the mount. If you change it, events that it excluded before are fetched.")

// CopyWherePaths lets a move find the paths in SettingCopyWhere.
var CopyWherePaths = &controller.ForeignPaths{Setting: SettingCopyWhere, Means: model.HoldsCode, Roots: func(mount *tree.Context) []model.Path {
	point, _ := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text()) // the mount's controller has checked it
	return []model.Path{point}
}}

// CheckCopied validates a mount's copy_events setting.
func CheckCopied(text string) error {
	_, _, err := CopiedFrom(model.String(text))
	return err
}

// CopiedFrom parses the copy_events setting; on is false for "none".
func CopiedFrom(v model.Value) (least model.Severity, on bool, err error) {
	if v.Text() == links.NothingShown {
		return 0, false, nil
	}
	least, err = model.ParseSeverity(v.Text())
	return least, true, err
}

// copies runs event replication for each mount that has it enabled.
type copies struct {
	replication *Replication

	mu      sync.Mutex // guards Running; held while one stops, which may take a while
	Running map[model.ContextID]*Copying
	Shown   atomic.Pointer[[]*Copying] // lock-free snapshot of Running
	sets    atomic.Uint64              // generates owner set numbers; see search.Owners

	upSince sync.Map // since when each link is up, by name
}

// Hear receives a link's status. When the link comes up, its pending retries run at once. Those of
// other links would only fail again, once for each link that returns after a restart.
func (c *copies) Hear(link string, status *peering.Status) {
	if status.State != peering.StateUp && status.State != peering.StatePartial {
		c.upSince.Delete(link)
		return
	}
	if before, _ := c.upSince.Swap(link, status.Since); before == status.Since {
		return
	}

	for _, r := range c.all() {
		if r.Point.Link == link {
			r.linked.Ring()
		}
	}
}

// all returns the running replications.
func (c *copies) all() []*Copying {
	if shown := c.Shown.Load(); shown != nil {
		return *shown
	}
	return nil
}

// publishSnapshot updates the lock-free snapshot. The caller holds mu.
func (c *copies) publishSnapshot() {
	shown := slices.Collect(maps.Values(c.Running))
	c.Shown.Store(&shown)
}

// Settle starts and stops replications to match the mounts' settings.
func (c *copies) Settle(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var starts []func()
	wanted := map[model.ContextID]bool{}
	for _, mount := range controller.DirectlyBelow(c.replication.Tree, controller.MountsPath) {
		least, on, err := CopiedFrom(mount.SettingNamed(SettingCopyEvents))
		wish := eventlog.Wish{Least: least, Where: mount.SettingNamed(SettingCopyWhere).Text()}
		path, pathErr := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
		link, exists := c.replication.LinkNamed(mount.SettingNamed(controller.SettingLink).Text())
		validMount := mount.Schema.Kind == controller.KindMount && err == nil && pathErr == nil
		if !validMount || !on || !exists {
			continue
		}
		peer, err := model.ParseNodeID(link.SettingNamed(links.SettingPeer).Text())
		if err != nil {
			continue // no node has joined yet
		}
		point := router.MountPoint{Path: path, Link: link.Path.Base(), Export: mount.SettingNamed(links.SettingExport).Text()}
		wanted[mount.ID] = true
		wish = c.replication.Transitions.filterFor(ctx, &mount, wish)
		if r := c.Running[mount.ID]; r != nil {
			if r.Point == point && r.peer == peer && r.wish == wish {
				continue
			}
			r.stopAndWait()
		}
		r, run := c.prepare(ctx, mount.ID, point, peer, wish)
		c.Running[mount.ID] = r
		starts = append(starts, run)
	}
	for id, r := range c.Running {
		if !wanted[id] {
			r.stopAndWait()
			delete(c.Running, id)
		}
	}

	c.publishSnapshot() // first, so that Hear finds each one that waits for its link
	for _, run := range starts {
		go run()
	}
}

// Close stops all replications.
func (c *copies) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, r := range c.Running {
		r.stopAndWait()
		delete(c.Running, id)
	}
}
