package consumertest

import (
	"slices"
	"strings"
	"testing"

	"banyan/devices/internal/consumer"
	"banyan/internal/net/egress"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// Broker has one topic or stream, which is empty at first.
type Broker interface {
	// Node returns a new member of the group, not yet started. If impatient is set, its session timeout is
	// short.
	Node(impatient bool) *Node
	// Produce returns once the records count towards the group's lag.
	Produce(values ...string)
	// Expire deletes all records.
	Expire()
	// Recreate deletes the topic or stream, and creates another of the same name.
	Recreate()
	// Rewind resets the group to the oldest record, as an operator does.
	Rewind()
	Close()
}

// several is a number of records that takes several batches.
const several = 3*consumer.MaxRecords + 7

// Run tests what both drivers promise.
func Run(t *testing.T, start func(*testing.T) Broker) {
	for name, test := range map[string]func(*testing.T, Broker){
		"crash": crash, "takeover": takeover, "handover": handover, "full disk": fullDisk, "odd records": oddRecords,
		"retention": retention, "stale mark": staleMark, "recreated": recreated, "reset": reset, "outage": outage, "allow-list": allowList,
		"restore": restore,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start(t))
		})
	}
}

func crash(_ *testing.T, b Broker) {
	b.Produce(Numbers(0, several)...)
	n := b.Node(false)
	n.Crash()
	n.Crash()
	n.Start().Expect(Numbers(0, several))
	n.Reported("gap")
	n.Reported("repeated")
}

func takeover(t *testing.T, b Broker) {
	b.Produce(Numbers(0, several)...)
	dead := b.Node(true)
	dead.Crash()
	successor := b.Node(true).Start()
	successor.Expect(Numbers(0, several))
	successor.Reported("gap")
	successor.Stop()

	repeated := dead.Messages("message")
	if len(repeated) > consumer.MaxRecords {
		t.Errorf("%d records were repeated", len(repeated))
	}
	b.Produce("later")
	dead.Start().Expect(append(repeated, "later"))
}

// handover stops each node between a write and its commit.
func handover(t *testing.T, b Broker) {
	b.Produce(Numbers(0, several)...)
	var stopped []*Node
	for range 2 {
		n := b.Node(false)
		n.AfterWrite(func() error {
			n.cancel()
			return nil
		})
		n.Start().Fails("canceled")
		stopped = append(stopped, n)
	}

	last := b.Node(false).Start()
	waittest.Until(t, "the last node has taken over", func() bool { return len(last.Events()) > 0 })
	last.Expect(Numbers(0, several), stopped...)
}

func fullDisk(_ *testing.T, b Broker) {
	b.Produce("first")
	n := b.Node(true).Start()
	n.Await("lag", 0)
	n.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	b.Produce("second")
	n.Fails("the disk is full")
	n.Start().Fails("the disk is full")
	n.Await("lag", 1)

	n.Refuse(nil)
	n.Start().Expect([]string{"first", "second"})
}

func oddRecords(t *testing.T, b Broker) {
	b.Produce("first", "", `{"cut`, "\x00\x01avro", strings.Repeat("x", 3<<20), "last")
	n := b.Node(false)
	n.Settings["metadata"] = model.Bool(true)
	n.Start().Expect([]string{"first", "last"})
	n.Reported("quarantined", "bad JSON", "not text", "of its 3145728 bytes")
	n.Await("records", 6)
	n.Await("quarantined", 3)
	n.Await("empty", 1)

	events := n.Events()
	if string(events[1].Raw) != `{"cut` || events[4].Fields[1].Value.Int64()-events[0].Fields[1].Value.Int64() != 5 {
		t.Errorf("the events are %v, %v and %v", events[0], events[1], events[4])
	}
}

func retention(_ *testing.T, b Broker) {
	b.Produce("first")
	n := b.Node(false).Start()
	n.Await("lag", 0)
	n.Stop()

	b.Produce(Numbers(0, 7)...)
	b.Expire()
	b.Produce("last")
	n.Start().Expect([]string{"first", "last"})
	n.Await("lost", 7)
	n.Await("gaps", 0)
	n.Stop()

	b.Produce("more")
	n.Start().Await("lag", 0)
	n.Reported("gap", "deleted before the group had read them")
}

// staleMark has records of the new topic in flight at the very positions that the old mark names.
func staleMark(_ *testing.T, b Broker) {
	b.Produce(Numbers(0, 5)...)
	n := b.Node(true)
	n.Crash()

	b.Recreate()
	b.Produce(Numbers(5, 20)...)
	b.Node(true).Crash()
	n.Start().Expect(Numbers(0, 20))
}

// recreated also checks that start=now skips only what was there at the very first start.
func recreated(_ *testing.T, b Broker) {
	b.Produce("old")
	n := b.Node(false)
	n.Settings["start"] = model.String("now")
	n.Start().Expect(nil)
	b.Produce(Numbers(0, 5)...)
	n.Expect(Numbers(0, 5))

	b.Recreate()
	b.Produce(Numbers(5, 20)...)
	n.Fails("")
	n.Start().Expect(Numbers(0, 20))
	n.Reported("gap", "replaced")
}

func reset(_ *testing.T, b Broker) {
	b.Produce(Numbers(0, 5)...)
	n := b.Node(true)
	n.Crash()
	b.Rewind()
	n.Start().Expect(slices.Repeat(Numbers(0, 5), 2))
}

func outage(t *testing.T, b Broker) {
	n := b.Node(false).Start()
	n.Await("lag", 0)
	b.Close()
	if err := n.device.Poll(t.Context(), n); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("the poll ended with %v", err)
	}
}

func allowList(t *testing.T, b Broker) {
	list, err := egress.Parse("192.0.2.1")
	if err != nil {
		t.Fatal(err)
	}
	n := b.Node(false)
	if err := n.Open().Poll(egress.With(t.Context(), list), n); model.KindOf(err) != model.KindDenied {
		t.Errorf("the poll ended with %v", err)
	}
}

// RollBack has a node read ten records and another node five more. Then it gives the first the mark
// that it had after five.
func RollBack(b Broker, n *Node) {
	b.Produce(Numbers(0, 5)...)
	n.Start().Expect(Numbers(0, 5))
	n.Stop()
	old, err := n.Mark(n.T.Context())
	if err != nil {
		n.T.Fatal(err)
	}

	b.Produce(Numbers(5, 10)...)
	n.Start().Await("records", 5)
	n.Stop()
	b.Produce(Numbers(10, 15)...)
	other := b.Node(false).Start()
	other.Await("records", 5)
	other.Stop()

	if err := n.Record(n.T.Context(), nil, old); err != nil {
		n.T.Fatal(err)
	}
}

func restore(_ *testing.T, b Broker) {
	withEvents := b.Node(false)
	RollBack(b, withEvents)
	for want, n := range map[string]*Node{"that it stored after 2": withEvents, "all events": b.Node(false)} {
		n.Restore = "first"
		for _, gaps := range []int64{1, 0} {
			b.Produce("more")
			n.Start().Await("records", 1)
			n.Await("gaps", gaps)
			n.Stop()
			n.Reported("gap", want)
		}
	}
}
