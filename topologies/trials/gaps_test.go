package trials

import (
	crypto "crypto/rand"
	"database/sql"
	"encoding/base64"
	"fmt"
	"strconv"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

const forgetful = `network: forgetful
nodes:
  hq: {}
  site: {}
  probe: {}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/site, events: warning}
  - {provider: probe, consumer: site, dials: provider, export: {paths: ["/**"]}, mount: /probes/probe, events: debug}
`

// outage records the severity of each event that a probe took in while a tier above was suspended.
type outage struct {
	*trial
	probe       string // its ID
	first, last uint64
	severity    map[uint64]int
	all         map[uint64]int    // the same since the beginning
	began       map[string]int64  // the newest key of each tier before it
	uncounted   map[uint64]uint64 // lost events of which the top does not know how severe they were, by their first number
}

// TestLostEventsAreCounted keeps a tier offline for longer than the one below retains events. After
// each outage, at each tier above the probe, every event number must be either received, below the
// requested severity, or lost.
func TestLostEventsAreCounted(t *testing.T) {
	needs.Time(t)
	t.Setenv("TRIAL_RECONNECT", "300ms")
	random := seedtest.Rand(t)
	tr := start(t, forgetful, nil)
	info, err := tr.at("probe").Node.Info(t.Context(), &apiv1.InfoRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"site", "probe"} { // so that an outage is soon longer than events are kept
		if _, err := tr.at(node).Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/events:max_bytes", Text: "8388608"}); err != nil {
			t.Fatal(err)
		}
	}
	lost, all, uncounted := map[string]int{}, map[uint64]int{}, map[uint64]uint64{}
	for range times(4, 200) {
		away := []string{"site", "hq"}[random.IntN(2)]
		o := &outage{trial: tr, probe: info.GetId(), severity: map[uint64]int{}, all: all, uncounted: uncounted, began: map[string]int64{}}
		for _, node := range []string{"site", "hq"} {
			if err := tr.keptEvents(node, 0, func(e keptRow) error { o.began[node] = e.key; return nil }); err != nil {
				t.Fatal(err)
			}
		}
		pid := tr.pid(away)
		tr.signal(pid, syscall.SIGSTOP)
		o.flood(10 + random.IntN(18))
		tr.signal(pid, syscall.SIGCONT)
		for node, least := range map[string]int{"site": int(model.SeverityDebug), "hq": int(model.SeverityWarning)} {
			var gone int
			var problem error
			tr.until("each event is settled at "+node, time.Minute, func() bool {
				var open int
				open, gone, problem = o.settled(node, least)
				return open == 0 || problem != nil
			})
			if problem != nil {
				t.Fatalf("%s was away, %s: %v", away, node, problem)
			}
			lost[node] += gone
		}
	}
	unknown := uint64(0)
	for _, n := range uncounted {
		unknown += n
	}
	t.Logf("lost: %v; of %d at hq nobody knew there how severe they were", lost, unknown)
	if lost["hq"] == 0 {
		t.Error("no outage was longer than events are kept")
	}
}

// flood lets the probe take in so many megabytes.
func (o *outage) flood(megabytes int) {
	o.Helper()
	names := []string{"debug", "info", "notice", "warning", "error", "critical"}
	for batch := range megabytes {
		q := &apiv1.AppendRequest{Path: "/system"}
		for i := range 1000 {
			var noise [750]byte // which compaction cannot shrink
			_, _ = crypto.Read(noise[:])
			q.Events = append(q.Events, &apiv1.Event{Message: fmt.Sprintf("%d/%d %s", batch, i, base64.StdEncoding.EncodeToString(noise[:])), Severity: names[(batch+i*i)%len(names)]})
		}
		answer, err := o.at("probe").Events.Append(o.Context(), q)
		if err != nil {
			o.Fatal(err)
		}
		position, err := model.ParsePosition(answer.GetPosition())
		if err != nil {
			o.Fatal(err)
		}
		if o.first == 0 {
			o.first = position.Number
		}
		o.last = position.Number + 999
		for i := range uint64(1000) {
			o.severity[position.Number+i] = 1 + (batch+int(i*i))%len(names)
			o.all[position.Number+i] = o.severity[position.Number+i]
		}
	}
}

