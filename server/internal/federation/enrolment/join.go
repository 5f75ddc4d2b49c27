package enrolment

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/tunnel"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// expiresOf returns an invitation's expiry time, or zero if the call gives none.
func expiresOf(g controller.Arguments, now time.Time) (time.Time, error) {
	holds, there := g["expires"]
	if !there {
		return time.Time{}, nil
	}
	if holds.Duration() <= 0 {
		return time.Time{}, &model.Error{
			Kind: model.KindInvalid, Detail: "an invitation that is valid for " + holds.Duration().String() + " would expire at once",
			Remedy: "give a positive duration such as 15m, which is the default",
		}
	}
	return now.Add(holds.Duration()), nil
}

// Invite creates an unjoined link with its export or mount, and returns the token for joining it.
func (l *Enrolment) Invite(ctx context.Context, arguments []model.Argument, by string) ([]model.Argument, error) {
	g := controller.ArgumentsOf(arguments)
	name := g.Text("name", "")
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "name of the link: %w", err)
	}
	if c, there := l.LinkNamed(name); there {
		return nil, linkExists(&c)
	}
	if err := l.checkNotReusable(ctx, name); err != nil {
		return nil, err
	}
	role, dials := g.Text("role", ""), g.Text("dials", "joiner")
	if role != links.RoleConsumer && role != links.RoleProvider {
		return nil, model.Errorf(model.KindInvalid, "role %q: use consumer or provider", role)
	}
	if dials != "joiner" && dials != "inviter" {
		return nil, model.Errorf(model.KindInvalid, "dials %q: use joiner or inviter", dials)
	}
	addresses, err := l.ownAddresses(g)
	if err != nil {
		return nil, err
	}
	now := l.Config.Reached()
	token := pki.Token{Addresses: addresses, Node: l.Self.Node, JoinDials: dials == "joiner", Inviter: pki.RoleProvider}
	if role == links.RoleConsumer {
		token.Inviter = pki.RoleConsumer
	}
	if token.Expires, err = expiresOf(g, now); err != nil {
		return nil, err
	}
	if token, err = pki.NewToken(token, now); err != nil {
		return nil, err
	}
	_, proxy, err := links.ProxyGiven(g)
	if err != nil {
		return nil, err
	}
	if len(proxy) > 0 && token.JoinDials {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "a proxy is for the node that dials, which is the joining one here", Remedy: "give it to `banyan join`, or let this node dial"}
	}
	ofProbe, err := l.probeSettings(g, token.JoinDials)
	if err != nil {
		return nil, err
	}
	hash := token.Secret.Hash()
	commit := l.linkCommit(path, append(append(proxy, ofProbe...),
		store.Setting{Name: links.SettingRole, Value: model.String(role)}, store.Setting{Name: links.SettingDials, Value: model.Bool(dials == "inviter")},
		store.Setting{Name: links.SettingInvitation, Value: model.Bytes(hash[:])},
		store.Setting{Name: links.SettingInvitedTill, Value: model.Instant(model.TimeOf(token.Expires))},
		store.Setting{Name: links.SettingInvitedBy, Value: model.String(by)},
	))
	if err := l.addSide(&commit, role, name, g); err != nil {
		return nil, err
	}
	if _, err := l.Commits.Do(ctx, commit); err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "token", Value: model.String(token.Reveal())}, {Name: "expires", Value: model.Instant(model.TimeOf(token.Expires))},
	}, nil
}

// linkExists refuses an invitation under the name of a link, and says how to get a new token for it.
func linkExists(c *tree.Context) error {
	name := c.Path.Base()
	remedy := "`banyan invite --again " + name + "` repairs it and keeps its data; for another node, give another name"
	switch {
	case c.SettingNamed(links.SettingPeer).Text() == "":
		remedy = "nobody has joined it: run `banyan invitations revoke " + name + "` first, or give another name"
	case c.SettingNamed(links.SettingRevoked).Bool():
		remedy = "it is revoked: remove it with its mount or export first, or give another name"
	}
	return &model.Error{Kind: model.KindExists, Detail: "a link called " + name + " exists already", Remedy: remedy}
}

