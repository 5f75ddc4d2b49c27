package links

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// Settings, variables and the function by which a link tracks its peer's epochs (runs).
const (
	SettingPeerEpoch    = "peer_epoch"
	SettingPeerRestores = "peer_restores"
	SettingPeerLeft     = "peer_left"
	VariableClone       = "clone"
	VariableRolledBack  = "rolled_back"
	FunctionReadmit     = "readmit"
)

// LifeSettings declares the settings in which a link stores its peer's epoch history.
var LifeSettings = []model.Setting{
	model.TextOption(SettingPeerEpoch, model.Plain, "On a provider, the last accepted epoch (run) of the other node. Set by the node and cleared by readmit.").AtItsNode(),
	model.TextOption(SettingPeerRestores, model.Plain,
		"The other node's restores from backup when it was last accepted. A node without them has been replaced, and is refused. Set by the node and cleared by readmit.").AtItsNode(),
	model.TextOption(SettingPeerLeft, model.Plain, "Superseded epochs (runs) of the other node, which are not accepted again. Set by the node and cleared by readmit.").AtItsNode(),
}

var LifeVariables = []model.Variable{{
	Name: VariableClone, Type: model.TypeString, Description: "The latest clone of the other node: its address, when it connected, and why it was refused.",
}, {
	Name: VariableRolledBack, Type: model.TypeString, Description: "When either node last came back with an older history, and how that was handled.",
}}

var ReadmitFunction = model.Function{
	Name: FunctionReadmit, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Clears the stored history of the other node, so that the next instance to connect is accepted.",
}

const (
	// ForkPatience is how long the known epoch must be silent before a fork of it is accepted
	// without a restore. A machine rolled back to a snapshot appears after the original has gone; a
	// clone appears beside it.
	ForkPatience = 30 * time.Second
	maxLeft      = 16
	// ReadmitFor is how long after readmit any epoch is accepted.
	ReadmitFor = 15 * time.Minute
)

// epochVerdict is the decision on an epoch that a peer presents.
type epochVerdict struct {
	refused       string        // why the epoch was rejected; empty if it was accepted
	supersedes    []model.Epoch // epochs that it supersedes
	storeRestores bool          // the peer's list of restores must be stored
	final         bool          // it is a known clone, which not even a renewed invitation admits
}

// judgeEpoch decides on the epoch presented on a new connection. restores is the peer's list of
// restores when it was last accepted, and abandoned holds the abandoned epochs.
//
// A normal restart, which continues the known epoch, is accepted. So is a restore from the known
// epoch or an earlier one, once the known one is disconnected. A node that a restore has replaced
// is rejected. Of two epochs that forked without a restore, the known one wins while it is alive.
// An abandoned epoch never returns.
func judgeEpoch(m *peering.Meeting, restores []peering.RestoreID, abandoned []model.Epoch, now time.Time) epochVerdict {
	reported := m.Told.Restores
	for _, begin := range m.Told.Chain {
		if slices.Contains(abandoned, begin.Epoch) {
			return epochVerdict{refused: fmt.Sprintf("another instance of it was accepted after epoch %s", begin.Epoch)}
		}
	}
	newer := isRestored(m, restores)
	known := m.Known.Last().Epoch
	onward := known.IsZero() || m.Told.Chain.Index(known) >= 0
	switch {
	case !newer && !slices.Equal(reported, restores):
		if len(restores) > 0 && len(reported) < len(restores) {
			return epochVerdict{refused: "it was replaced by one that was restored from a backup"}
		}
		return epochVerdict{refused: "it was restored from a backup separately from the instance that was accepted"}
	case newer && m.Live && m.Told.Chain.Last().Epoch != known:
		return epochVerdict{refused: "it was restored from a backup, and the node that it is to replace is still linked"}
	case newer && !onward:
		return epochVerdict{storeRestores: true, supersedes: []model.Epoch{known}}
	case newer || onward:
		return epochVerdict{storeRestores: newer}
	case m.Live || now.Sub(m.Heard.Std()) < ForkPatience:
		return epochVerdict{refused: "it is a copy of a node that is connected, or was a moment ago"}
	}
	return epochVerdict{supersedes: []model.Epoch{known}}
}

