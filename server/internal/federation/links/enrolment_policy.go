package links

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/tree"

	pb "google.golang.org/protobuf/proto"
)

// Enrolment policy settings. Those of a mount say which nodes behind its provider are accepted. The
// one on /links lists nodes that are rejected everywhere.
const (
	SettingEnrol      = "enrol"
	SettingEnrolPaths = "enrol_paths"
	settingEnrolNodes = "enrol_nodes"
	settingEnrolHops  = "enrol_hops"
	settingEnrolUntil = "enrol_until"
	SettingRevokedIDs = "revoked_nodes"

	VariableRefused = "refused"
)

// PermitSettings declares the enrolment policy settings of a mount.
var PermitSettings = []model.Setting{
	model.Option(SettingEnrol, model.Plain, model.Bool(true), "Whether to accept nodes that the other node has mounted.").ForAdministrators(),
	model.TextOption(SettingEnrolPaths, model.Plain, "Path patterns below the mount where such nodes may be mounted, separated by commas. Empty means anywhere.").ForAdministrators(),
	model.EmptyOption(settingEnrolNodes, model.Plain, model.TypeInt64, "Maximum number of nodes accepted from behind the other node. Empty means no limit.").ForAdministrators(),
	model.EmptyOption(settingEnrolHops, model.Plain, model.TypeInt64, "Maximum number of nodes between the other node and the owner of a context, 0 to 16. Empty means no limit.").ForAdministrators(),
	model.EmptyOption(settingEnrolUntil, model.Plain, model.TypeTime, "No new nodes are accepted after this time. Existing ones stay.").ForAdministrators(),
}

var LinksSettings = []model.Setting{
	model.TextOption(SettingRevokedIDs, model.Plain,
		"IDs of nodes that are rejected on every route, separated by commas, each followed by its name if known. `banyan nodes revoke` adds to the list.").AtItsNode(),
	announceSetting,
	acceptOnAPISetting,
}

const maxEnrolPatterns = 32

// CheckPermit validates a mount's enrolment policy settings.
func CheckPermit(setting func(string) model.Value) error {
	patterns, err := controller.ParsePatterns(SettingEnrolPaths, setting(SettingEnrolPaths).Text())
	if err != nil {
		return err
	}
	if len(patterns) > maxEnrolPatterns {
		return model.Errorf(model.KindInvalid, "setting %s: %d patterns, at most %d are allowed", SettingEnrolPaths, len(patterns), maxEnrolPatterns)
	}
	if v := setting(settingEnrolNodes); !v.IsNone() && (v.Int64() < 0 || v.Int64() > peering.Unlimited) {
		return model.Errorf(model.KindInvalid, "setting %s: use 0 or more", settingEnrolNodes)
	}
	if v := setting(settingEnrolHops); !v.IsNone() && (v.Int64() < 0 || v.Int64() > 16) {
		return model.Errorf(model.KindInvalid, "setting %s: use 0 to 16", settingEnrolHops)
	}
	return nil
}

const MostRevokedNodes = 1000

// CheckRevokedIDs refuses a list with an invalid entry or too many entries.
func CheckRevokedIDs(text string) error {
	entries := controller.SplitList(text)
	if len(entries) > MostRevokedNodes {
		return model.Errorf(model.KindExhausted, "%d nodes are listed as revoked, at most %d are allowed", len(entries), MostRevokedNodes)
	}
	for _, entry := range entries {
		if _, err := readRevoked(entry); err != nil {
			return model.Errorf(model.KindInvalid, "setting %s: %w", SettingRevokedIDs, err)
		}
	}
	return nil
}

// readRevoked parses one entry: an ID, optionally followed by a space and the node's name.
func readRevoked(entry string) (tree.Hop, error) {
	text, name, named := strings.Cut(entry, " ")
	id, err := model.ParseNodeID(text)
	if err == nil && named {
		err = model.CheckSegment(name)
	}
	return tree.Hop{Node: id, Name: name}, err
}

// RevokedIDs returns the IDs of the nodes that are rejected on every route.
func (l *Links) RevokedIDs() (list []model.NodeID) {
	for _, hop := range l.revokedNodes() {
		list = append(list, hop.Node)
	}
	return list
}