// linkCommit returns the commit that creates a link.
func (l *Enrolment) linkCommit(path model.Path, settings []store.Setting) store.Commit {
	schema := l.Kinds[controller.KindLink].Schema
	if l.Config.Releases.CanStore(controller.KindLink, links.SettingServerName) {
		settings = append(settings, store.Setting{Name: links.SettingServerName, Value: model.Bool(true)})
	}
	return store.Commit{Changes: []store.Change{
		store.PutSchema{Schema: schema},
		store.Create{ID: l.Commits.NewID(), Path: path, Schema: schema.Hash, Settings: settings},
	}}
}

// checkSide refuses arguments that belong to the other role. If they were ignored, the user would
// believe that a given right had been granted.
func checkSide(role string, g controller.Arguments) error {
	others := []string{"mount"}
	if role == links.RoleConsumer {
		others = []string{"paths", "right", links.SettingSecrets, links.SettingRelated, access.SettingSupport, tunnel.SettingAllow}
	}
	for _, other := range others {
		if g.Text(other, "") != "" || g[other].Type() == model.TypeBool && g[other].Bool() {
			return &model.Error{Kind: model.KindInvalid, Detail: other + " cannot be set on this node, because on this link it is the " + role, Remedy: "leave it out; the other node sets it"}
		}
	}
	return nil
}

// addGrants adds support and tunnels to the settings of an export, if they were asked for.
func (l *Enrolment) addGrants(settings map[string]model.Value, g controller.Arguments) error {
	right, _ := model.ParseRight(g.Text("right", "view")) // none if it is invalid
	for _, name := range []string{access.SettingSupport, tunnel.SettingAllow} {
		switch {
		case !g[name].Bool() && g.Text(name, "") == "":
			continue
		case right < model.RightConfigure:
			return &model.Error{Kind: model.KindInvalid, Detail: name + " needs the right configure", Remedy: "add --right configure"}
		case !l.Config.Releases.CanStore(controller.KindExport, name):
			return &model.Error{Kind: model.KindConflict, Detail: name + " is newer than the cluster version", Remedy: "upgrade all members first"}
		}
		settings[name] = g[name]
	}
	_, err := tunnel.ParseList(g.Text(tunnel.SettingAllow, ""))
	return err
}

// addSide adds this node's export or mount for the link to a commit.
func (l *Enrolment) addSide(commit *store.Commit, role, name string, g controller.Arguments) error {
	if err := checkSide(role, g); err != nil {
		return err
	}
	if err := l.checkLeft(role, name); err != nil {
		return err
	}
	if g.Text(ReplacesParameter.Name, "") != "" {
		return l.addReplacement(commit, role, name, g)
	}
	if role == links.RoleConsumer {
		point := g.Text("mount", "")
		if point == "" {
			return &model.Error{Kind: model.KindInvalid, Detail: "a consumer needs a mount point", Remedy: "give mount, like /sites/" + name}
		}
		path, _ := controller.MountsPath.Child(name)
		if err := links.CheckMount(l.Tree, point, path); err != nil {
			return err
		}
		hangs, err := model.ParsePath(point)
		if err != nil {
			return err
		}
		if err := l.CheckEnrol(hangs); err != nil {
			return err
		}
		terms, err := l.mountTerms(g)
		if err != nil {
			return err
		}
		l.addContext(commit, controller.KindMount, path, append([]store.Setting{
			{Name: controller.SettingLink, Value: model.String(name)}, {Name: controller.SettingPath, Value: model.String(point)},
		}, terms...))
		return nil
	}
	settings := map[string]model.Value{
		controller.SettingLinks: model.String(name), links.SettingPaths: model.String(g.Text("paths", "/**")), links.SettingRight: model.String(g.Text("right", "view")),
	}
	if g[links.SettingSecrets].Bool() {
		settings[links.SettingSecrets] = model.Bool(true)
	}
	if err := l.addGrants(settings, g); err != nil {
		return err
	}
	related := g[links.SettingRelated]
	storable := l.Config.Releases.CanStore(controller.KindExport, links.SettingRelated)
	if related.Bool() && !storable {
		return &model.Error{Kind: model.KindConflict, Detail: "related is newer than the cluster version", Remedy: "upgrade all members first"}
	}
	if related.Bool() || related.IsNone() && storable {
		settings[links.SettingRelated] = model.Bool(true)
	}
	schema := l.Kinds[controller.KindExport].Schema
	_, _, err := links.ReadExport(name, func(setting string) model.Value {
		if v, set := settings[setting]; set {
			return v
		}
		return schema.Settings[schema.SettingIndex(setting)].Default
	})
	if err != nil {
		return err
	}
	var list []store.Setting
	for setting, v := range settings {
		list = append(list, store.Setting{Name: setting, Value: v})
	}
	path, _ := controller.ExportsPath.Child(name)
	l.addContext(commit, controller.KindExport, path, list)
	return nil
}

