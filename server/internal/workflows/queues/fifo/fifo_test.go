package fifo

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

const second = model.Time(time.Second)

var everything = Selection{States: States, Through: math.MaxUint64}

func newTestQueue() *Queue {
	q := New("test")
	q.Options = Options{MaxMessages: 100, MaxBytes: 4 << 20, MaxAttempts: 3, DedupWindow: time.Minute}
	return q
}

func put(t *testing.T, q *Queue, now model.Time, inputs ...Input) string {
	t.Helper()
	ids, duplicates, err := q.Put(now, inputs)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(ids, duplicates)
}

// take reserves for ten seconds.
func take(t *testing.T, q *Queue, now model.Time, count int, want ...uint64) (receipts []Receipt) {
	t.Helper()
	q.Tick(now)
	if q.Available() != (len(want) > 0) {
		t.Errorf("Available is %v", q.Available())
	}
	var got []uint64
	for _, m := range q.Take(now, count, 10*time.Second) {
		got, receipts = append(got, m.ID), append(receipts, m.Receipt())
	}
	if !slices.Equal(got, want) {
		t.Fatalf("took %v, want %v", got, want)
	}
	return receipts
}

func expect[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func outcome(count int, err error) string {
	if err != nil {
		return fmt.Sprint(count, " ", model.KindOf(err))
	}
	return fmt.Sprint(count)
}

func TestReservations(t *testing.T) {
	q := newTestQueue()
	put(t, q, second, Input{}, Input{}, Input{}, Input{})
	first := take(t, q, second, 3, 1, 2, 3)
	expect(t, outcome(q.Extend(5*second, first[2:], time.Minute)), "1")
	expect(t, q.Deadline(), 11*second)
	again := take(t, q, 11*second, 1, 1) // before 4, which was never taken
	expect(t, outcome(q.Extend(11*second, first[1:2], time.Minute)), "0 conflict")
	expect(t, outcome(q.Ack(first)), "2 conflict") // 2 is late, but nobody else has it
	expect(t, outcome(q.Ack(again)), "1")
	expect(t, outcome(q.Ack(again)), "0")
	take(t, q, 100*second, 10, 4)
}

func TestDeadLetters(t *testing.T) {
	q := newTestQueue()
	put(t, q, second, Input{Body: "poison"}, Input{Body: "bad"})
	r := take(t, q, second, 2, 1, 2)
	expect(t, outcome(q.Release(second, r[1:], Failure{Dead: true, Reason: "no JSON"})), "1")
	expect(t, outcome(q.Release(second, r[:1], Failure{Delay: time.Second})), "1")
	take(t, q, second, 2)
	expect(t, outcome(q.Release(2*second, take(t, q, 2*second, 2, 1), Failure{Refund: true})), "1")
	take(t, q, 2*second, 2, 1)
	take(t, q, 12*second, 2, 1)
	take(t, q, 22*second, 2)
	dead := q.List(Selection{States: []State{Dead}, Through: 9}, 9)
	expect(t, dead[0].Reason+", "+dead[1].Reason, "the reservation expired, no JSON")
	expect(t, q.OldestAge(22*second), 0)
	put(t, q, 22*second, Input{})
	expect(t, len(q.Redrive(Selection{Through: 1}, 9)), 1)
	expect(t, q.OldestAge(22*second), 21*time.Second)
	take(t, q, 22*second, 9, 1, 3)
	expect(t, len(q.Purge(everything, 9)), 3)
	expect(t, q.Bytes(), 0)
}

func TestOrdered(t *testing.T) {
	q := newTestQueue()
	q.Ordered = true
	put(t, q, second, Input{}, Input{}, Input{Delay: time.Minute}, Input{})
	r := take(t, q, second, 1, 1)
	take(t, q, second, 9)
	expect(t, outcome(q.Ack(r)), "1")
	expect(t, outcome(q.Ack(take(t, q, second, 9, 2))), "1")
	take(t, q, 60*second, 9)
	take(t, q, 61*second, 9, 3, 4)
}

func TestDeduplicationAndLimits(t *testing.T) {
	q := newTestQueue()
	q.MaxMessages, q.MaxBytes = 2, 5
	a, b := Input{Body: "a", DedupID: "a"}, Input{Body: "b", DedupID: "b"}
	expect(t, put(t, q, second, a, b, a), "[1 2 1] 1")
	expect(t, put(t, q, second, b), "[2] 1")
	expect(t, outcome(q.Ack(take(t, q, second, 1, 1))), "1")
	expect(t, put(t, q, 60*second, a), "[1] 1")
	for limit, inputs := range map[string][]Input{"max_messages": {{}, {}}, "max_bytes": {{Body: "12345"}}} {
		if _, _, err := q.Put(60*second, inputs); model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), limit) {
			t.Errorf("%s: %v", limit, err)
		}
	}
	expect(t, put(t, q, 61*second, a), "[3] 0")
	q.Tick(61 * second)
	expect(t, len(q.seen), 1)
}

