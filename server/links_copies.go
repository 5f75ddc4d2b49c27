package server

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/peering"
	"banyan/store"
)

// settingCopyEvents is from which severity on events of a mount are kept here, too.
const settingCopyEvents = "copy_events"

var copySetting = model.Setting{
	Name: settingCopyEvents, Type: model.TypeString, Default: model.String(model.SeverityWarning.String()), Right: model.RightConfigure,
	Description: "From which severity up the other node's events are kept here, too: debug, info, notice, warning, error, critical, or none. Those of before come as well, as far as they are there.",
}

// settingCopyWhere is the condition that events fulfil which a mount brings here.
const settingCopyWhere = "copy_where"

var copyWhereSetting = model.Setting{
	Name: settingCopyWhere, Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure,
	Description: "A condition that events have to fulfil besides, like name == \"trap\" && fields.level < 0.2; path is the one below the mount. It can be changed at any time: what it left out before comes then.",
}

// CheckCopied refuses what the setting copy_events of a mount cannot be.
func CheckCopied(text string) error {
	_, _, err := copiedFrom(model.String(text))
	return err
}

// copiedFrom reads the setting; on is false for none.
func copiedFrom(v model.Value) (least model.Severity, on bool, err error) {
	if v.Text() == nothingShown {
		return 0, false, nil
	}
	least, err = model.ParseSeverity(v.Text())
	return least, true, err
}

// copies keeps events of mounted nodes here, for each mount that wants them.
type copies struct {
	links *Replication

	mu      sync.Mutex // guards running; held while one of them ends, which may take a while
	running map[model.ContextID]*copying
	shown   atomic.Pointer[[]*copying] // the same, for who does not wait
	sets    atomic.Uint64              // see owners

	linked bell     // a link has come up
	ups    sync.Map // since when each link is up, by name
}

// hear hears how a link is. When it has come up, what waits for that goes on at once.
func (c *copies) hear(link string, status *peering.Status) {
	if status.State != peering.StateUp && status.State != peering.StatePartial {
		c.ups.Delete(link)
	} else if before, _ := c.ups.Swap(link, status.Since); before != status.Since {
		c.linked.ring()
	}
}

// all are the running copies.
func (c *copies) all() []*copying {
	if shown := c.shown.Load(); shown != nil {
		return *shown
	}
	return nil
}

// show lets others see the running copies. mu is held.
func (c *copies) show() {
	shown := slices.Collect(maps.Values(c.running))
	c.shown.Store(&shown)
}

// settle makes the running copies those that are wanted.
func (c *copies) settle(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.show()
	wanted := map[model.ContextID]bool{}
	for _, at := range directlyBelow(c.links.tree, mountsPath) {
		least, on, err := copiedFrom(at.SettingNamed(settingCopyEvents))
		wish := store.Wish{Least: least, Where: at.SettingNamed(settingCopyWhere).Text()}
		path, bad := model.ParsePath(at.SettingNamed(settingPath).Text())
		link, there := c.links.linkNamed(at.SettingNamed(settingLink).Text())
		if !on || err != nil || bad != nil || !there || at.Schema.Kind != KindMount {
			continue
		}
		peer, err := model.ParseNodeID(link.SettingNamed(settingPeer).Text())
		if err != nil {
			continue // nobody has joined
		}
		point := mountPoint{path, link.Path.Base(), at.SettingNamed(settingExport).Text()}
		wanted[at.ID] = true
		if r := c.running[at.ID]; r != nil {
			if r.point == point && r.peer == peer && r.wish == wish {
				continue
			}
			r.end()
		}
		c.running[at.ID] = c.start(ctx, at.ID, point, peer, wish)
	}
	for id, r := range c.running {
		if !wanted[id] {
			r.end()
			delete(c.running, id)
		}
	}
}

// close ends all of them.
func (c *copies) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, r := range c.running {
		r.end()
		delete(c.running, id)
	}
}
