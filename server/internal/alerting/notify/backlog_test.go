package notify

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/server/internal/alerting/notify/message"
)

// bench drives a queue with the channels "ops" and "spare" in virtual time.
type bench struct {
	t      *testing.T
	q      *queue
	now    time.Time
	ops    channel
	stored map[string][]byte
	// answer decides for one recipient of a channel; nil accepts.
	answer func(channel, recipient string) *failure
	got    map[string][]Notification // by channel and recipient
}

func newBench(t *testing.T, ops channel) *bench {
	ops.batch, ops.retryFor = maxAlerts, time.Hour
	b := &bench{t: t, now: noon, ops: ops, stored: map[string][]byte{}, got: map[string][]Notification{}}
	b.restart()
	return b
}

func (b *bench) save() {
	maps.Copy(b.stored, b.q.journal)
	maps.DeleteFunc(b.stored, func(_ string, value []byte) bool { return value == nil })
	clear(b.q.journal)
}

// restart loses what was not saved.
func (b *bench) restart() {
	b.q, _ = testQueue()
	b.q.lane("ops").channel = &b.ops
	for _, key := range slices.Sorted(maps.Keys(b.stored)) {
		if err := (&dispatcher{queue: b.q}).restore(key, b.stored[key]); err != nil {
			b.t.Fatal(err)
		}
	}
}

// tell queues an event of alerts that are written "ID:SEVERITY".
func (b *bench) tell(event, fallback string, alerts ...string) {
	d := delivery{Notification: Notification{Event: event}, Channel: "ops", Fallback: fallback, FallbackAt: b.now.Add(30 * time.Second)}
	for _, a := range alerts {
		id, severity, _ := strings.Cut(a, ":")
		d.Alerts = append(d.Alerts, Alert{ID: id, Key: strings.TrimRight(id, "0123456789"), Severity: severity, Since: noon, Active: event != eventResolved})
	}
	b.q.add(d, b.now)
	b.save()
}

func (b *bench) send(l *lane, d *delivery) *failure {
	recipients := d.Recipients
	if recipients == nil {
		recipients = l.channel.recipients
	}
	if recipients == nil {
		recipients = []string{""}
	}
	deferred := map[string]string{}
	for _, to := range recipients {
		var refused *failure
		if b.answer != nil {
			refused = b.answer(l.path, to)
		}
		switch {
		case refused == nil:
			b.got[l.path+to] = append(b.got[l.path+to], d.Notification)
		case to == "":
			return refused
		default:
			deferred[to] = refused.Text
		}
	}
	if len(deferred) > 0 {
		return &failure{Text: "deferred", Deferred: &deferred}
	}
	return nil
}

// run makes one attempt a second on each lane.
func (b *bench) run(duration time.Duration) {
	for end := b.now.Add(duration); b.now.Before(end); b.now = b.now.Add(time.Second) {
		b.q.expire(b.now)
		for _, key := range slices.Sorted(maps.Keys(b.q.lanes)) {
			l := b.q.lanes[key]
			if d := l.take(b.now); d != nil {
				b.q.attempted(l, "ok", b.send(l, d), b.now)
			}
		}
		b.q.pruneLanes(func(string) bool { return true })
		b.save()
	}
}

func (b *bench) fail(with *failure) {
	b.answer = func(channel, _ string) *failure {
		if channel == "ops" {
			return with
		}
		return nil
	}
}

// expect compares what a receiver got, as "EVENT ID ID" or "digest ID=EVENT ID=missed".
func (b *bench) expect(receiver string, want ...string) {
	b.t.Helper()
	var got []string
	for _, n := range b.got[receiver] {
		line := n.Event
		for _, a := range n.Alerts {
			if line += " " + a.ID; a.Missed {
				line += "=missed"
			} else if n.Event == eventDigest {
				line += "=" + a.Event
			}
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("%s got %q, want %q", receiver, got, want)
	}
}

func TestMostSevereGoesFirstAndEachAlertStaysInOrder(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{})
	b.tell(eventRaised, "", "door:warning")
	b.tell(eventRaised, "", "fan:notice")
	b.tell(eventResolved, "", "door:warning")
	b.tell(eventReminder, "", "oven:critical", "fan:notice")
	b.tell(eventResolved, "", "pump1:notice")
	b.tell(eventRaised, "", "pump2:error")
	b.run(time.Minute)
	b.expect("ops", "raised fan", "reminder oven fan", "resolved pump1", "raised pump2", "raised door", "resolved door")
}

