package standby

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const (
	passEvery     = time.Second
	reportTimeout = 10 * time.Second // also the pause after a report that failed
	// repeatEvery corrects a site that was restored from a backup.
	repeatEvery   = 15 * time.Minute
	maxReporting  = 64
	changesAtOnce = 1000
)

// Node is this node's role in standby routes: it reports the state of its links to the sites below.
type Node struct {
	controller.Env
	Router *router.Router
	// Restarting is links.Links.Restarting.
	Restarting func(link string) bool
}

// Link returns the state of a link to a consumer. One on which nothing is mounted carries no alert.
func (n *Node) Link(name string) Link {
	path, _ := controller.LinksPath.Child(name) // the root if it is no name
	switch state := peering.State(n.Variable(path, links.VariableState).Text()); {
	case state == peering.StateUp, state == peering.StatePartial:
		return Up
	case n.Restarting(name):
		return Restarting
	}
	return Down
}

// reported is the state that was last reported to a mounted route.
type reported struct {
	stored      string // the name of this node's consumer in the route's way
	consumer    string // its present name
	isRenameDue bool   // consumer has changed since the last report

	mu      sync.Mutex // guards the rest
	up      bool
	next    time.Time // when to report again, even without a change
	failed  bool
	running bool
}

// Run reports this node's links to the standby routes of the sites below it, until ctx ends.
func (n *Node) Run(ctx context.Context) error {
	var work sync.WaitGroup
	defer work.Wait()
	slots := make(chan struct{}, maxReporting)
	routes, seen := map[model.Path]*reported{}, uint64(0)
	var before []tree.Context

	for ticks := time.Tick(passEvery); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
		}

		var all []tree.Context
		seen = n.findRoutes(routes, seen)
		if len(routes) > 0 {
			all = n.consumers()
		}
		renamed := renamedLinks(before, all)
		before = all
		consumers := slices.DeleteFunc(slices.Clone(all), func(c tree.Context) bool { return n.Link(c.Path.Base()) == Down })

		for path, r := range routes {
			c, there := n.Tree.Lookup(path)
			if !there || !isMountedStandby(&c) {
				delete(routes, path)
				continue
			}

			n.followRename(r, renamed, &c)
			up := n.reaches(consumers, r.consumer, &c)
			if overlay, stale := n.Tree.Staleness(path); stale && overlay.Before == 0 || !r.begin(up) {
				continue
			}
			arguments := r.arguments(&c, up)
			slots <- struct{}{}
			work.Go(func() {
				r.finish(up, n.report(ctx, path, arguments))
				<-slots
			})
		}
	}
}

func isMountedStandby(c *tree.Context) bool {
	return c.Schema.Kind == "route" && !controller.Own(c) && c.SettingNamed(SettingWay).Text() != ""
}

// findRoutes adds the routes that have changed since a change number, and returns the next number.
func (n *Node) findRoutes(routes map[model.Path]*reported, since uint64) uint64 {
	for since < n.Tree.ChangeHead() {
		delta := n.Tree.ChangesOf(since, changesAtOnce, isMountedStandby, func(*tree.Tombstone) bool { return false })
		for i := range delta.Contexts {
			c := &delta.Contexts[i]
			way, _ := ParseWay(c.SettingNamed(SettingWay).Text()) // one that cannot be read has no relays
			old := routes[c.Path]
			delete(routes, c.Path)
			if stored, isRelay := way.Above(len(c.Route)); isRelay {
				routes[c.Path] = &reported{stored: stored, consumer: stored}
				if old != nil && old.stored == stored { // the site has yet to store a new name
					routes[c.Path].consumer = old.consumer
				}
			}
		}
		since = delta.Through
	}
	return since
}

// consumers lists the links to consumers.
func (n *Node) consumers() (found []tree.Context) {
	for _, c := range controller.DirectlyBelow(n.Tree, controller.LinksPath) {
		if c.SettingNamed(links.SettingRole).Text() == links.RoleProvider {
			found = append(found, c)
		}
	}
	return found
}

func peerName(link *tree.Context) string { return link.SettingNamed(links.SettingPeerName).Text() }

// renamedLinks returns the links whose peers have another name than before, by their former names.
func renamedLinks(before, now []tree.Context) map[string]tree.Context {
	renamed := map[string]tree.Context{}
	for _, link := range now {
		i := slices.IndexFunc(before, func(old tree.Context) bool { return old.ID == link.ID })
		if i >= 0 && peerName(&before[i]) != peerName(&link) {
			renamed[peerName(&before[i])] = link
		}
	}
	return renamed
}

// followRename notes a new name of a route's consumer, and makes a report due. A way has names,
// because requests do not carry the IDs of the nodes that they have passed.
func (n *Node) followRename(r *reported, renamed map[string]tree.Context, route *tree.Context) {
	if link, found := renamed[r.consumer]; found && n.reaches([]tree.Context{link}, peerName(&link), route) {
		r.consumer = peerName(&link)
		r.isRenameDue = true
	}
}

// reaches reports whether one of the links leads to the named consumer, and that consumer may see
// the route. The site names the consumer, and must learn nothing about the others.
func (n *Node) reaches(consumers []tree.Context, name string, route *tree.Context) bool {
	for i := range consumers {
		c := &consumers[i]
		id, _ := model.ParseNodeID(c.SettingNamed(links.SettingPeer).Text()) // a wrong one is granted nothing
		peer := access.Principal{Link: c.Path.Base(), Chain: access.Chain{Hops: []access.Hop{{Node: name, ID: id}}}}
		if peerName(c) == name && n.Router.Sees(peer, route) {
			return true
		}
	}
	return false
}

func (n *Node) report(ctx context.Context, route model.Path, arguments []model.Argument) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	q := router.Request{Op: controller.OpCall, Path: route, Name: FunctionReport, Arguments: arguments, OfNode: true}
	q.Draw()
	_, err := n.Router.Forward.Forward(ctx, access.Principal{}, q)
	if err != nil {
		n.Log.Debug("a standby route could not be told the state of a link", "route", route, "error", err)
	}
	return err
}

// arguments returns those of a report. The route of an older release cannot take a new name.
func (r *reported) arguments(route *tree.Context, up bool) []model.Argument {
	all := []model.Argument{{Name: ParameterUp, Value: model.Bool(up)}}
	takesName := slices.ContainsFunc(route.Schema.Functions, func(f model.Function) bool { return f.Name == FunctionReport && len(f.Parameters) > 1 })
	if r.consumer != r.stored && takesName {
		all = append(all, model.Argument{Name: ParameterName, Value: model.String(r.consumer)})
	}
	return all
}

// begin reports whether a report is due, and if so marks it as running.
func (r *reported) begin(up bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	changed := (up != r.up || r.isRenameDue) && !r.failed
	if r.running || !changed && time.Now().Before(r.next) {
		return false
	}
	r.running = true
	r.isRenameDue = false
	return true
}

func (r *reported) finish(up bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.up = up
	r.running = false
	r.failed = err != nil
	r.next = time.Now().Add(repeatEvery)
	if r.failed {
		r.next = time.Now().Add(reportTimeout)
	}
}
