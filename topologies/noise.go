package topologies

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// Noise is an instruction for a load generator: send a malicious message from a linked node, or run a
// denial-of-service test. The generators are child processes of the benchmark that measures the
// effect on other clients.
type Noise struct {
	Name  string // of the malicious message or attack
	Role  string // of the node that sends the message; empty for an attack
	Token string // an invitation; empty if the node has joined, or the attack needs no link

	API, Links string // addresses of the node under test
	Data       string // its data directory, which holds its certificate
	Session    string // session token, for an attack by a signed-in user
}

// NoiseMade is the result of one instruction.
type NoiseMade struct {
	Times int    // number of repetitions
	Last  string // the last error from the node under test
}

// StandAside moves this process to SCHED_IDLE. It stands in for other machines, so its work must
// not take CPU time from the node under test. The lowest nice value is not enough: such a process
// still runs for milliseconds before it is preempted. Call it early, since new threads inherit the
// policy.
func StandAside() error {
	return eachThread(func(id int) error {
		return unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE}, 0)
	})
}

// eachThread calls do for every thread of this process.
func eachThread(do func(id int) error) error {
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return err
	}
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			return err
		}
		if err := do(id); err != nil {
			return err
		}
	}
	return nil
}

// MakeNoise is the main loop of a load generator. It reads one instruction per line and repeats it
// until the next line comes. It answers each line with the result of the previous instruction. An
// empty line stops the load. prepare returns the function that carries out an instruction one time.
func MakeNoise(in io.Reader, out io.Writer, prepare func(Noise) (func(context.Context) error, error)) error {
	if err := StandAside(); err != nil {
		return err
	}
	noLoad := func() NoiseMade { return NoiseMade{} }
	encoder := json.NewEncoder(out)
	instructions := bufio.NewScanner(in)
	stop := noLoad
	defer func() { stop() }()
	for instructions.Scan() {
		result := stop()
		stop = noLoad
		if instructions.Text() != "" {
			var n Noise
			if err := json.Unmarshal(instructions.Bytes(), &n); err != nil {
				return err
			}
			do, err := prepare(n)
			if err != nil {
				return err
			}
			stop = repeatUntilStopped(do)
		}
		if err := encoder.Encode(result); err != nil {
			return err
		}
	}
	return instructions.Err()
}

// repeatUntilStopped calls do repeatedly until it is stopped.
func repeatUntilStopped(do func(context.Context) error) (stop func() NoiseMade) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan NoiseMade, 1)
	go func() {
		var result NoiseMade
		for ctx.Err() == nil {
			result.Times++
			if err := do(ctx); err != nil && ctx.Err() == nil {
				result.Last = err.Error()
			}
			select {
			case <-time.After(time.Millisecond): // an immediate failure must not become a busy loop
			case <-ctx.Done():
			}
		}
		done <- result
	}()
	return func() NoiseMade {
		cancel()
		return <-done
	}
}