// settled compares each event number of the outage with what a tier has and reports. A number that is
// neither present, lost nor below the requested severity is still pending.
func (o *outage) settled(node string, least int) (open, lost int, err error) {
	there := map[uint64]bool{}
	if err := o.keptEvents(node, o.began[node], func(e keptRow) error {
		if e.origin != o.probe || o.severity[e.number] == 0 {
			return nil
		}
		if there[e.number] || e.severity != o.severity[e.number] || e.severity < least {
			return fmt.Errorf("event %d of severity %d is there twice, or was not asked for", e.number, e.severity)
		}
		there[e.number] = true
		return nil
	}); err != nil {
		return 0, 0, err
	}
	clear(o.uncounted)
	gone, uncounted, err := o.gone(node)
	if err != nil {
		return 0, 0, err
	}
	open += uncounted
	dropped, err := o.dropped(node)
	if err != nil {
		return 0, 0, err
	}
	for number, severity := range o.severity {
		switch {
		case gone[number] && there[number]:
			return 0, 0, fmt.Errorf("event %d is there, and said to be lost", number)
		case gone[number]:
			lost++
		case !there[number] && severity >= least && !dropped[number]:
			open++
		}
	}
	return open, lost, nil
}

// gone returns the numbers that a tier reports as lost. It may learn their severities a moment later;
// uncounted is the number of ranges that still lack them.
func (o *outage) gone(node string) (gone map[uint64]bool, uncounted int, err error) {
	answer, err := o.at(node).Tree.Call(o.Context(), &apiv1.CallRequest{Path: "/events", Function: "gaps"})
	if err != nil {
		return nil, 0, err
	}
	gone = map[uint64]bool{}
	for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
		cells := row.GetListValue().GetValues()
		if cells[7].GetStringValue() != o.probe {
			continue
		}
		first, err := model.ParsePosition(cells[5].GetStringValue())
		if err != nil {
			return nil, 0, err
		}
		last, err := model.ParsePosition(cells[6].GetStringValue())
		if err != nil {
			return nil, 0, err
		}
		for n := max(first.Number, o.first); n <= min(last.Number, o.last); n++ {
			gone[n] = true
		}
		if cells[8].GetStringValue() == "" {
			if node == "site" {
				uncounted++
			} else { // further up that may stay so
				o.uncounted[first.Number] = last.Number - first.Number + 1
			}
		} else if err := o.counted(first.Number, last.Number, cells[8:14]); err != nil {
			return nil, 0, err
		}
	}
	return gone, uncounted, nil
}

// counted compares what a tier says of the severities of lost events with what the probe took. Between those the probe has some of its own.
func (o *outage) counted(first, last uint64, told []*structpb.Value) error {
	var were [7]uint64
	for n := first; n <= last; n++ {
		were[o.all[n]]++
	}
	for severity, cell := range told {
		count, err := strconv.ParseUint(cell.GetStringValue(), 10, 64)
		if err != nil {
			return fmt.Errorf("events %d to %d are lost, and of their severities is told %v", first, last, told)
		}
		own := count - were[severity+1]
		if count < were[severity+1] || own > were[0] {
			return fmt.Errorf("events %d to %d are lost, of which %d had severity %d, not %d", first, last, were[severity+1], severity+1, count)
		}
		were[0] -= own
	}
	if were[0] != 0 {
		return fmt.Errorf("events %d to %d are lost, and %d of them are not counted", first, last, were[0])
	}
	return nil
}

// dropped returns the numbers that a tier had, and dropped for lack of space.
func (o *outage) dropped(node string) (map[uint64]bool, error) {
	dropped := map[uint64]bool{}
	return dropped, o.eventTables(node, func(db *sql.DB) error {
		rows, err := db.QueryContext(o.Context(), "SELECT first, last FROM covered WHERE what = 7 AND lower(hex(origin)) = ?1", o.probe)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var first, last uint64
			if err := rows.Scan(&first, &last); err != nil {
				return err
			}
			for n := max(first, o.first); n <= min(last, o.last); n++ {
				dropped[n] = true
			}
		}
		return rows.Err()
	})
}
