package links

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// The variables that show the clones of a link's peer, and the function that chooses among them.
const (
	VariableMachines     = "machines"
	VariableCloneProblem = "clone_problem"
	FunctionChoose       = "choose"
	ParameterMachine     = "machine"
)

// CloneVariables show the clones. They are variables so that the tiers above see them too.
var CloneVariables = []model.Variable{
	{Name: VariableCloneProblem, Type: model.TypeString, Description: "Set while several machines have the other node's ID and no administrator has chosen one. It raises the alert node-cloned."},
	{Name: VariableMachines, Type: model.TypeTable, Description: "The machines that have connected with the other node's ID, if there are several, and which of them is accepted."},
}

// ChooseFunction declares Choose.
var ChooseFunction = model.Function{
	Name: FunctionChoose, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Accepts one of the machines that have the other node's ID, and rejects the others.",
	Parameters:  []model.Field{{Name: ParameterMachine, Type: model.TypeInt64, Description: "Its number in the variable machines."}},
}

// spaceClones holds the machines of each link, by the link's ID. A cluster replicates records, and a
// member of an older release ignores them.
const spaceClones = "link-clones"

// cloneRecord holds the machines of one link.
type cloneRecord struct {
	seen atomic.Pointer[machines]

	mu     sync.Mutex // held from reading seen until a decision on it is stored
	stored machines
}

// clonesOf returns the record of a link, which it loads on first use.
func (l *Links) clonesOf(ctx context.Context, link *tree.Context) (*cloneRecord, error) {
	if r, loaded := l.clones.Load(link.ID); loaded {
		return r.(*cloneRecord), nil
	}

	var s machines
	value, found, err := l.Store.Record(ctx, spaceClones, link.ID.String())
	if found {
		err = json.Unmarshal(value, &s)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the clones of link %s: %w", link.Path.Base(), err)
	}
	loaded := &cloneRecord{stored: s}
	loaded.seen.Store(&s)
	r, _ := l.clones.LoadOrStore(link.ID, loaded)
	return r.(*cloneRecord), nil
}

// storeMachines commits a link's machines together with more changes. The caller holds r.mu.
func (l *Links) storeMachines(ctx context.Context, link *tree.Context, r *cloneRecord, s machines, more ...store.Change) error {
	var change store.Change = store.DeleteRecord{Space: spaceClones, Key: link.ID.String()}
	if len(s.Others) > 0 {
		value, err := json.Marshal(s)
		if err != nil {
			return err
		}
		change = store.PutRecord{Space: spaceClones, Key: link.ID.String(), Value: value}
	}
	if _, err := l.Commits.Do(ctx, store.Commit{Changes: append(more, change)}); err != nil {
		return err
	}

	r.stored = s
	r.seen.Store(&s)
	status, known := l.Hub.Status(link.Path.Base())
	values := s.values(&status)
	if known {
		addDetail(values, link, &status)
	}
	l.PublishValues(link, values)
	return nil
}

// noteMachines records the outcome of a connection attempt. A clone's retries write nothing. If the
// disk is full, the outcome stays in memory, and the next attempt tries to store it again. The
// caller holds r.mu.
func (l *Links) noteMachines(ctx context.Context, link *tree.Context, r *cloneRecord, s machines) {
	r.seen.Store(&s)
	if s.equivalent(r.stored) {
		return
	}
	if err := l.storeMachines(ctx, link, r, s); err != nil {
		l.Log.Warn("storing the clones of a peer failed", "link", link.Path.Base(), "error", err)
	}
}

// Choose accepts one of a link's machines, and disconnects the one that it replaces.
func (l *Links) Choose(ctx context.Context, link *tree.Context, id int) error {
	r, err := l.clonesOf(ctx, link)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()

	before := *r.seen.Load()
	s, found := before.choose(id)
	if !found {
		return &model.Error{
			Kind: model.KindNotFound, Detail: fmt.Sprintf("the link has no machine %d", id), Remedy: "list them with `banyan links clones " + link.Path.Base() + "`",
		}
	}
	if err := l.storeMachines(ctx, link, r, s); err != nil {
		return err
	}

	l.mu.Lock()
	delete(l.Readmitted, link.Path.Base())
	l.mu.Unlock()
	if before.Accepted.ID != id {
		l.Hub.Disconnect(link.Path.Base())
	}
	return nil
}

