package topologies

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
)

var (
	linksPath   = model.MustPath("/links")
	exportsPath = model.MustPath("/exports")
	mountsPath  = model.MustPath("/mounts")
)

func child(parent model.Path, name string) model.Path {
	return model.MustPath(parent.String() + "/" + name)
}

// applyLink creates a link, or updates an existing one. The listening node invites and the dialling node
// joins, because only the dialling node needs to reach the other.
func (c *configurer) applyLink(ctx context.Context, l *Link) error {
	inviter, joiner := c.inviteAndJoin(l)
	matches, err := c.linkMatches(ctx, l)
	if err != nil {
		return err
	}
	if !matches {
		for _, end := range []End{inviter, joiner} {
			if err := c.removeLink(ctx, c.nodes[end.Node], end.Link); err != nil {
				return err
			}
			for i := range l.Also {
				if err := c.removeExportAndMount(ctx, c.nodes[end.Node], l.Also[i].Context(end)); err != nil {
					return err
				}
			}
		}
		if err := c.join(ctx, l, inviter, joiner); err != nil {
			return err
		}
		c.progressf("%s shows itself to %s, at %s there", l.Provider, l.Consumer, l.Mount)
	}
	for _, end := range []End{inviter, joiner} {
		c.nodes[end.Node].created[child(linksPath, end.Link).String()] = true
	}
	if err := c.updatePeerAddress(ctx, l); err != nil {
		return err
	}
	if err := c.applyHeartbeat(ctx, l); err != nil {
		return err
	}
	return c.applyExportsAndMounts(ctx, l)
}

// inviteAndJoin returns the end that invites and the end that joins.
func (c *configurer) inviteAndJoin(l *Link) (inviter, joiner End) {
	provider, consumer := c.topology.Ends(l)
	if l.ConsumerDials {
		return provider, consumer
	}
	return consumer, provider
}

// linkMatches reports whether the link already exists at both ends, with the declared peers, roles and
// direction.
func (c *configurer) linkMatches(ctx context.Context, l *Link) (bool, error) {
	provider, consumer := c.topology.Ends(l)
	for _, end := range []struct {
		End
		peer, role string
		dials      bool
	}{{provider, l.Consumer, "provider", !l.ConsumerDials}, {consumer, l.Provider, "consumer", l.ConsumerDials}} {
		info, there, err := c.nodes[end.Node].client.lookup(ctx, child(linksPath, end.Link))
		if err != nil || !there {
			return false, err
		}
		id, err := c.nodes[end.peer].nodeID(ctx)
		if err != nil {
			return false, err
		}
		asPlanned := textSetting(info, "peer") == id && textSetting(info, "role") == end.role && boolSetting(info, "dials") == end.dials
		if !asPlanned || boolSetting(info, "revoked") {
			return false, nil
		}
	}
	return true, nil
}

func textSetting(info *apiv1.ContextInfo, setting string) string {
	r, _ := settingOf(info, setting)
	return valueOf(r).Text()
}

func boolSetting(info *apiv1.ContextInfo, setting string) bool {
	r, _ := settingOf(info, setting)
	return valueOf(r).Bool()
}

func (n *configTarget) nodeID(ctx context.Context) (string, error) {
	if n.id == "" {
		info, err := callAPI(ctx, n.client, n.client.Node.Info, &apiv1.InfoRequest{})
		if err != nil {
			return "", err
		}
		n.id = info.GetId()
	}
	return n.id, nil
}

// join creates an invitation at one end and redeems it at the other.
func (c *configurer) join(ctx context.Context, l *Link, inviter, joiner End) error {
	invite := map[string]string{"name": inviter.Link, "role": "consumer", "addresses": c.nodes[inviter.Node].links}
	redeem := map[string]string{"name": joiner.Link}
	consumer, provider := invite, redeem
	if l.ConsumerDials {
		invite["role"] = "provider"
		consumer, provider = redeem, invite
	}
	consumer["mount"] = l.Mount.String()
	provider["right"] = l.Export.Right.String()
	provider["paths"] = pathPatterns(&l.Export)
	if l.Export.hasFilters() {
		provider["paths"] = "/" // export nothing more until the filters are set
	}
	if err := c.disableRelated(ctx, l, provider); err != nil {
		return err
	}
	invitation, err := c.nodes[inviter.Node].client.call(ctx, linksPath, "invite", invite)
	if err != nil {
		return err
	}
	redeem["token"] = invitation["token"]
	_, err = c.nodes[joiner.Node].client.call(ctx, linksPath, "join", redeem)
	return err
}

