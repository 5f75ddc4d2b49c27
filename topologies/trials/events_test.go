package trials

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/store/eventlog/columnar"
)

const eventTiers = `network: events
nodes:
  hq: {}
  region: {}
  edge: {}
  north: {}
  south: {}
links:
  - {provider: region, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /regions/region, events: debug}
  - {provider: edge, consumer: region, dials: provider, export: {paths: ["/**"]}, mount: /edges/edge, events: debug}
  - {provider: north, consumer: edge, dials: provider, export: {paths: ["/**"]}, mount: /probes/north, events: debug}
  - {provider: south, consumer: edge, dials: consumer, export: {paths: ["/**"]}, mount: /probes/south, events: debug}
`

// eventLedger records, outside all nodes, the position that each event was confirmed with.
type eventLedger struct {
	mu        sync.Mutex
	confirmed map[string]string // text by "node position"
	open      map[string]bool   // texts of requests to which no answer came: they may be there once, or not
	count     atomic.Int64
	enough    atomic.Bool
}

// produce appends events at a node until it has enough, through any failures. One in a hundred shares
// its text with many others.
func (l *eventLedger) produce(ctx context.Context, tr *trial, node string) {
	client, err := tr.network.Client(ctx, node, server.AdminName)
	if err != nil {
		tr.Error(err)
		return
	}
	const each = 250
	for batch := 0; !l.enough.Load() && ctx.Err() == nil; batch++ {
		q := &apiv1.AppendRequest{Path: "/system"}
		for i := range each {
			text := fmt.Sprintf("%s: %d/%d", node, batch, i)
			if i%100 == 0 {
				text = "the same again"
			}
			q.Events = append(q.Events, &apiv1.Event{Message: text, Severity: []string{"debug", "info", "error"}[i%3]})
		}
		within, cancel := context.WithTimeout(ctx, 10*time.Second)
		answer, err := client.Events.Append(within, q)
		cancel()
		l.mu.Lock()
		if err != nil {
			for _, e := range q.Events {
				l.open[e.Message] = true
			}
			l.mu.Unlock()
			<-time.After(100 * time.Millisecond)
			if again, err := tr.network.Client(ctx, node, server.AdminName); err == nil {
				client.Close()
				client = again
			}
			continue
		}
		first, err := model.ParsePosition(answer.GetPosition())
		if err != nil {
			tr.Error(err)
		}
		for i, e := range q.Events {
			l.confirmed[fmt.Sprintf("%s %d@%d", node, first.Epoch.Ordinal, first.Number+uint64(i))] = e.Message
		}
		l.mu.Unlock()
		l.count.Add(each)
		<-time.After(10 * time.Millisecond)
	}
}

// TestEventsReachEveryTierOnce has two probes take in events while every node is repeatedly killed or
// suspended. Each confirmed event must be at all four tiers, exactly once and unchanged, in tables
// that plain SQL can read.
func TestEventsReachEveryTierOnce(t *testing.T) {
	needs.Time(t)
	t.Setenv("TRIAL_RECONNECT", "300ms")
	seed := seedtest.Seed(t)
	tr := start(t, eventTiers, nil)
	ids := map[string]string{} // names of the probes by ID
	ledger := &eventLedger{confirmed: map[string]string{}, open: map[string]bool{}}
	all := int64(times(100_000, 5_000_000))
	ctx, cancel := context.WithTimeout(t.Context(), time.Duration(times(3, 60))*time.Minute)
	defer cancel()
	var producers sync.WaitGroup
	for _, node := range []string{"north", "south"} {
		info, err := tr.at(node).Node.Info(t.Context(), &apiv1.InfoRequest{})
		if err != nil {
			t.Fatal(err)
		}
		ids[info.GetId()] = node
		producers.Go(func() { ledger.produce(ctx, tr, node) })
	}
	random, kills, hangs, enough := rand.New(rand.NewPCG(seed, 1)), 0, 0, times(8, 100)
	for names := []string{"north", "south", "edge", "region", "hq"}; (ledger.count.Load() < all || kills < enough) && ctx.Err() == nil; {
		node := names[random.IntN(len(names))]
		pid, away := tr.pid(node), time.Duration(random.IntN(500))*time.Millisecond
		if random.IntN(3) == 0 { // it is suspended, and its links break silently
			hangs++
			tr.signal(pid, syscall.SIGSTOP)
			<-time.After(10 * away)
			tr.signal(pid, syscall.SIGCONT)
		} else {
			kills++
			tr.kill(pid)
			<-time.After(away)
			tr.restart(node)
		}
		<-time.After(time.Duration(random.IntN(1000)) * time.Millisecond)
	}
	ledger.enough.Store(true)
	producers.Wait()
	t.Logf("%d events confirmed, %d texts without an answer, %d kills, %d hangs", len(ledger.confirmed), len(ledger.open), kills, hangs)
	if count := ledger.count.Load(); count < all || kills < enough {
		t.Fatalf("the time was over after %d events and %d kills, and it was to be %d and %d", count, kills, all, enough)
	}
	for _, node := range []string{"north", "south", "edge", "region", "hq"} {
		var problem error
		took := tr.until("all events are at "+node, time.Duration(times(2, 20))*time.Minute, func() bool {
			var missing int
			missing, problem = ledger.compare(t, tr, node, ids)
			if missing > 0 && times(0, 1) == 1 {
				t.Logf("%d are still missing at %s", missing, node)
			}
			return problem != nil || missing == 0
		})
		if problem != nil {
			t.Errorf("%s: %v", node, problem)
		}
		t.Logf("%s has all after %s", node, took.Round(time.Millisecond))
	}
}