// revokedNodes returns the nodes that are rejected on every route.
func (l *Links) revokedNodes() (list []tree.Hop) {
	c, exists := l.Tree.Lookup(controller.LinksPath)
	if !exists || c.Schema.SettingIndex(SettingRevokedIDs) < 0 {
		return nil
	}
	for _, entry := range controller.SplitList(c.SettingNamed(SettingRevokedIDs).Text()) {
		if hop, err := readRevoked(entry); err == nil {
			list = append(list, hop)
		}
	}
	return list
}

// checkRevokedList returns an error if the stored list of revoked nodes is damaged. Any node could be in it.
func (l *Links) checkRevokedList() error {
	c, _ := l.Tree.Lookup(controller.LinksPath)
	return l.Store.CheckSetting(c.ID, SettingRevokedIDs)
}

// ownPolicy returns the policy in a mount's settings, and when it closes to new nodes.
func (l *Links) ownPolicy(c *tree.Context) (peering.Permit, model.Time) {
	p := peering.Free()
	p.Revoked = l.RevokedIDs()
	if c.Schema.SettingIndex(SettingEnrol) < 0 {
		return p, 0
	}
	if v := c.SettingNamed(settingEnrolNodes); !v.IsNone() {
		p.Nodes = int(v.Int64())
	}
	if !c.SettingNamed(SettingEnrol).Bool() {
		p.Nodes = 0
	}
	if v := c.SettingNamed(settingEnrolHops); !v.IsNone() {
		p.Hops = int(v.Int64())
	}
	for _, text := range controller.SplitList(c.SettingNamed(SettingEnrolPaths).Text()) {
		if pattern, err := model.ParsePattern(text); err == nil {
			p.Patterns = append(p.Patterns, pattern)
		}
	}
	until := c.SettingNamed(settingEnrolUntil).Time()
	isDamaged := l.checkRevokedList() != nil || l.Store.CheckSetting(c.ID, "") != nil
	p.Closed = isDamaged || until != 0 && model.TimeOf(l.Config.Now()) > until
	return p, until
}

// Permission returns a mount's policy, and the version sent to its provider, which is further
// restricted by the policies of this node's own consumers.
func (l *Links) Permission(c *tree.Context, path model.Path, above []consumerPolicy) *peering.Permission {
	if l.InTenant(path) {
		return l.probePermission()
	}
	own, until := l.ownPolicy(c)
	sent := &linkv1.Permit{Nodes: uint32(own.Nodes), Hops: uint32(own.Hops), Until: int64(until)}
	by := map[string]bool{}
	limited := own.Nodes < peering.Unlimited || own.Hops < peering.Unlimited
	if limited || until != 0 || len(own.Patterns) > 0 {
		by[l.Self.Name] = true
	}
	for _, p := range own.Patterns {
		sent.Patterns = append(sent.Patterns, p.String())
	}
	revoked := slices.Clone(own.Revoked)
	if all := policiesAt(path, above); len(all) > 0 {
		above := loosest(all)
		shorter := above.Until != 0 && (sent.GetUntil() == 0 || int64(above.Until) < sent.GetUntil())
		if above.Nodes < own.Nodes || above.Hops < own.Hops || shorter {
			by[above.By] = true
		}
		sent.Nodes = min(sent.GetNodes(), uint32(above.Nodes))
		sent.Hops = min(sent.GetHops(), uint32(above.Hops))
		if shorter {
			sent.Until = int64(above.Until)
		}
		for _, id := range above.Revoked {
			if len(revoked) < peering.MostRevoked && !slices.Contains(own.Revoked, id) {
				revoked = append(revoked, id) // an oversized frame would end the session
			}
		}
	}
	slices.SortFunc(revoked, func(a, b model.NodeID) int { return strings.Compare(string(a[:]), string(b[:])) })
	for _, id := range slices.Compact(revoked) {
		sent.Revoked = append(sent.Revoked, slices.Clone(id[:]))
	}
	names := make([]string, 0, len(by))
	for name := range by {
		names = append(names, name)
	}
	slices.Sort(names)
	sent.By = controller.Clip(strings.Join(names, ", "), 200)
	return &peering.Permission{Permit: own, Told: sent}
}

