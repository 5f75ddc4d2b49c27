package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// MaxDifferences is how many differences are listed. The rest are counted.
const MaxDifferences = 1000

const itemsInBatch = 1000

// Difference is something that a member has and the leader lacks, or the other way round.
type Difference struct {
	Kind string // events, audit, context, setting or record
	Name string
	// Member and Leader describe what each has; empty for nothing.
	Member, Leader string
}

// differences is a bounded list of differences, sorted by kind. Those that only the member has come
// first, since a rebuild discards them.
type differences struct {
	listed []Difference
	total  int
}

func (d *differences) add(difference Difference) {
	d.total++
	if d.listed = append(d.listed, difference); len(d.listed) >= 4*MaxDifferences {
		d.trim()
	}
}

// trim sorts the list and cuts it down to MaxDifferences.
func (d *differences) trim() {
	rank := func(difference *Difference) int {
		rank := slices.Index([]string{"events", "audit", "context", "setting", "record"}, difference.Kind)
		if difference.Member == "" {
			rank += 10
		}
		return rank
	}
	slices.SortStableFunc(d.listed, func(a, b Difference) int {
		if a.Kind == "audit" && b.Kind == "audit" {
			return 0 // in the order in which they happened
		}
		return cmp.Or(rank(&a)-rank(&b), cmp.Compare(a.Name, b.Name))
	})
	d.listed = d.listed[:min(len(d.listed), MaxDifferences)]
}

// Difference compares what a follower stores with what the leader stores now. It returns the first
// MaxDifferences, and how many there are. Changes that the follower has merely missed are included.
func (t *Term) Difference(ctx context.Context, name string) (listed []Difference, total int, err error) {
	g := t.group
	m, err := t.follower(name)
	if err != nil {
		return nil, 0, err
	}
	own := map[[2]string]store.Item{}
	err = g.withSnapshot(func(s *store.Snapshot) error {
		return s.Items(ctx, func(item store.Item) error {
			own[[2]string{item.Kind, item.Name}] = item
			return nil
		})
	})
	if err != nil {
		return nil, 0, err
	}

	conn, answer, err := g.network.call(ctx, m, &request{Kind: kindItems})
	if err != nil {
		return nil, 0, memberError(m, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if len(answer.Progress) < files {
		return nil, 0, errBadMessage
	}

	var found differences
	for kind := range model.Logs {
		if p := &answer.Progress[kind]; g.shared(int(kind), p) < p.Number {
			found.add(Difference{Kind: "events", Name: logFolder(kind), Member: fmt.Sprintf("numbers %d to %d", g.shared(int(kind), p)+1, p.Number)})
		}
	}
	r, err := g.reporters.ask(ctx, g.network, m)
	if err != nil {
		return nil, 0, memberError(m, err)
	}

	found.lostEvents(r.Events, g.report().Events)
	if err := send(conn, g.shared(fileNode, &answer.Progress[fileNode])); err != nil {
		return nil, 0, memberError(m, err)
	}
	if err := found.compare(conn, own); err != nil {
		return nil, 0, memberError(m, err)
	}
	found.trim()
	return found.listed, found.total, nil
}

// lostEvents adds the events that one side has in files which the other has lost.
func (d *differences) lostEvents(member, leader []eventlog.Holding) {
	describe := func(key model.EventKey) string { return fmt.Sprintf("files with events up to %s", key.Time()) }
	for kind := range min(len(member), len(leader)) {
		if key := member[kind].Supplies(&leader[kind]); key > 0 {
			d.add(Difference{Kind: "events", Name: logFolder(model.Log(kind)), Member: describe(key)})
		}
		if key := leader[kind].Supplies(&member[kind]); key > 0 {
			d.add(Difference{Kind: "events", Name: logFolder(model.Log(kind)), Leader: describe(key)})
		}
	}
}

// compare receives a member's items and compares them with the leader's in own, deleting those that
// it has seen.
func (d *differences) compare(conn net.Conn, own map[[2]string]store.Item) error {
	for more := true; more; {
		var batch []store.Item
		if err := errors.Join(conn.SetDeadline(time.Now().Add(chunkTimeout)), receive(conn, &batch)); err != nil {
			return err
		}
		for _, item := range batch {
			key := [2]string{item.Kind, item.Name}
			if here, has := own[key]; !has {
				d.add(Difference{Kind: item.Kind, Name: item.Name, Member: cmp.Or(item.Text, `""`)})
			} else if here.Sum != item.Sum {
				d.add(Difference{Kind: item.Kind, Name: item.Name, Member: cmp.Or(item.Text, `""`), Leader: cmp.Or(here.Text, `""`)})
			}
			delete(own, key)
		}
		more = len(batch) == itemsInBatch
	}
	for _, item := range own {
		d.add(Difference{Kind: item.Kind, Name: item.Name, Leader: cmp.Or(item.Text, `""`)})
	}
	return nil
}

func (r *replica) withSnapshot(read func(*store.Snapshot) error) error {
	snapshot, err := r.store.Snapshot()
	if err != nil {
		return err
	}
	return errors.Join(read(snapshot), snapshot.Close())
}

// serveItems sends what this member stores. A batch that is not full is the last.
func (g *Group) serveItems(ctx context.Context, conn net.Conn) error {
	return g.withSnapshot(func(s *store.Snapshot) error {
		var shared uint64
		if err := send(conn, &reply{Progress: g.allProgress()}); err != nil {
			return err
		}
		if err := receive(conn, &shared); err != nil {
			return err
		}
		var batch []store.Item
		flush := func() error {
			err := errors.Join(conn.SetDeadline(time.Now().Add(chunkTimeout)), send(conn, batch))
			batch = batch[:0]
			return err
		}
		add := func(item store.Item) error {
			if batch = append(batch, item); len(batch) < itemsInBatch {
				return nil
			}
			return flush()
		}
		if err := s.AuditAfter(ctx, shared, add); err != nil {
			return err
		}
		if err := s.Items(ctx, add); err != nil {
			return err
		}
		return flush()
	})
}