// ForgetClones deletes what a link knows of clones, in one commit with more changes.
func (l *Links) ForgetClones(ctx context.Context, link *tree.Context, more ...store.Change) error {
	r, err := l.clonesOf(ctx, link)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return l.storeMachines(ctx, link, r, machines{}, more...)
}

// sweepClones deletes the records of links that were removed.
func (l *Links) sweepClones(ctx context.Context) {
	exists := map[string]bool{}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		exists[c.ID.String()] = true
	}

	var changes []store.Change
	err := l.Store.Records(ctx, spaceClones, "", func(key string, _ []byte) error {
		if !exists[key] {
			changes = append(changes, store.DeleteRecord{Space: spaceClones, Key: key})
		}
		return nil
	})
	if err == nil && len(changes) > 0 {
		_, err = l.Commits.Do(ctx, store.Commit{Changes: changes})
	}
	if err != nil {
		l.Log.Warn("deleting the clones of removed links failed", "error", err)
	}
}

// hasClones is HubConfig.Cloned.
func (l *Links) hasClones(ctx context.Context, name string) bool {
	link, exists := l.LinkNamed(name)
	if !exists {
		return false
	}
	r, err := l.clonesOf(ctx, &link)
	return err != nil || len(r.seen.Load().Others) > 0
}

// cloneValues returns a link's CloneVariables, or nothing if they cannot be read.
func (l *Links) cloneValues(link *tree.Context, status *peering.Status) map[string]model.Value {
	if link.SettingNamed(SettingRevoked).Bool() { // nothing is left to choose
		return machines{}.values(status)
	}
	r, err := l.clonesOf(context.Background(), link)
	if err != nil {
		return nil
	}
	return r.seen.Load().values(status)
}

func (s machines) values(status *peering.Status) map[string]model.Value {
	if len(s.Others) == 0 {
		return map[string]model.Value{VariableCloneProblem: model.String(""), VariableMachines: {}}
	}
	if s.Accepted.State == machineAccepted && status.Heard != 0 {
		s.Accepted.Last = status.Heard.Std()
	}

	table := &model.Table{Columns: []model.Column{
		{Name: ParameterMachine, Type: model.TypeInt64}, {Name: "state", Type: model.TypeString}, {Name: "address", Type: model.TypeString},
		{Name: "first_seen", Type: model.TypeTime}, {Name: "last_seen", Type: model.TypeTime}, {Name: "epoch", Type: model.TypeString},
	}}
	for _, m := range append([]machine{s.Accepted}, s.Others...) {
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(int64(m.ID)), model.String(string(m.State)), model.String(m.host()), minuteOf(m.First), minuteOf(m.Last), model.String(m.Epoch.String()),
		})
	}
	return map[string]model.Value{VariableCloneProblem: model.String(s.problem()), VariableMachines: model.TableValue(table)}
}

// problem describes the clones that no administrator has decided on, or returns "".
func (s machines) problem() string {
	i := slices.IndexFunc(s.Others, func(m machine) bool { return m.State == machineRefused })
	if i < 0 {
		return ""
	}

	text := fmt.Sprintf("machine %d (%s) is accepted, and machine %d (%s) is refused", s.Accepted.ID, s.Accepted.host(), s.Others[i].ID, s.Others[i].host())
	if len(s.Others) > 1 {
		text += fmt.Sprintf(", like %d more", len(s.Others)-1)
	}
	if len(s.Others) == maxClones {
		text += "; further ones are not listed"
	}
	return text
}

// host returns the address without the port, which changes with each attempt.
func (m *machine) host() string {
	if host, _, err := net.SplitHostPort(m.Address); err == nil {
		return host
	}
	return cmp.Or(m.Address, "address unknown")
}

// minuteOf rounds a time down, so that the table is not sent to consumers after each attempt.
func minuteOf(t time.Time) model.Value {
	if t.IsZero() {
		return model.Value{}
	}
	return model.Instant(model.TimeOf(t.Truncate(time.Minute)))
}