// pathPolicy is a consumer's policy as it applies to one path.
type pathPolicy struct {
	peering.Permitted
	at model.Path // relative to the export's root
	by string     // who restricted it
}

// onward returns what remains of a policy for this node's provider, which itself uses up one node
// and one hop.
func (p *pathPolicy) onward() peering.Permitted {
	q := p.Permitted
	q.By, q.Revoked = p.by, slices.Clone(p.Revoked)
	if q.Nodes < peering.Unlimited {
		q.Nodes = max(0, q.Nodes-1)
	}
	if q.Hops == 0 || !p.Hangs(p.at) && !slices.ContainsFunc(p.Patterns, func(shown model.Pattern) bool { return shown.MayMatchBelow(p.at) }) {
		q.Nodes = 0
	}
	if q.Hops < peering.Unlimited {
		q.Hops = max(0, q.Hops-1)
	}
	return q
}

// loosest returns the union of several consumers' policies. One consumer must not restrict what
// this node shows to the others.
func loosest(all []pathPolicy) peering.Permitted {
	sum := all[0].onward()
	for i := range all[1:] {
		p := all[i+1].onward()
		sum.Nodes, sum.Hops = max(sum.Nodes, p.Nodes), max(sum.Hops, p.Hops)
		if sum.Until != 0 && p.Until != 0 {
			sum.Until = max(sum.Until, p.Until)
		} else {
			sum.Until = 0
		}
		sum.Revoked = common(sum.Revoked, p.Revoked)
		if p.By != sum.By {
			sum.By += ", " + p.By
		}
	}
	return sum
}

// common returns the nodes that are in both lists.
func common(a, b []model.NodeID) []model.NodeID {
	in := make(map[model.NodeID]bool, len(b))
	for _, id := range b {
		in[id] = true
	}
	return slices.DeleteFunc(a, func(id model.NodeID) bool { return !in[id] })
}

// consumerPolicy is a consumer's policy for one of this node's exports.
type consumerPolicy struct {
	peering.Permitted
	paths []model.Pattern // paths that the export shows
	root  model.Path      // root path of the export
	by    string          // who restricted it
	key   string          // key in Links.Permits
}

// policiesAt returns the policies of the consumers that would see a mount at path.
func policiesAt(path model.Path, reported []consumerPolicy) (found []pathPolicy) {
	for i := range reported {
		p := &reported[i]
		at, inside := p.root.Below(path)
		if inside && slices.ContainsFunc(p.paths, func(shown model.Pattern) bool { return shown.Matches(path) || shown.MayMatchBelow(path) }) {
			found = append(found, pathPolicy{p.Permitted, at, p.by})
		}
	}
	return found
}

// PermitsTold returns the policy of every consumer for each export. A consumer that has sent none
// permits everything.
func (l *Links) PermitsTold(rows []tree.Context) (found []consumerPolicy) {
	for i := range rows {
		link := &rows[i]
		if link.Schema.Kind != controller.KindLink || RoleOf(link) != pki.RoleProvider {
			continue
		}
		if link.SettingNamed(SettingRevoked).Bool() || link.SettingNamed(SettingPeer).Text() == "" {
			continue
		}
		for _, e := range ExportsOf(l.Tree, link.Path.Base()) {
			export, root, err := ReadExport(e.Path.Base(), e.SettingNamed)
			if err != nil {
				continue
			}
			key := link.Path.Base() + "/" + export.Name
			l.mu.RLock()
			p, known := l.Permits[key]
			l.mu.RUnlock()
			if !known {
				p = peering.Permitted{Nodes: peering.Unlimited, Hops: peering.Unlimited}
			}
			by := p.By
			if by == "" {
				by = link.SettingNamed(SettingPeerName).Text()
			}
			found = append(found, consumerPolicy{p, export.Paths, root, by, key})
		}
	}
	return found
}

