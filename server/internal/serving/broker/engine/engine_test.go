package engine

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
)

// MQTT-3.3.2-3, 4.7.1-1, 4.7.1-2 and 4.7.3-4, for live and for retained messages.
func TestWildcards(t *testing.T) {
	const topics = "a A a/ /a / a/b a//b a/b/c a/$b \ufeffa" // MQTT-1.5.4-3: the last is not "a"
	for filter, matches := range map[string]string{
		"#": topics, "+/#": topics, "a": "a", "a/": "a/", "+": "a A \ufeffa", "/+": "/a /", "/#": "/a /",
		"+/+": "a/ /a / a/b a/$b", "a/+": "a/ a/b a/$b", "a/+/b": "a//b", "a/b/#": "a/b a/b/c", "+/+/+/+": "",
		"a/#": "a a/ a/b a//b a/b/c a/$b", "a/+/#": "a/ a/b a//b a/b/c a/$b",
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 4)
			r.line = filter
			r.steps("live subscribes %s,00", filter)
			for topic := range strings.FieldsSeq(topics) {
				r.steps("p sends %s x retain", topic)
				if slices.Contains(strings.Fields(matches), topic) {
					r.steps("live < publish %s x", topic)
				}
			}

			r.steps("late subscribes %s,00", filter)
			for topic := range strings.FieldsSeq(matches) {
				r.steps("late < publish %s x retain", topic)
			}
			r.expectSilence()
		})
	}
}

// MQTT-2.2.1-4.
func TestPacketIDsWrapAroundThoseInUse(t *testing.T) {
	needs.Time(t)
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.run("s subscribes t,01; p sends t x q1; s < publish t x q1 @1")
		message := encode(4, "publish", words{"t", "x", "q1", "@1"})
		for id := 2; id <= math.MaxUint16; {
			var messages, acks []byte
			for end := min(id+900, math.MaxUint16); id <= end; id++ {
				messages = append(messages, message...)
				acks = append(acks, 0x40, 2, byte(id>>8), byte(id))
			}
			r.peers["p"].sending <- messages
			synctest.Wait()
			r.peers["s"].sending <- acks
			synctest.Wait()
		}

		r.peers["s"].received.take(math.MaxUint16 - 1)
		r.peers["p"].received.take(math.MaxUint16 - 1)
		r.run("p sends t y q1; s < publish t y q1 @2")
	})
}

// MQTT-3.3.4-7.
func TestReceiveMaximumOfTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 5)
		for id := 1; id <= 1024; id++ {
			r.steps("p > publish t x q2 @%d; p < pubrec @%[1]d", id)
		}
		r.run("p > publish t x q2 @1 dup; p < pubrec @1; p > publish t x q2 @1025; p ends 93")
	})
}

func TestWindowAtQoS2InMQTT3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.run("s subscribes t,02")
		for id := 1; id <= 20; id++ {
			r.steps("p sends t x q2; s < publish t x q2 @%d", id)
		}
		r.run("p sends t y q2; s > pubrec @1; s < pubrel @1; s > pubcomp @1; s < publish t y q2 @21")
	})
}

func TestClientThatDoesNotReadIsNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.run("a connects; a stalls")
		socket := r.peers["a"].socket
		_ = socket.SetWriteDeadline(time.Now().Add(time.Second))
		if n, _ := socket.Write(slices.Repeat([]byte{0xc0, 0}, 1<<20)); n > 4*writeChunk {
			t.Errorf("the answers to %d bytes of pings are in memory", n)
		}
	})
}

func TestBridgeDoesNotHoldItsTopicsInMemory(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	synctest.Test(t, func(t *testing.T) {
		r, before := newRig(t, 4), heap()
		r.run("b connects bridge")
		for i := range 200 {
			r.steps("b sends *%d - retain", 60_000+i)
		}
		if grown := heap() - before; grown > 4<<20 {
			t.Errorf("the heap has grown by %d bytes", grown)
		}
	})
}

// Clients take each other's sessions while the disk comes and goes. Nothing may hang, panic or leak.
func TestConcurrentClients(t *testing.T) {
	connects := []string{"keep", "keep receive=1 will=t q1 will.delay=1", "will=t retain", "session=1", "keep session=0"}
	packets := strings.Split("publish t x;publish t *900 q1 @1 retain;publish reading x q2 @2;publish call x;pubrel @2;puback @1;pubrec @2;"+
		"pubcomp @2;subscribe @1 #,02 feed,01;subscribe @1 $share/g/t,01;unsubscribe @1 # feed;pingreq;disconnect", ";")
	synctest.Test(t, func(t *testing.T) {
		r, seeds := newRig(t, 5), seedtest.Rand(t)
		r.run("restart max_queued=8 max_queued_bytes=6000")
		var clients sync.WaitGroup
		for range 8 {
			random := rand.New(rand.NewPCG(seeds.Uint64(), 0))
			pick := func(from ...string) words { return strings.Fields(from[random.IntN(len(from))]) }
			clients.Go(func() {
				for range 60 {
					c := r.listener.dial(5)
					c.sending <- encode(5, "connect", append(pick(connects...), fmt.Sprint("id=", random.IntN(6))))
					for range 12 {
						p := pick(packets...)
						c.sending <- encode(5, p[0], p[1:])
						time.Sleep(time.Duration(random.IntN(2)) * 100 * time.Millisecond)
					}
					r.disk.set(pick("works", "works", "works", "compacts", "stalls", "fails", "fills")[0])
					c.drop()
				}
			})
		}
		clients.Wait()

		r.run("disk works; wait 10s")
		before := r.server.Counts()
		r.run("crash")
		if after := r.server.Counts(); before.Clients != 0 || after.Sessions != before.Sessions || after.QueuedBytes != before.QueuedBytes {
			t.Errorf("before a crash: %+v\nafter it: %+v", before, after)
		}
	})
}