// checkLeft refuses a name that a leftover export or mount still refers to, since that would apply
// to the new link too.
func (l *Enrolment) checkLeft(role, name string) error {
	left := links.ExportsOf(l.Tree, name)
	if role == links.RoleConsumer {
		left = links.MountsOf(l.Tree, name)
	}
	if len(left) > 0 {
		return &model.Error{
			Kind: model.KindExists, Detail: left[0].Path.String() + " belongs to a link called " + name + " already",
			Remedy: "remove it first, or give another name",
		}
	}
	return nil
}

// checkSecond refuses a second link with the same node and role. A certificate could not
// distinguish the two, so one link's rights would apply to the other. except is the link being
// checked.
func (l *Enrolment) checkSecond(peer model.NodeID, role string, except model.Path) error {
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		of := c.SettingNamed(links.SettingPeer).Text() == peer.String() && c.SettingNamed(links.SettingRole).Text() == role
		if of && c.Path != except && !c.SettingNamed(links.SettingRevoked).Bool() {
			return &model.Error{
				Kind: model.KindExists, Node: l.Self.Name, Detail: l.Self.Name + " is linked with that node already, by its link " + c.Path.Base(),
				Remedy: copyRemedy + "; if both nodes still have that link, repair it with a token from `banyan invite --again LINK`; only if no machine uses it any more, run `banyan links revoke " +
					c.Path.Base() + "` at " + l.Self.Name + " first",
			}
		}
	}
	return nil
}

func (l *Enrolment) addContext(commit *store.Commit, kind string, path model.Path, settings []store.Setting) {
	schema := l.Kinds[kind].Schema
	commit.Changes = append(commit.Changes,
		store.PutSchema{Schema: schema}, store.Create{ID: l.Commits.NewID(), Path: path, Schema: schema.Hash, Settings: settings})
}