// Permitted stores a consumer's policy.
func (l *Links) Permitted(p peering.Permitted) {
	key := p.Link + "/" + p.Export
	l.mu.Lock()
	changed := !reflect.DeepEqual(l.Permits[key], p)
	l.Permits[key] = p
	l.mu.Unlock()
	if changed {
		controller.Signal(l.wake)
	}
}

// applyPolicies gives each mirror its current policy.
func (l *Links) applyPolicies(rows []tree.Context, mounts map[string][]tree.Context) {
	above := l.PermitsTold(rows) // computed once: doing it per mount would cost a million lookups for a thousand links
	l.forgetPolicies(above)
	for _, list := range mounts {
		for i := range list {
			l.applyMountPolicy(&list[i], above)
		}
	}
}

// forgetPolicies drops the policies of removed links and exports, so that a new one with the same
// name does not inherit them.
func (l *Links) forgetPolicies(here []consumerPolicy) {
	may := make(map[string]bool, len(here))
	for i := range here {
		may[here[i].key] = true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.Permits, func(key string, _ peering.Permitted) bool { return !may[key] })
}

func (l *Links) applyMountPolicy(c *tree.Context, above []consumerPolicy) {
	l.mu.RLock()
	m := l.Running[c.ID]
	l.mu.RUnlock()
	if m == nil {
		return
	}
	p := l.Permission(c, m.Path, above)
	if m.permission == nil && reflect.DeepEqual(p.Permit, peering.Free()) && pb.Equal(p.Told, FreePermit) {
		return // never restricted
	}
	if m.permission == nil || !reflect.DeepEqual(p.Permit, m.permission.Permit) || !pb.Equal(p.Told, m.permission.Told) {
		m.permission = p
		m.mirror.Allow(p)
	}
}

// FreePermit is the enrolment policy that restricts nothing.
var FreePermit = &linkv1.Permit{Nodes: peering.Unlimited, Hops: peering.Unlimited}

// CheckEnrol refuses a mount at a path where no consumer of this node would accept it. Its data
// would be dropped there, and nobody here would learn why.
func (l *Links) CheckEnrol(path model.Path) (refused error) {
	for _, p := range policiesAt(path, l.PermitsTold(controller.DirectlyBelow(l.Tree, controller.LinksPath))) {
		why := ""
		switch {
		case p.Nodes == 0:
			why = "accepts no nodes from behind this one"
		case p.Until != 0 && model.TimeOf(l.Config.Now()) > p.Until:
			why = "accepts no new nodes from behind this one after " + p.Until.String()
		case !p.Hangs(p.at):
			why = "accepts other nodes only at certain paths, and not at " + path.String()
		case p.Nodes < peering.Unlimited && len(eventrecorder.NodesBelow(l.Tree)) >= p.Nodes:
			why = "accepts at most " + strconv.Itoa(p.Nodes) + " nodes from behind this one, and that limit has been reached"
		default:
			return nil
		}
		refused = &model.Error{
			Kind: model.KindDenied, Node: l.Self.Name, Detail: p.by + " " + why,
			Remedy: "ask the administrator of " + p.by + " to change the enrol settings of the mount there",
		}
	}
	return refused
}

// CheckRevoked refuses a node that this node has revoked, or that all its consumers have.
func (l *Links) CheckRevoked(node model.NodeID) error {
	if l.checkRevokedList() != nil {
		return model.Errorf(model.KindUnavailable, "%s accepts no new nodes until its list of revoked nodes is repaired", l.Self.Name)
	}
	by := ""
	if slices.Contains(l.RevokedIDs(), node) {
		by = l.Self.Name
	}
	all := l.PermitsTold(controller.DirectlyBelow(l.Tree, controller.LinksPath))
	if by == "" && len(all) > 0 && !slices.ContainsFunc(all, func(p consumerPolicy) bool { return !slices.Contains(p.Revoked, node) }) {
		by = all[0].by
	}
	if by == "" {
		return nil
	}
	return pki.Refuse(pki.Revoked, fmt.Sprintf("the node was revoked by %s and is rejected on every route", by))
}