func (e *Export) hasFilters() bool {
	return !e.Root.IsRoot() || len(e.Kinds) > 0 || len(e.ExceptKinds) > 0
}

// removeLink revokes and removes a link, with its export and mount.
func (c *configurer) removeLink(ctx context.Context, target *configTarget, name string) error {
	if err := c.removeExportAndMount(ctx, target, name); err != nil {
		return err
	}
	link := child(linksPath, name)
	if _, there, err := target.client.lookup(ctx, link); err != nil || !there {
		return err
	}
	if _, err := target.client.call(ctx, link, "revoke", nil); err != nil && model.KindOf(err) != model.KindNotFound {
		return err // a peer that is offline or already removed does not cause this
	}
	return target.client.remove(ctx, link)
}

func (c *configurer) removeExportAndMount(ctx context.Context, target *configTarget, name string) error {
	for _, folder := range []model.Path{exportsPath, mountsPath} {
		if err := target.client.remove(ctx, child(folder, name)); err != nil {
			return err
		}
	}
	return nil
}

// updatePeerAddress gives the dialling node the current address of its peer.
func (c *configurer) updatePeerAddress(ctx context.Context, l *Link) error {
	inviter, joiner := c.inviteAndJoin(l)
	target := c.nodes[joiner.Node]
	info, err := target.client.describe(ctx, child(linksPath, joiner.Link))
	if err != nil {
		return err
	}
	return c.updateSettings(ctx, target, info, map[string]model.Value{"addresses": model.String(c.nodes[inviter.Node].links)})
}

// applyHeartbeat sets the heartbeat interval at both ends, because a link uses the longer of the two.
func (c *configurer) applyHeartbeat(ctx context.Context, l *Link) error {
	wanted := map[string]model.Value{"beat": {}}
	if l.Beat != 0 {
		wanted["beat"] = model.Duration(l.Beat)
	}
	provider, consumer := c.topology.Ends(l)
	for _, end := range []End{provider, consumer} {
		target := c.nodes[end.Node]
		info, err := target.client.describe(ctx, child(linksPath, end.Link))
		if err != nil {
			return err
		}
		if err := c.updateSettings(ctx, target, info, wanted); err != nil {
			return err
		}
	}
	return nil
}

// applyExportsAndMounts applies a link's exports and mounts. An export's paths are set after its
// filters, so that it never exposes too much.
func (c *configurer) applyExportsAndMounts(ctx context.Context, l *Link) error {
	for _, part := range l.Parts() {
		if err := c.applyExport(ctx, l, &part); err != nil {
			return err
		}
		if err := c.applyMount(ctx, l, &part); err != nil {
			return err
		}
	}
	return nil
}

// disableRelated switches off the parameter related of an invitation, which is on by default, so that
// the file decides. Older releases have no such parameter.
func (c *configurer) disableRelated(ctx context.Context, l *Link, arguments map[string]string) error {
	provider, _ := c.topology.Ends(l)
	info, _, err := c.nodes[provider.Node].client.lookup(ctx, linksPath)
	for _, f := range info.GetFunctions() {
		for _, p := range f.GetParameters() {
			switch p.GetName() {
			case "related":
				arguments["related"] = "false"
			case "view_alerts":
				arguments["view_alerts"] = strconv.FormatBool(l.Export.Related.IsNone())
			}
		}
	}
	return err
}

