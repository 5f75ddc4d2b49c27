package topologies

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/anishathalye/porcupine"
)

// registerOp writes or reads the poll interval of a device. Every write has a value of its own.
type registerOp struct {
	register int
	write    bool
	value    time.Duration
}

const (
	registers = 2
	minWrites = 300 // that are tried, however slow the machine
)

var registerModel = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, registers)
		for _, op := range history {
			of := op.Input.(registerOp).register
			parts[of] = append(parts[of], op)
		}
		return parts
	},
	Init: func() any { return time.Hour },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(registerOp)
		return op.write || state == op.value, op.value
	},
}

// registerClient works through one member at a time until ctx ends.
func (c *clusterTrial) registerClient(ctx context.Context, began time.Time, values *atomic.Int64) (history []porcupine.Operation) {
	random := seedtest.Rand(c.T)
	client := c.clientAt("hq", random.IntN(3))
	for ; ctx.Err() == nil; sleep(ctx, durationBelow(random, 20*time.Millisecond)) {
		op := registerOp{register: random.IntN(registers), write: random.IntN(2) == 0}
		path, call := model.MustPath(fmt.Sprint("/devices/r", op.register)), time.Since(began)
		// Long enough to outlast a pause, so that a resumed leader gets to answer.
		request, cancel := context.WithTimeout(ctx, time.Second+durationBelow(random, 4*time.Second))
		var err error
		if op.write {
			op.value = time.Hour + time.Duration(values.Add(1))*time.Millisecond
			err = client.set(request, path, "poll_interval", model.Duration(op.value))
		} else {
			var reading *apiv1.Reading
			reading, err = callAPI(request, client, client.Tree.Get, &apiv1.GetRequest{Address: path.String() + ":poll_interval"})
			op.value = valueOf(reading).Duration()
		}
		cancel()
		done := porcupine.Operation{Input: op, Call: int64(call), Return: int64(time.Since(began))}
		if err != nil {
			if model.KindOf(err) == model.KindUnauthenticated {
				c.Errorf("the session is lost: %v", err)
			}
			done.Return = math.MaxInt64
			client.Close()
			client = c.clientAt("hq", random.IntN(3))
		}
		if err == nil || op.write {
			history = append(history, done)
		}
	}
	client.Close()
	return history
}

// durationBelow returns a random duration that is shorter than limit.
func durationBelow(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(limit)))
}

func (c *clusterTrial) holdFault() {
	time.Sleep(time.Second + durationBelow(seedtest.Rand(c.T), 1500*time.Millisecond))
}

// partition cuts the leader off in one direction or both.
func (c *clusterTrial) partition(outgoing, incoming bool) func(leader int) {
	return func(leader int) {
		others := []int{(leader + 1) % 3, (leader + 2) % 3}
		if outgoing {
			c.cut("hq", leader, others...)
		}
		if incoming {
			c.cut("hq", others[0], leader)
			c.cut("hq", others[1], leader)
		}
		c.holdFault()
		for i := range 3 {
			c.cut("hq", i)
		}
	}
}

// faults are each injected at the leader, whose index they get, and healed before they return.
func (c *clusterTrial) faults() []func(leader int) {
	return []func(int){
		func(leader int) { c.kill("hq", leader); c.holdFault() },
		func(leader int) {
			c.signal("hq", leader, syscall.SIGSTOP)
			c.holdFault()
			c.signal("hq", leader, syscall.SIGCONT)
		},
		c.partition(true, true), c.partition(true, false), c.partition(false, true),
		func(leader int) { c.replace("hq", max(leader, 1)) },
		func(leader int) { c.signal("hq", leader, syscall.SIGTERM); c.holdFault() },
	}
}

const registerNetwork = `
network: linear
nodes:
  hq:
    members: 3
    devices:
      /devices/r0: {kind: simulator, poll_interval: 1h}
      /devices/r1: {kind: simulator, poll_interval: 1h}
`

func TestHeavyClusterIsLinearizable(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, registerNetwork)
	c.shortenLogs()
	c.checkLinearizable(c.faults(), time.Duration(trialSize(t, "CLUSTER_SECONDS", 120))*time.Second)
}

// TestHeavyClusterConfirmsAfterTheQuorum is the short form, which the injected bug
// confirm-before-quorum must turn red.
func TestHeavyClusterConfirmsAfterTheQuorum(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, registerNetwork)
	c.checkLinearizable([]func(int){c.partition(true, false)}, 5*time.Second)
}

// checkLinearizable injects every fault in turn, for at least a length of time, while clients work.
func (c *clusterTrial) checkLinearizable(faults []func(leader int), length time.Duration) {
	t := c.T
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	var values atomic.Int64
	began, histories := time.Now(), make([][]porcupine.Operation, 6)
	for i := range histories {
		clients.Go(func() { histories[i] = c.registerClient(ctx, began, &values) })
	}
	injected := 0
	for ; injected < len(faults) || time.Since(began) < length || values.Load() < minWrites; injected++ {
		faults[injected%len(faults)](c.whole("hq"))
		c.whole("hq")
		time.Sleep(500 * time.Millisecond)
	}
	stop()
	clients.Wait()
	// A write without an answer that nobody read may be taken to happen after everything else.
	history, read := slices.Concat(histories...), map[time.Duration]bool{}
	for _, op := range history {
		if input := op.Input.(registerOp); !input.write {
			read[input.value] = true
		}
	}
	all := len(history)
	history = slices.DeleteFunc(history, func(op porcupine.Operation) bool {
		return op.Return == math.MaxInt64 && !read[op.Input.(registerOp).value]
	})
	t.Logf("%d operations (and %d unanswered writes that nobody read) under %d faults in %s", len(history), all-len(history), injected, time.Since(began).Round(time.Second))
	if len(read) < 10 {
		t.Errorf("only %d values were read", len(read))
	}
	if verdict := porcupine.CheckOperationsTimeout(registerModel, history, 5*time.Minute); verdict != porcupine.Ok {
		t.Errorf("the history is not linearizable: %s", verdict)
	}
}