// Meet accepts or rejects the epoch of a link's peer, and stores the result.
func (l *Links) Meet(ctx context.Context, m peering.Meeting) error {
	c, ok := l.LinkNamed(m.Link)
	if !ok {
		return model.Errorf(model.KindUnavailable, "the link no longer exists")
	}
	record, err := l.clonesOf(ctx, &c)
	if err != nil {
		return err
	}
	record.mu.Lock()
	defer record.mu.Unlock()

	now, seen := l.Config.Now(), *record.seen.Load()
	if m.Live || RoleOf(&c) == pki.RoleConsumer { // otherwise Heard may only be this node's start
		seen = seen.aliveAt(m.Heard.Std())
	}
	if !seen.Accepted.Epoch.IsZero() { // the mirror does not know of an administrator's choice, and a failover loses it
		m.Known = model.Chain{{Epoch: seen.Accepted.Epoch, First: 1}}
	}

	restores, left := readHistory(&c)
	verdict := l.applyReadmission(&m, seen.judge(&m, restores, left, now), now)
	if verdict.refused != "" {
		l.noteMachines(ctx, &c, record, seen.refuse(&m, now))
		return l.refuseClone(&c, &m, verdict.refused, now)
	}
	if err := l.acceptEpoch(ctx, &c, &m, verdict, left); err != nil {
		return err
	}
	l.noteMachines(ctx, &c, record, seen.accept(&m, now))
	return nil
}

// applyReadmission overrides a refusal if the link was told to accept whichever epoch connects next.
func (l *Links) applyReadmission(m *peering.Meeting, verdict epochVerdict, now time.Time) epochVerdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	if verdict.final || !now.Before(l.Readmitted[m.Link]) {
		return verdict
	}

	delete(l.Readmitted, m.Link)
	if verdict.refused == "" {
		return verdict
	}
	verdict = epochVerdict{storeRestores: true}
	if known := m.Known.Last().Epoch; !known.IsZero() && m.Told.Chain.Index(known) < 0 {
		verdict.supersedes = []model.Epoch{known}
	}
	return verdict
}

// acceptEpoch stores the changes that an accepted epoch causes. abandoned holds the epochs that
// were abandoned earlier.
func (l *Links) acceptEpoch(ctx context.Context, c *tree.Context, m *peering.Meeting, verdict epochVerdict, abandoned []model.Epoch) error {
	if !verdict.storeRestores && len(verdict.supersedes) == 0 {
		if m.Told.Chain.Last().Epoch == m.Known.Last().Epoch || RoleOf(c) == pki.RoleConsumer {
			return nil // a consumer's mirror already records the epoch
		}
		l.noteEpoch(ctx, c, m.Told.Chain.Last().Epoch)
		return nil
	}
	l.Log.Warn("a peer came back with a different history; resynchronising",
		"link", m.Link, "address", m.Address, "epoch", m.Told.Chain.Last().Epoch, "before", m.Known.Last().Epoch, "restores", len(m.Told.Restores))
	if len(verdict.supersedes) > 0 {
		l.PublishValues(c, map[string]model.Value{VariableRolledBack: model.String(rolledBack(c, m, l.Config.Now()))})
	}
	abandoned = slices.DeleteFunc(abandoned, func(e model.Epoch) bool { return m.Told.Chain.Index(e) >= 0 })
	return l.noteHistory(ctx, c, m, append(abandoned, verdict.supersedes...))
}

// rolledBack describes a peer that came back with an older history, and what happens to its data.
func rolledBack(c *tree.Context, m *peering.Meeting, now time.Time) string {
	became := "the mounted data is being resynchronised"
	if RoleOf(c) == pki.RoleProvider {
		became = "it is resynchronising its copy of this node's data"
	}
	return fmt.Sprintf("%s at %s came back at %s with an older history, without its epoch %s; %s",
		c.SettingNamed(SettingPeerName).Text(), m.Address, model.TimeOf(now.Truncate(time.Second)), m.Known.Last().Epoch, became)
}

// noteEpoch stores the accepted epoch of a consumer; a provider's is stored with its mirror. If the
// disk is full, the epoch is still accepted: it continues the stored one, against which it is
// checked after this node restarts.
func (l *Links) noteEpoch(ctx context.Context, c *tree.Context, epoch model.Epoch) {
	_, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.Set{
		Target: store.ByID(c.ID), Settings: []store.Setting{{Name: SettingPeerEpoch, Value: model.String(epoch.String())}},
	}}})
	if err != nil {
		l.Log.Warn("storing the peer's epoch failed", "link", c.Path.Base(), "epoch", epoch, "error", err)
	}
}

// knownEpoch returns the stored epoch of the last accepted consumer, if any.
func knownEpoch(c *tree.Context) model.Chain {
	text := c.SettingNamed(SettingPeerEpoch).Text()
	if text == "" || RoleOf(c) != pki.RoleProvider {
		return nil
	}
	epoch, err := model.ParseEpoch(text)
	if err != nil || epoch.IsZero() {
		return nil
	}
	return model.Chain{{Epoch: epoch, First: 1}}
}

// reportTwins reports that two nodes with the same ID alternate on a link.
func (l *Links) reportTwins(link, address, other string) {
	c, ok := l.LinkNamed(link)
	if !ok {
		return
	}
	l.Log.Warn("two nodes with the same ID alternate on a link", "link", link, "address", address, "other", other)
	l.PublishValues(&c, map[string]model.Value{VariableClone: model.String(fmt.Sprintf("clone: two nodes with the ID of %s take turns, last at %s from %s and %s: stop one of them",
		c.SettingNamed(SettingPeerName).Text(), model.TimeOf(l.Config.Now().Truncate(time.Second)), address, other))})
}