func TestBacklogAfterAnOutage(t *testing.T) {
	t.Parallel()
	for merges, want := range map[bool][]string{
		true:  {"raised pump", "digest oven=raised pump=resolved door=missed"},
		false: {"raised pump", "raised oven", "reminder oven", "resolved pump", "raised door", "resolved door"},
	} {
		b := newBench(t, channel{merges: merges})
		b.tell(eventRaised, "", "pump:error")
		b.run(time.Second)
		b.fail(&failure{Text: "down"})
		b.tell(eventRaised, "", "door:warning")
		b.tell(eventResolved, "", "door:warning")
		b.tell(eventResolved, "", "pump:error")
		b.run(5 * time.Second)
		b.tell(eventRaised, "", "oven:critical")
		b.tell(eventReminder, "", "oven:critical")
		b.restart()
		b.fail(nil)
		b.run(2 * time.Minute)
		b.expect("ops", want...)
	}
}

func TestDigestKeepsItsIDAcrossACrash(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{merges: true})
	b.tell(eventRaised, "", "door:warning")
	b.tell(eventResolved, "", "door:warning")
	b.now = b.now.Add(backlogAge)
	first := b.q.lane("ops").take(b.now)
	b.restart()
	if again := b.q.lane("ops").take(b.now.Add(time.Second)); first.Event != eventDigest || again.ID != first.ID {
		t.Errorf("%s %s was repeated as %s", first.Event, first.ID, again.ID)
	}
}

func TestRateLimitSendsADigestOfWhatItHeldBack(t *testing.T) {
	t.Parallel()
	for merges, digest := range map[bool]string{
		true:  "digest oven=raised a=resolved c=missed",
		false: "digest oven=raised a=resolved c=raised c=resolved",
	} {
		b := newBench(t, channel{merges: merges, limit: rateLimit{2, 30 * time.Second}})
		for _, id := range []string{"a", "b", "c"} {
			b.tell(eventRaised, "", id+":warning")
			b.run(time.Second)
		}
		b.tell(eventResolved, "", "a:warning", "c:warning")
		b.tell(eventRaised, "", "oven:critical")
		b.restart()
		b.run(27 * time.Second)
		b.expect("ops", "raised a", "raised b")
		b.run(time.Minute)
		b.expect("ops", "raised a", "raised b", digest)
	}
}

func TestLatestStateIsSentAfterAFailure(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]*failure{"expired": {Text: "down"}, "refused": {Text: "revoked", Permanent: true}} {
		b := newBench(t, channel{})
		b.tell(eventRaised, "", "pump:error")
		b.run(time.Second)
		b.fail(refusal)
		b.tell(eventReminder, "", "pump:error")
		b.tell(eventResolved, "", "pump:error")
		b.tell(eventRaised, "", "oven:critical")
		b.run(2 * time.Hour)
		b.restart()
		if l := b.q.lane("ops"); len(l.waiting) != 0 || l.trouble() != refusal.Text {
			t.Errorf("%s: after a restart %d wait, and the problem is %q", name, len(l.waiting), l.trouble())
		}
		b.fail(nil)
		b.run(time.Hour)
		b.expect("ops", "raised pump", "raised oven", "resolved pump")
		if left := slices.DeleteFunc(slices.Collect(maps.Keys(b.stored)), func(key string) bool { return strings.HasPrefix(key, logPrefix) }); len(left) > 0 {
			t.Errorf("%s: records are left: %q", name, left)
		}
	}
}

func TestFullQueueKeepsTheLatestState(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{})
	b.tell(eventRaised, "", "oven:critical")
	b.tell(eventResolved, "", "pump:warning")
	for range maxQueued {
		b.q.add(delivery{Notification: Notification{Event: eventReminder, Alerts: []Alert{{ID: "fan", Severity: "warning"}}}, Channel: "ops"}, b.now)
	}
	if l := b.q.lane("ops"); l.failed != 2 || l.trouble() == "" {
		t.Errorf("%d failed, and the problem is %q", l.failed, l.trouble())
	}
	b.run(3 * time.Second)
	b.expect("ops", "raised oven", "resolved pump", "reminder fan")
}

func TestFallbackHearsOfTheEndToo(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{})
	b.fail(&failure{Text: "down", RetryAfter: 35 * time.Second})
	b.tell(eventRaised, "spare", "pump:error")
	b.run(20 * time.Second)
	b.tell(eventResolved, "spare", "pump:error")
	b.fail(nil)
	b.run(time.Minute)
	b.expect("ops", "raised pump", "resolved pump")
	b.expect("spare", "raised pump", "resolved pump")
}

