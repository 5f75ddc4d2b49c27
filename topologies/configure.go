package topologies

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
)

// configurer reconciles running nodes with a topology, through their API and as their first
// administrator. It leaves alone what already matches, and what users created themselves.
type configurer struct {
	topology *Topology
	nodes    map[string]*configTarget
	// password returns a user's password at a node. fresh reports that it was just generated.
	password  func(node, user string) (text string, fresh bool, err error)
	progressf func(format string, args ...any)
}

// configTarget is the configurer's state for one node.
type configTarget struct {
	client *Client
	links  string // the addresses that peers dial
	// created holds the paths created for the topology, so that they can be removed once the file no
	// longer declares them.
	created map[string]bool
	id      string // the node's ID, fetched on first use
}

// run applies the topology.
func (c *configurer) run(ctx context.Context) error {
	for _, n := range c.topology.Nodes {
		if err := c.applyNode(ctx, &n); err != nil {
			return fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	for i := range c.topology.Links {
		l := &c.topology.Links[i]
		if err := c.applyLink(ctx, l); err != nil {
			return fmt.Errorf("link from %s to %s: %w", l.Provider, l.Consumer, err)
		}
	}
	// After the links, so that a context can name an export or a mount.
	for i := range c.topology.Nodes {
		if err := c.applyContexts(ctx, &c.topology.Nodes[i]); err != nil {
			return err
		}
	}
	return c.removeUndeclared(ctx)
}

// applyNode applies a node's devices, rules, searches and users.
func (c *configurer) applyNode(ctx context.Context, n *Node) error {
	target := c.nodes[n.Name]
	for _, d := range slices.Concat(n.Devices, n.Rules) {
		err := c.applyDevice(ctx, target, n, &d)
		if err == nil {
			err = c.applyPosition(ctx, target, &d)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", d.Path, err)
		}
	}
	for i := range c.topology.Users {
		u := &c.topology.Users[i]
		if u.Node != n.Name {
			continue
		}
		if err := c.applyUser(ctx, target, u); err != nil {
			return fmt.Errorf("user %s: %w", u, err)
		}
	}
	return nil
}

func (c *configurer) applyDevice(ctx context.Context, target *configTarget, n *Node, d *Device) error {
	settings := map[string]model.Value{}
	for _, s := range d.Settings {
		settings[s.Name] = s.Value
	}
	info, there, err := target.client.lookup(ctx, d.Path)
	if err != nil {
		return err
	}
	if there && info.GetKind() != d.Kind {
		c.progressf("%s: %s was a %s and becomes a %s", n.Name, d.Path, info.GetKind(), d.Kind)
		if err := target.client.remove(ctx, d.Path); err != nil {
			return err
		}
		there = false
	}
	target.created[d.Path.String()] = true
	if !there {
		return target.client.create(ctx, d.Path, d.Kind, d.Label, settings)
	}
	return c.updateSettings(ctx, target, info, settings)
}

// updateSettings writes the settings that differ. An unset value equals the empty string.
func (c *configurer) updateSettings(ctx context.Context, target *configTarget, info *apiv1.ContextInfo, wanted map[string]model.Value) error {
	path, err := model.ParsePath(info.GetPath())
	if err != nil {
		return err
	}
	for name, v := range wanted {
		r, _ := settingOf(info, name)
		if now := valueOf(r); now.Equal(v) || now.IsNone() && v.Equal(model.String("")) {
			continue
		}
		if err := target.client.set(ctx, path, name, v); err != nil {
			return err
		}
	}
	return nil
}

var usersPath = model.MustPath("/users")

func (c *configurer) applyUser(ctx context.Context, target *configTarget, u *User) error {
	path, err := usersPath.Child(u.Context())
	if err != nil {
		return err
	}
	settings := map[string]model.Value{"rules": server.RulesValue(u.Rules)}
	kind := server.KindUser
	fresh := false
	if u.Foreign() {
		kind = server.KindForeign
		settings["person"] = model.String(access.Person{Name: u.Name, Node: u.Home}.String())
	} else {
		var password string
		if password, fresh, err = c.password(u.Node, u.Name); err != nil {
			return err
		}
		settings["password"] = model.String(password)
	}
	info, there, err := target.client.lookup(ctx, path)
	if err != nil {
		return err
	}
	target.created[path.String()] = true
	if !there {
		return target.client.create(ctx, path, kind, "", settings)
	}
	if !fresh {
		delete(settings, "password") // passwords are write-only, so it cannot be compared
	}
	return c.updateSettings(ctx, target, info, settings)
}

// removeUndeclared removes contexts that were created for the topology and are no longer declared.
func (c *configurer) removeUndeclared(ctx context.Context) error {
	wanted := c.declaredPaths()
	for name, target := range c.nodes {
		// Backwards: children go before their parents, and routes before their channels.
		for _, path := range slices.Backward(slices.Sorted(maps.Keys(target.created))) {
			if wanted[name][path] {
				continue
			}
			p, err := model.ParsePath(path)
			if err != nil {
				return err
			}
			if linksPath.Contains(p) {
				err = c.removeLink(ctx, target, p.Base())
			} else {
				err = target.client.remove(ctx, p)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			c.progressf("%s: %s is not in the file any more, removed", name, path)
			delete(target.created, path)
		}
	}
	return nil
}

// declaredPaths returns the contexts that the topology declares, by node and path.
func (c *configurer) declaredPaths() map[string]map[string]bool {
	wanted := map[string]map[string]bool{}
	for _, n := range c.topology.Nodes {
		wanted[n.Name] = map[string]bool{}
		for _, d := range slices.Concat(n.Devices, n.Rules, n.Contexts) {
			wanted[n.Name][d.Path.String()] = true
		}
	}
	for i := range c.topology.Users {
		u := &c.topology.Users[i]
		wanted[u.Node][child(usersPath, u.Context()).String()] = true
	}
	for i := range c.topology.Links {
		l := &c.topology.Links[i]
		provider, consumer := c.topology.Ends(l)
		for _, end := range []End{provider, consumer} {
			wanted[end.Node][child(linksPath, end.Link).String()] = true
		}
		for j := range l.Also {
			wanted[provider.Node][child(exportsPath, l.Also[j].Context(provider)).String()] = true
			wanted[consumer.Node][child(mountsPath, l.Also[j].Context(consumer)).String()] = true
		}
	}
	return wanted
}

// pathPatterns formats an export's paths for its paths setting.
func pathPatterns(e *Export) string {
	texts := make([]string, len(e.Paths))
	for i, p := range e.Paths {
		texts[i] = p.String()
	}
	return strings.Join(texts, ",")
}