// Join redeems another node's invitation and creates this node's end of the link.
func (l *Enrolment) Join(ctx context.Context, arguments []model.Argument) ([]model.Argument, error) {
	g := controller.ArgumentsOf(arguments)
	token, err := pki.ParseToken(g["token"].Text())
	if err != nil {
		return nil, err
	}
	if token.Recovery {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "this is a recovery token, not an invitation", Remedy: "use it with `banyan restore`, on the new machine"}
	}
	expired := token.CheckExpiry(l.Config.Now())
	if token.Again {
		if expired != nil {
			return nil, expired
		}
		return l.joinAgain(ctx, token, g)
	}
	if token.Node == l.Self.Node {
		return nil, &model.Error{Kind: model.KindInvalid, Node: l.Self.Name, Detail: "this invitation was made here, for another node", Remedy: "run `banyan join` at the other node"}
	}
	role := links.RoleConsumer
	if token.Inviter == pki.RoleConsumer {
		role = links.RoleProvider
	}
	addresses, err := l.addressesForInviter(token, g)
	if err != nil {
		return nil, err
	}
	secret := token.Secret.Reveal()
	attempt := sha256.Sum256(append(append([]byte("attempt"), l.Self.Node[:]...), secret...))
	request := &linkv1.RedeemRequest{
		Secret: secret, Name: l.Self.Name, Roots: [][]byte{l.Config.Authority.Root().Raw}, Attempt: attempt[:], Addresses: addresses,
	}
	switch c, there, err := l.joinedBefore(ctx, attempt[:]); {
	case err != nil:
		return nil, err
	case there:
		if err := l.confirmJoin(ctx, &c, token, request); err != nil {
			return nil, err
		}
		return []model.Argument{{Name: "link", Value: model.String(c.Path.Base())}, {Name: "peer", Value: c.SettingNamed(links.SettingPeerName)}}, nil
	case expired != nil: // only now, so that a playbook can repeat a join for years
		return nil, expired
	}
	// Run all local checks before the invitation is used up.
	if err := l.checkSecond(token.Node, role, model.Root); err != nil {
		return nil, err
	}
	if err := l.checkJoin(role, g); err != nil {
		return nil, err
	}
	proxy, settings, err := links.ProxyGiven(g)
	if err != nil {
		return nil, err
	}
	response, who, _, err := l.Hub.Join(ctx, token, proxy, request)
	if err != nil {
		return nil, err
	}
	if err := model.CheckSegment(response.GetName()); err != nil {
		return nil, err
	}
	name := l.FreeName(g.Text("name", response.GetName()))
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return nil, err
	}
	commit := l.linkCommit(path, append(settings,
		store.Setting{Name: links.SettingRole, Value: model.String(role)}, store.Setting{Name: links.SettingDials, Value: model.Bool(token.JoinDials)},
		store.Setting{Name: links.SettingAddresses, Value: model.String(strings.Join(token.Addresses, ","))},
		store.Setting{Name: links.SettingPeer, Value: model.String(who.Node.String())}, store.Setting{Name: links.SettingPeerName, Value: model.String(response.GetName())},
		store.Setting{Name: links.SettingRoots, Value: model.Bytes(who.Root.Raw)}, store.Setting{Name: links.SettingAttempt, Value: model.Bytes(attempt[:])},
	))
	if err := l.addSide(&commit, role, name, g); err != nil {
		return nil, err
	}
	if _, err := l.Commits.Do(ctx, commit); err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "link", Value: model.String(name)}, {Name: "peer", Value: model.String(response.GetName())}}, nil
}

// addressesForInviter returns where the inviter is to dial this node; none if this node dials.
func (l *Enrolment) addressesForInviter(token pki.Token, g controller.Arguments) ([]string, error) {
	if token.JoinDials {
		return nil, nil
	}
	return l.ownAddresses(g)
}

// ownAddresses returns where the other node is to reach this one, as a call gives it or by default.
func (l *Enrolment) ownAddresses(g controller.Arguments) ([]string, error) {
	return l.CheckOwnAddresses(g.Text("addresses", l.ReachedAt()))
}

// joinedBefore finds a link already created from the same invitation, in case the response was lost
// or the token was pasted twice.
func (l *Enrolment) joinedBefore(ctx context.Context, attempt []byte) (tree.Context, bool, error) {
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || c.SettingNamed(links.SettingInvitedTill).Time() != 0 {
			continue
		}
		kept, err := l.Store.Secret(ctx, c.ID, links.SettingAttempt)
		if err != nil {
			return tree.Context{}, false, err
		}
		if subtle.ConstantTimeCompare(kept.Bytes(), attempt) == 1 {
			return c, true, nil
		}
	}
	return tree.Context{}, false, nil
}

func (l *Enrolment) checkJoin(role string, g controller.Arguments) error {
	if l.mountsInTenant(g) {
		return errProbeDials
	}
	trial := store.Commit{}
	name := g.Text("name", "trial")
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return err
	}
	if _, there := l.Tree.Lookup(path); there && g.Text("name", "") != "" {
		return &model.Error{Kind: model.KindExists, Detail: "there is a link called " + name + " already", Remedy: "give another name"}
	}
	return l.addSide(&trial, role, name, g)
}

// FreeName returns name, with a numeric suffix if it is taken.
func (l *Enrolment) FreeName(name string) string {
	free := name
	for n := 2; ; n++ {
		taken := false
		for _, folder := range []model.Path{controller.LinksPath, controller.ExportsPath, controller.MountsPath} {
			if path, err := folder.Child(free); err == nil {
				_, there := l.Tree.Lookup(path)
				taken = taken || there
			}
		}
		taken = taken || l.checkLeft(links.RoleConsumer, free) != nil || l.checkLeft(links.RoleProvider, free) != nil
		if !taken {
			return free
		}
		free = name + "-" + strconv.Itoa(n)
	}
}