// reportRevert reports that a link's consumer has data from a state of this node that a snapshot has
// undone. The audit log gets one row in an epoch, since any consumer can claim that.
func (l *Links) reportRevert(ctx context.Context, link string) {
	c, ok := l.LinkNamed(link)
	if !ok {
		return
	}
	text := fmt.Sprintf("%s connected at %s with data that this node has not sent, so this machine was reverted to a snapshot or copied while it ran; its copy is being resynchronised",
		c.SettingNamed(SettingPeerName).Text(), model.TimeOf(l.Config.Now().Truncate(time.Second)))
	l.PublishValues(&c, map[string]model.Value{VariableRolledBack: model.String(text)})
	if l.Reverted.Swap(true) {
		return
	}
	row := store.Audit{Who: audit.Text("node " + c.SettingNamed(SettingPeer).Text()[:12]), Operation: "revert", Path: c.Path.String(), What: audit.Text(text), Outcome: audit.OutcomeDone}
	_, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{row}})
	l.Log.Warn(text, "link", link, "hint", "restart this node unless it does so by itself, so that its events are copied again", "error", err)
}

// LinkNamed returns the context of the named link.
func (l *Links) LinkNamed(name string) (tree.Context, bool) {
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return tree.Context{}, false
	}
	c, exists := l.Tree.Lookup(path)
	return c, exists && c.Schema.Kind == controller.KindLink
}

// refuseClone rejects an epoch and shows that on the link.
func (l *Links) refuseClone(c *tree.Context, m *peering.Meeting, why string, now time.Time) error {
	text := fmt.Sprintf("clone: a node with the ID of %s at %s was refused at %s: %s", c.SettingNamed(SettingPeerName).Text(), m.Address, model.TimeOf(now.Truncate(time.Second)), why)
	l.PublishValues(c, map[string]model.Value{VariableClone: model.String(text)})
	return pki.Refuse(pki.Cloned, "clone: "+why)
}

// noteHistory stores the accepted epoch, its restores and the abandoned epochs.
func (l *Links) noteHistory(ctx context.Context, c *tree.Context, m *peering.Meeting, left []model.Epoch) error {
	var ids, epochs []string
	for _, id := range m.Told.Restores {
		ids = append(ids, store.RestoreID(id).String())
	}
	for _, e := range left[max(0, len(left)-maxLeft):] {
		epochs = append(epochs, e.String())
	}
	_, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{
		store.Audit{Who: audit.Text("node " + c.SettingNamed(SettingPeer).Text()[:12]), From: audit.Text(m.Address), Operation: "take", Path: c.Path.String(),
			What: "another instance: epoch " + m.Told.Chain.Last().Epoch.String(), Outcome: audit.OutcomeDone},
		store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{
			{Name: SettingPeerRestores, Value: model.String(strings.Join(ids, ","))}, {Name: SettingPeerLeft, Value: model.String(strings.Join(epochs, ","))},
			{Name: SettingPeerEpoch, Value: model.String(m.Told.Chain.Last().Epoch.String())},
		}},
	}})
	return err
}

// readHistory returns the stored restores and abandoned epochs of a link's peer.
func readHistory(c *tree.Context) (restores []peering.RestoreID, left []model.Epoch) {
	for _, text := range controller.SplitList(c.SettingNamed(SettingPeerRestores).Text()) {
		var id store.RestoreID
		if id.UnmarshalText([]byte(text)) == nil {
			restores = append(restores, peering.RestoreID(id))
		}
	}
	for _, text := range controller.SplitList(c.SettingNamed(SettingPeerLeft).Text()) {
		if e, err := model.ParseEpoch(text); err == nil {
			left = append(left, e)
		}
	}
	return restores, left
}

func (l *Links) acceptAnyEpoch(at *tree.Context) {
	l.mu.Lock()
	l.Readmitted[at.Path.Base()] = l.Config.Now().Add(ReadmitFor)
	l.mu.Unlock()
	l.PublishValues(at, map[string]model.Value{VariableClone: model.String("")})
}

// Readmit forgets the peer's stored history and its clones, so that the next epoch to connect is accepted.
func (l *Links) Readmit(ctx context.Context, at *tree.Context) error {
	l.acceptAnyEpoch(at)
	return l.ForgetClones(ctx, at, store.Set{Target: store.ByID(at.ID), Settings: []store.Setting{
		{Name: SettingPeerRestores, Value: model.Value{}}, {Name: SettingPeerLeft, Value: model.Value{}}, {Name: SettingPeerEpoch, Value: model.Value{}},
	}})
}