func TestTakeFitsOneValue(t *testing.T) {
	q := newTestQueue()
	put(t, q, second, slices.Repeat([]Input{{Body: strings.Repeat("x", 256<<10)}}, 5)...)
	take(t, q, second, 9, 1, 2, 3)
}

// TestRecordsRestoreTheQueue loads a queue from its records after each of many random operations.
func TestRecordsRestoreTheQueue(t *testing.T) {
	needs.Time(t)
	random := rand.New(rand.NewPCG(1, 2))
	q, disk, now := newTestQueue(), map[string][]byte{}, second
	var receipts []Receipt
	for step := range 3000 {
		now += model.Time(random.IntN(3)) * second
		q.Tick(now)
		some, delay := receipts[max(0, len(receipts)-random.IntN(4)):], time.Duration(random.IntN(3))*5*time.Second
		switch random.IntN(8) {
		case 0, 1:
			_, _, _ = q.Put(now, []Input{{Body: fmt.Sprint(step), Delay: delay, DedupID: fmt.Sprint(random.IntN(40))}, {}})
		case 2, 3:
			for _, m := range q.Take(now, 3, 10*time.Second) {
				receipts = append(receipts, m.Receipt())
			}
		case 4:
			_, _ = q.Ack(some)
		case 5:
			_, _ = q.Release(now, some, Failure{Delay: delay, Reason: "why", Dead: random.IntN(9) == 0})
		case 6:
			_, _ = q.Extend(now, some, time.Minute)
		case 7:
			q.Redrive(everything, 1)
			q.Purge(everything, 1)
		}
		for _, w := range q.Flush() {
			if disk[w.Key] = w.Value; w.Value == nil {
				delete(disk, w.Key)
			}
		}
		loaded := newTestQueue()
		for _, key := range slices.Sorted(maps.Keys(disk)) {
			if err := loaded.Load(key, disk[key]); err != nil {
				t.Fatal(err)
			}
		}
		loaded.Tick(now)
		if got, want := loaded.List(everything, 999), q.List(everything, 999); !slices.Equal(got, want) || !maps.Equal(loaded.seen, q.seen) || loaded.bytes != q.bytes {
			t.Fatalf("step %d: loaded %+v, want %+v", step, got, want)
		}
	}
}

func FuzzParseReceipt(f *testing.F) {
	f.Add(Receipt{7, 9}.Text("a"))
	f.Add("7")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseReceipt("a", text)
		if _, other := ParseReceipt("b", text); err == nil && (r.Text("a") != text || other == nil) {
			t.Errorf("%q was accepted as %v; by another queue: %v", text, r, other == nil)
		}
	})
}

func FuzzLoad(f *testing.F) {
	for _, key := range []string{BodyKey(2), key(statePrefix, 1), dedupPrefix + "a"} {
		f.Add(key, make([]byte, 16))
		f.Add(key, append([]byte{2}, make([]byte, 20)...))
	}
	f.Fuzz(func(t *testing.T, key string, record []byte) {
		q := newTestQueue()
		put(t, q, second, Input{})
		if err := q.Load(key, record); err != nil && model.KindOf(err) != model.KindCorrupt {
			t.Error(err)
		}
		q.Tick(100 * second)
		expect(t, len(q.Purge(everything, 9)) > 0 && len(q.messages) == 0, true)
	})
}
