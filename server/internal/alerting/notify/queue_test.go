package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/store"
)

// testQueue has the channels "ops" and "spare". The list gets what is reported.
func testQueue() (*queue, *[]string) {
	var reported []string
	q := &queue{journal: journal{}, lanes: map[string]*lane{}}
	q.sendCopy = q.add
	q.report = func(d *delivery) {
		reported = append(reported, fmt.Sprintf("%s %s %s %d", d.Channel, d.Event, d.Outcome, d.Attempts))
	}
	for _, path := range []string{"ops", "spare"} {
		q.lane(path).channel = &channel{batch: maxAlerts, retryFor: time.Hour}
	}
	return q, &reported
}

func toOps(event string, alerts int) delivery {
	return delivery{Notification: Notification{Event: event, Alerts: make([]Alert, alerts)}, Channel: "ops"}
}

func TestRetriesKeepOrderAndPauses(t *testing.T) {
	q, reported := testQueue()
	l, now := q.lane("ops"), noon
	q.add(toOps(eventRaised, 1), now)
	q.add(toOps(eventResolved, 1), now)
	first := l.take(now)
	if l.take(now) != nil {
		t.Fatal("two attempts run at once")
	}
	q.attempted(l, "", &failure{RetryAfter: 10 * time.Minute}, now)

	restarted := &dispatcher{}
	restarted.queue, _ = testQueue()
	for _, key := range []string{first.key, l.waiting[1].key} {
		if err := restarted.restore(key, q.journal[key]); err != nil {
			t.Fatal(err)
		}
	}
	now = now.Add(10 * time.Minute)
	for _, l := range []*lane{l, restarted.queue.lane("ops")} {
		if l.take(now.Add(-time.Second)) != nil {
			t.Error("Retry-After is not honoured")
		}
		if again := l.take(now); again == nil || again.ID != first.ID {
			t.Fatalf("the retry is %+v", again)
		}
	}
	for range 20 {
		q.attempted(l, "", &failure{}, now)
		if wait := l.notBefore.Sub(now); wait < firstBackoff || wait > maxBackoff {
			t.Fatalf("the backoff is %s", wait)
		}
		now = l.notBefore
		l.take(now)
	}
	q.attempted(l, "ok", nil, now)
	l.take(now)
	q.attempted(l, "", &failure{Permanent: true}, now)
	if want := []string{"ops raised retrying 1", "ops raised delivered 22", "ops resolved failed 1"}; !slices.Equal(*reported, want) {
		t.Errorf("got %q, want %q", *reported, want)
	}
}

func TestFallbackAndGivingUp(t *testing.T) {
	q, reported := testQueue()
	ops, spare := q.lane("ops"), q.lane("spare")
	d := toOps(eventRaised, 1)
	d.Fallback, d.FallbackAt = "spare", noon.Add(time.Minute)
	q.add(d, noon)
	ops.take(noon) // and it hangs
	q.expire(noon.Add(59 * time.Second))
	if len(spare.waiting) != 0 {
		t.Error("the fallback is early")
	}
	q.expire(noon.Add(time.Minute))
	if len(spare.waiting) != 1 || len(ops.waiting) != 1 {
		t.Error("a late notification must be in both queues")
	}
	q.attempted(ops, "", &failure{}, noon.Add(time.Minute))
	q.expire(noon.Add(time.Hour))
	if len(ops.waiting) != 0 || len(spare.waiting) != 1 || !slices.Contains(*reported, "ops raised failed 1") {
		t.Errorf("after retry_for: %d and %d wait; %q", len(ops.waiting), len(spare.waiting), *reported)
	}
	ops.channel = nil
	q.add(d, noon)
	q.expire(noon)
	if len(ops.waiting) != 0 || len(spare.waiting) != 2 {
		t.Error("a disabled channel must fall back at once")
	}
}

