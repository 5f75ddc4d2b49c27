package sessions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/server/internal/serving/broker/packet"
)

type anyone struct{ ended bool }

func (*anyone) Valid() bool                    { return true }
func (*anyone) CheckWill(string, []byte) error { return nil }
func (*anyone) MayReceive(string) bool         { return true }
func (*anyone) Wake()                          {}
func (a *anyone) End(packet.Reason)            { a.ended = true }

func load(changes []byte) (*State, error) {
	cfg := Config{MaxQueued: 12, MaxQueuedBytes: 6000, MaxExpiry: time.Hour, Lost: func(Key, int, string) {}}
	return Load(cfg, changes, func(string) (Rights, error) { return &anyone{}, nil })
}

// durable describes all that must survive a restart.
func durable(st *State) string {
	var lines []string
	add := func(parts ...any) { lines = append(lines, fmt.Sprintln(parts...)) }
	content := func(m *Message) string {
		return fmt.Sprintln(m.Topic, m.Payload, m.Properties, m.QoS, m.Retain, m.Expires.UnixMilli())
	}
	for i, m := range st.retainedBy("#") {
		add("retained", i, content(m))
	}
	for key, s := range st.sessions {
		if s.will != nil {
			add(key, "will", content(&s.will.Message), s.will.Delay)
		}
		if !s.Persistent() {
			continue
		}
		add(key, s.User, s.expiry, s.incoming)
		for _, sub := range s.subscriptions {
			add(key, sub.Subscription, sub.cursor, sub.marks)
		}
		for i, d := range slices.DeleteFunc(append(s.inOrder(), s.queue...), (*delivery).volatile) {
			add(key, i, d.id, d.qos, d.retain, d.received, d.group, d.identifiers, d.origin, content(d.message))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func randomStep(st *State, r *rand.Rand) {
	m := &Message{Topic: oneOf(r, "a", "a/b", "c"), Payload: oneOf(r, nil, []byte{1}, []byte{byte(r.Int())}), QoS: byte(r.IntN(3)), Retain: r.IntN(4) == 0}
	key := Key{"owner", oneOf(r, "1", "2", "3", "4")}
	s := st.Find(key)
	if s == nil || s.conn == nil {
		if client := (&anyone{}); r.IntN(4) == 0 {
			will := oneOf(r, nil, &Will{Message: *m, Delay: oneOf(r, 0, 5*time.Second)})
			st.Attach(Terms{Key: key, Rights: client, Conn: client, Clean: r.IntN(9) == 0, Expiry: oneOf(r, 0, 9*time.Second, time.Hour, time.Hour), Will: will})
		}
		return
	}

	filter := oneOf(r, "#", "a/#", "+", "$share/g/#")
	switch n := r.IntN(20); {
	case n == 0, s.conn.(*anyone).ended && n > 9:
		s.Detach(r.IntN(2) == 0)
	case n == 1:
		s.Unsubscribe(filter)
	case n <= 3:
		_ = s.Subscribe(packet.Subscription{Filter: filter, Options: packet.Options(r.IntN(3)), ID: uint32(r.IntN(3))})
		s.SetCursor(filter, oneOf(r, "", "7"))
	case n == 4:
		time.Sleep(3 * time.Second)
		st.Tick()
	case n == 5:
		s.Remember(uint16(r.IntN(3)), r.IntN(2) == 0)
		s.Settle(uint16(r.IntN(3)))
		s.Release(uint16(r.IntN(3)))
	case n == 6:
		s.SetMark(filter, oneOf(r, "x", "y"), oneOf(r, "", "/a", "/b"))
		s.Send(&Message{Topic: "direct", QoS: 1}, 0, nil)
	case n <= 11:
		m.Expires = oneOf(r, time.Time{}, time.Now().Add(4*time.Second))
		_, _ = st.Publish(m, s)
	case n <= 14:
		s.Pull(nil, packet.NewEncoder(&packet.Connect{Version: packet.V5, Properties: &packet.Properties{}}), 4, 40)
	default:
		for _, d := range s.inOrder() {
			s.Acknowledge(oneOf(r, packet.TypePuback, packet.TypePubrec, packet.TypePubcomp), d.id, packet.Success)
		}
	}
}

func TestLogRebuildsTheStateAfterEachStep(t *testing.T) {
	needs.Time(t)
	synctest.Test(t, func(t *testing.T) {
		r := seedtest.Rand(t)
		st, _ := load(nil)
		var stored []byte
		for step := range 5000 {
			randomStep(st, r)
			changes, whole := st.Changes(r.IntN(60) == 0)
			if whole {
				stored = nil
			}
			stored = append(stored, changes...)

			loaded, err := load(stored)
			if err != nil {
				t.Fatalf("step %d: %v", step, err)
			}
			if got, want := durable(loaded), durable(st); got != want {
				t.Fatalf("step %d: the log gives\n%s\nand not\n%s", step, got, want)
			}
			if r.IntN(200) == 0 {
				expectNothingLeaks(t, st)
				st = loaded
				st.Tick()
			}
		}
	})
}

func expectNothingLeaks(t *testing.T, st *State) {
	for s := range st.All() {
		s.End("of the test")
		if s.conn != nil {
			s.Detach(true)
		}
	}
	if c := st.Counts(); c.Sessions|c.Queued|c.QueuedBytes|int64(st.marks[""]) != 0 || len(st.filters.below) > 0 {
		t.Fatalf("without sessions there are %+v and the filters %v", c, st.filters.below)
	}
}

func TestSessionWithTooManyMarksIsNotResumed(t *testing.T) {
	st, _ := load(nil)
	st.marks["full"] = maxMarks
	terms := func(user string) Terms {
		return Terms{Key: Key{user, "c"}, User: user, Rights: &anyone{}, Conn: &anyone{}, Expiry: time.Hour}
	}
	for _, user := range []string{"full", "other"} {
		s, _ := st.Attach(terms(user))
		_ = s.Subscribe(packet.Subscription{Filter: "#"})
		s.SetMark("#", "id", "/a")
	}

	for _, snapshot := range []bool{false, true} {
		changes, _ := st.Changes(snapshot)
		loaded, _ := load(changes)
		for user, want := range map[string]bool{"full": false, "other": true} {
			if _, present := loaded.Attach(terms(user)); present != want {
				t.Errorf("snapshot %v: the session of %s is present: %v", snapshot, user, present)
			}
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add([]byte("\x04\x01\x05\x00\x00\x01o\x01c\x01u\x06\x01\x01\x00\x01#\x00\x01\x01\x01\x00\x00\x00\x01t\x00\x01p\x00\x08\x01\x01\x01\x00\x00\x00\x00\x09\x01\x01"))
	f.Fuzz(func(t *testing.T, changes []byte) {
		if st, err := load(changes); err == nil {
			expectNothingLeaks(t, st)
		}
	})
}

func TestDueWills(t *testing.T) {
	st, _ := load(nil)
	attach := func(name string, delay time.Duration) *Session {
		will := &Will{Message: Message{Topic: name, Payload: []byte("offline")}, Delay: delay}
		s, _ := st.Attach(Terms{Key: Key{"owner", name}, Rights: &anyone{}, Conn: &anyone{}, Expiry: time.Hour, Will: will})
		return s
	}
	attach("connected", 0)
	attach("delayed", time.Hour)
	attach("left", 0).Detach(false)
	if got := st.DueWills(); len(got) != 1 || string(got["connected"]) != "offline" {
		t.Errorf("the wills are %q", got)
	}
}