func TestDeferredRecipientIsRetriedAlone(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{merges: true, recipients: []string{" archive", " oncall"}})
	b.answer = func(_, recipient string) *failure {
		return map[string]*failure{" oncall": {Text: "SMTP 451"}}[recipient]
	}
	b.tell(eventRaised, "spare", "pump:error")
	b.run(time.Minute)
	b.tell(eventRaised, "", "oven:critical")
	b.run(time.Second)
	b.restart()
	b.expect("ops archive", "raised pump", "raised oven")
	b.expect("spare", "raised pump")
	if l := b.q.lane("ops"); !strings.HasSuffix(l.trouble(), "oncall: deferred") {
		t.Errorf("the problem is %q", l.trouble())
	}
	b.answer = nil
	b.run(2 * time.Minute)
	b.tell(eventResolved, "", "pump:error")
	b.run(time.Second)
	b.expect("ops archive", "raised pump", "raised oven", "resolved pump")
	b.expect("ops oncall", "raised oven pump", "resolved pump")
	if l := b.q.lane("ops"); l.trouble() != "" || len(b.q.lanes) != 2 {
		t.Errorf("the problem is %q, and there are %d lanes", l.trouble(), len(b.q.lanes))
	}
}

// TestLastMessageMatchesTheState draws transitions, failures and restarts for each sort of channel.
func TestLastMessageMatchesTheState(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		ops := channel{merges: seed%2 == 0, limit: rateLimit{int(seed % 3), time.Minute}}
		if seed%4 == 0 {
			ops.recipients = []string{" a", " b", " c"}
		}
		b := newBench(t, ops)
		b.ops.batch, b.ops.retryFor = 3, 5*time.Minute
		state, newest, refusals, next := map[string]string{}, map[string]string{}, map[string]*failure{}, 0
		b.answer = func(channel, recipient string) *failure { return refusals[channel+recipient] }
		receivers := []string{"ops"}
		if ops.recipients != nil {
			receivers = []string{"ops a", "ops b", "ops c"}
		}
		for range 60 {
			open := slices.DeleteFunc(slices.Sorted(maps.Keys(state)), func(a string) bool { return state[a] == eventResolved })
			random.Shuffle(len(open), func(i, j int) { open[i], open[j] = open[j], open[i] })
			switch step := random.IntN(10); {
			case step < 3 || len(open) == 0:
				key := string(rune('a' + random.IntN(6)))
				if slices.ContainsFunc(open, func(a string) bool { return strings.HasPrefix(a, key) }) {
					continue
				}
				a := fmt.Sprint(key, next, ":", []string{"notice", "warning", "critical"}[random.IntN(3)])
				state[a], newest[key], next = eventRaised, a, next+1
				b.tell(eventRaised, "spare", a)
			case step < 5:
				event, some := []string{eventAcknowledged, eventResolved}[random.IntN(2)], open[:min(len(open), 1+random.IntN(3))]
				for _, a := range some {
					state[a] = event
				}
				b.tell(event, "spare", some...)
			case step < 7:
				refusals[receivers[random.IntN(len(receivers))]] = []*failure{nil, nil, {Text: "down"}, {Text: "no", Permanent: true}}[random.IntN(4)]
			case step < 8:
				b.restart()
			default:
				b.run(time.Duration(random.IntN(200)) * time.Second)
			}
		}
		clear(refusals)
		b.run(30 * time.Minute)
		for _, receiver := range receivers {
			ended, last := map[string]bool{}, map[string]string{}
			for _, n := range b.got[receiver] {
				for _, a := range n.Alerts {
					if ended[a.ID+":"+a.Severity] && a.Active {
						t.Fatalf("seed %d: %s heard of %s after its end", seed, receiver, a.ID)
					}
					ended[a.ID+":"+a.Severity], last[a.Key] = !a.Active, a.ID+":"+a.Severity
				}
			}
			for a, event := range state {
				if event != eventResolved && last[a[:1]] != a {
					t.Fatalf("seed %d: %s is active, and %s last heard of %q", seed, a, receiver, last[a[:1]])
				}
				// The end of an occurrence that was refused twice is not sent after the next one.
				if got, heard := ended[a]; last[a[:1]] == "" || a == newest[a[:1]] && (!heard || got != (event == eventResolved)) {
					t.Fatalf("seed %d: %s is %s; %s has heard of it: %v, of its end: %v", seed, a, event, receiver, heard, got)
				}
			}
		}
	}
}

func TestValueThatHasWaitedIsNotCalledCurrent(t *testing.T) {
	t.Parallel()
	for wait, want := range map[time.Duration]string{time.Second: "93 °C now", time.Hour: "93 °C at 2026-01-05 12:00:00 UTC"} {
		q, _ := testQueue()
		q.add(delivery{Notification: *message.Example("a1", "hq", eventRaised, "critical", "hot", noon), Channel: "ops"}, noon)
		if n := (message.Wording{}).RenderOrDefault(&q.lane("ops").take(noon.Add(wait)).Notification); !strings.Contains(n.Text, want) {
			t.Errorf("after %s: %s", wait, n.Text)
		}
	}
}