func TestQueueAndLogAreBounded(t *testing.T) {
	needs.Time(t)
	q, reported := testQueue()
	l := q.lane("ops")
	q.add(toOps(eventRaised, 2*maxAlerts+1), noon)
	if len(l.waiting) != 3 || len(l.waiting[2].Alerts) != 1 {
		t.Fatalf("a large group became %d notifications", len(l.waiting))
	}
	busy := l.take(noon)
	for range maxQueued + maxLogged {
		q.add(toOps(eventReminder, 1), noon)
	}
	stored := 0
	for _, record := range q.journal {
		stored += min(len(record), 1)
	}
	if len(l.waiting) != maxQueued || l.waiting[0] != busy || len(*reported) != maxLogged+3 || len(l.undelivered) != 1 || stored != maxQueued+maxLogged+1 {
		t.Errorf("%d wait, %d were reported as failed, %d are stored", len(l.waiting), len(*reported), stored)
	}
}

// TestJournalCannotLoseANotification interrupts a save that needs two commits.
func TestJournalCannotLoseANotification(t *testing.T) {
	j := journal{queuePrefix + "0": nil, queuePrefix + "1": []byte("x")}
	for i := range commitChanges {
		j[fmt.Sprint(trackedPrefix, i)] = []byte("x")
	}
	var done []store.Change
	full := errors.New("the disk is full")
	err := j.save(t.Context(), func(_ context.Context, c store.Commit) (store.Result, error) {
		if done != nil {
			return store.Result{}, full
		}
		done = c.Changes
		return store.Result{}, nil
	})
	if put, _ := done[0].(store.PutRecord); !errors.Is(err, full) || put.Key != queuePrefix+"1" {
		t.Errorf("the notification must be stored first: %v, %+v", err, done[0])
	}
	if _, pending := j[queuePrefix+"0"]; !pending || len(j) != 2 {
		t.Errorf("the deletion and one record must be left, not %d", len(j))
	}
}

func TestNewTenantGetsNothingFromTheFormerQueue(t *testing.T) {
	const ops, spare = "/tenants/acme/channels/ops", "/tenants/acme/channels/spare"
	q, reported := testQueue()
	q.claim(ops, "former").channel = &channel{batch: maxAlerts, retryFor: time.Hour}
	waiting := toOps(eventRaised, 1)
	waiting.Channel, waiting.Fallback = ops, spare
	q.add(waiting, noon)
	for _, path := range []string{ops, spare} {
		q.claim(path, "new").channel = &channel{batch: maxAlerts, retryFor: time.Hour}
	}
	waiting.Tenant, waiting.Fallback = "former", ""
	q.restore("q/0", &waiting, 1)
	q.expire(noon)
	q.expire(noon) // for the fallback's copy
	for _, path := range []string{ops, spare} {
		if l := q.lane(path); l.take(noon) != nil || l.failed != 0 {
			t.Errorf("%s: %+v", path, l)
		}
	}
	if all := strings.Join(*reported, "\n"); strings.Count(all, outcomeFailed) != 3 {
		t.Errorf("want three failures:\n%s", all)
	}
}

func TestDeliveryOutlastsAWrongClock(t *testing.T) {
	q, reported := testQueue()
	q.cutoff = func(age time.Duration) time.Time { return noon.Add(-age) }
	l, ahead := q.lane("ops"), noon.AddDate(1, 0, 0)
	q.add(toOps(eventRaised, 1), noon)
	l.take(ahead)
	q.attempted(l, "", &failure{RetryAfter: time.Minute}, ahead)
	q.expire(ahead)

	q.expire(noon)
	if l.take(noon) == nil {
		t.Errorf("it is not tried again: %q", *reported)
	}
}

func TestRateLimitAndFallbackEndAfterTheClockIsSetBack(t *testing.T) {
	q, _ := testQueue()
	l, ahead := q.lane("ops"), noon.AddDate(1, 0, 0)
	l.channel.limit = rateLimit{count: 1, period: time.Minute}
	q.add(toOps(eventRaised, 1), ahead)
	l.take(ahead)
	q.attempted(l, "", nil, ahead)
	held := toOps(eventResolved, 1)
	held.Fallback, held.FallbackAt = "spare", ahead.Add(time.Minute)
	q.add(held, ahead)

	for _, waited := range []time.Duration{0, 59 * time.Second, time.Minute} {
		q.expire(noon.Add(waited))
		if fellBack := len(q.lane("spare").waiting) > 0; fellBack != (waited == time.Minute) {
			t.Errorf("after %s, fell back: %v", waited, fellBack)
		}
	}
	if l.take(noon.Add(time.Minute)) == nil {
		t.Error("the rate limit still holds")
	}
}