func (c *configurer) applyExport(ctx context.Context, l *Link, part *Part) error {
	provider, _ := c.topology.Ends(l)
	target := c.nodes[provider.Node]
	path := child(exportsPath, part.Context(provider))
	info, there, err := target.client.lookup(ctx, path)
	if err != nil {
		return err
	}
	e := &part.Export
	settings := map[string]model.Value{
		"links": model.String(provider.Link), "right": model.String(e.Right.String()), "root": model.String(e.Root.String()), "kinds": model.String(strings.Join(e.Kinds, ",")),
		"except_kinds": model.String(strings.Join(e.ExceptKinds, ",")), "secrets": model.Bool(e.Secrets), "people": model.Bool(e.People),
	}
	if !e.Related.IsNone() || boolSetting(info, "related") { // omitting it never widens an export that is there
		settings["related"] = e.Related
	}
	paths := map[string]model.Value{"paths": model.String(pathPatterns(e))}
	if part.Name != "" {
		target.created[path.String()] = true
	}
	if !there {
		maps.Copy(settings, paths)
		return target.client.create(ctx, path, server.KindExport, "", settings)
	}
	if err := c.updateSettings(ctx, target, info, settings); err != nil {
		return err
	}
	return c.updateSettings(ctx, target, info, paths)
}

func (c *configurer) applyMount(ctx context.Context, l *Link, part *Part) error {
	provider, consumer := c.topology.Ends(l)
	target := c.nodes[consumer.Node]
	path := child(mountsPath, part.Context(consumer))
	settings := map[string]model.Value{
		"link": model.String(consumer.Link), "path": model.String(part.Mount.String()),
		"interval": model.String(part.Pace.Interval), "deadband": model.Float64(part.Pace.Deadband),
	}
	if part.Events != "" {
		settings["copy_events"] = model.String(part.Events)
	}
	if part.Name != "" {
		settings["export"] = model.String(part.Context(provider))
		target.created[path.String()] = true
	}
	info, there, err := target.client.lookup(ctx, path)
	if err != nil {
		return err
	}
	if !there {
		return target.client.create(ctx, path, server.KindMount, "", settings)
	}
	return c.updateSettings(ctx, target, info, settings)
}

// linkPollInterval is the interval at which a link's state is polled.
const linkPollInterval = 50 * time.Millisecond

// awaitLinks waits until every link is up at both ends and every mount is good.
func (c *configurer) awaitLinks(ctx context.Context, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for i := range c.topology.Links {
		l := &c.topology.Links[i]
		provider, consumer := c.topology.Ends(l)
		for _, end := range []End{provider, consumer} {
			if err := c.awaitLinkUp(ctx, end, otherEnd(l, end.Node)); err != nil {
				return err
			}
		}
		for _, part := range l.Parts() {
			if err := c.awaitState(ctx, consumer, child(mountsPath, part.Context(consumer)), l.Provider, "good", "loop"); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitLinkUp waits until one end of a link is up.
func (c *configurer) awaitLinkUp(ctx context.Context, end End, peer string) error {
	return c.awaitState(ctx, end, child(linksPath, end.Link), peer, "up")
}

// awaitState waits until a link or mount is in one of the given states.
func (c *configurer) awaitState(ctx context.Context, end End, path model.Path, peer string, states ...string) error {
	last := "nothing is known of it"
	for {
		info, err := c.nodes[end.Node].client.describe(ctx, path)
		switch {
		case err == nil && slices.Contains(states, variableOf(info, "state").Text()):
			return nil
		case err == nil:
			last = strings.TrimSpace(variableOf(info, "state").Text() + " " + variableOf(info, "detail").Text())
		case ctx.Err() == nil:
			return fmt.Errorf("%s: %w", end.Node, err)
		}
		sleep(ctx, linkPollInterval)
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return &model.Error{
				Kind: model.KindTimeout, Detail: fmt.Sprintf("%s: the link to %s does not come up: %s", end.Node, peer, last),
				Remedy: "look into the logs of both nodes",
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

func otherEnd(l *Link, node string) string {
	if node == l.Provider {
		return l.Consumer
	}
	return l.Provider
}