// compare reads a node's event tables. It is an error if an event is there twice, differs from the
// confirmed one, or was neither confirmed nor left unanswered. A probe has only its own events.
func (l *eventLedger) compare(t *testing.T, tr *trial, node string, ids map[string]string) (missing int, err error) {
	t.Helper()
	seen, unanswered := map[string]bool{}, map[string]bool{}
	err = tr.keptEvents(node, 0, func(e keptRow) error {
		probe := ids[e.origin]
		if probe == "" {
			return nil // the tiers' own system events
		}
		key := fmt.Sprintf("%s %d@%d", probe, e.ordinal, e.number)
		if seen[key] {
			return fmt.Errorf("%s is there twice: %s", key, e.message)
		}
		seen[key] = true
		text, confirmed := l.confirmed[key]
		switch produced := strings.HasPrefix(e.message, probe+": "); { // with a text that no other has
		case confirmed && text != e.message:
			return fmt.Errorf("%s is %q, and was confirmed as %q", key, e.message, text)
		case confirmed || !produced:
			return nil
		case !l.open[e.message] || unanswered[e.message]:
			return fmt.Errorf("%q is there once more, as %s", e.message, key)
		}
		unanswered[e.message] = true
		return nil
	})
	isProbe := slices.Contains(slices.Collect(maps.Values(ids)), node)
	for key := range l.confirmed {
		if !seen[key] && (!isProbe || strings.HasPrefix(key, node+" ")) {
			missing++
		}
	}
	return missing, err
}

// keptRow is a row of a node's event tables, with its origin.
type keptRow struct {
	key             int64
	origin, message string
	ordinal, number uint64
	severity        int
}

// keptEvents reads the event tables of a node by plain SQL, from behind a key on.
func (t *trial) keptEvents(node string, after int64, each func(keptRow) error) error {
	t.Helper()
	return t.eventTables(node, func(db *sql.DB) error {
		var compacted bool
		if err := db.QueryRowContext(t.Context(), "SELECT count(*) FROM sqlite_schema WHERE name = 'parts'").Scan(&compacted); err != nil {
			return err
		}
		if compacted {
			return t.compactedEvents(db, after, each)
		}
		rows, err := db.QueryContext(t.Context(), `SELECT e.key, lower(hex(r.origin)), r.ordinal, e.number, e.severity, e.message FROM events e
			JOIN runs r ON r.first_key = (SELECT max(first_key) FROM runs WHERE first_key <= e.key) WHERE e.key > ?1 ORDER BY e.key`, after)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var e keptRow
			if err := rows.Scan(&e.key, &e.origin, &e.ordinal, &e.number, &e.severity, &e.message); err != nil {
				return err
			}
			if err := each(e); err != nil {
				return err
			}
		}
		return rows.Err()
	})
}

// compactedEvents is keptEvents for one compacted segment.
func (t *trial) compactedEvents(db *sql.DB, after int64, each func(keptRow) error) error {
	parts := func(id int64) (part []byte, err error) {
		err = db.QueryRowContext(t.Context(), "SELECT data FROM parts WHERE id = ?1", id).Scan(&part)
		return part, err
	}
	file, err := columnar.Open(parts)
	if err != nil {
		return err
	}
	var e keptRow
	var runEnd int64
	q := &columnar.Query{After: after, Before: math.MaxInt64}
	for _, block := range file.Blocks(q) {
		c := file.Scan(parts, block, q)
		for err == nil && c.Next() && c.Load(columnar.Message) {
			if e.key, e.number, e.severity, e.message = c.Row.Key, uint64(c.Row.Number), int(c.Row.Severity), string(c.Row.Message); e.key > runEnd {
				err = db.QueryRowContext(t.Context(), "SELECT lower(hex(origin)), ordinal, last_key FROM runs WHERE first_key <= ?1 ORDER BY first_key DESC LIMIT 1", e.key).
					Scan(&e.origin, &e.ordinal, &runEnd)
			}
			if err == nil {
				err = each(e)
			}
		}
		if c.Damaged {
			err = columnar.ErrDamaged
		}
		if err := errors.Join(err, c.Err()); err != nil {
			return err
		}
	}
	return nil
}

// eventTables opens the files of a node's event log, the oldest first.
func (t *trial) eventTables(node string, do func(*sql.DB) error) error {
	t.Helper()
	files, err := filepath.Glob(t.nodeFile(node, "events/*.db"))
	if err != nil {
		return err
	}
	for _, file := range files {
		db, err := sql.Open("sqlite3", "file:"+file+"?mode=ro")
		if err != nil {
			return err
		}
		db.SetMaxOpenConns(1) // another connection may find the file compacted
		err = errors.Join(do(db), db.Close())
		if _, gone := os.Stat(file); err != nil && gone == nil && !strings.Contains(err.Error(), "no such table") { // it is being begun or dropped
			return err
		}
	}
	return nil
}
