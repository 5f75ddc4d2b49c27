package main

import (
	"fmt"
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// placement is the CPU affinity and priority of a process.
type placement struct {
	cpu      int  // -1 for any
	realTime bool // real-time priority
}

// anywhere is the default: no affinity and normal priority.
var anywhere = placement{cpu: -1}

func (p placement) arguments() []string {
	return []string{"-cpu", strconv.Itoa(p.cpu), "-real=" + strconv.FormatBool(p.realTime)}
}

// applyToSelf applies the placement to all threads of this process; new threads inherit it.
func (p placement) applyToSelf() error {
	if p == anywhere {
		return nil
	}
	if p.cpu >= 0 {
		runtime.GOMAXPROCS(1) // as if the process had started on one CPU; a second thread would spin
	}
	if p.realTime {
		// A spinning thread would starve the one that it waits for, so server.KeepAnswering must add
		// none.
		if err := os.Setenv("GOMAXPROCS", "1"); err != nil {
			return err
		}
	}
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return err
	}
	var set unix.CPUSet
	set.Set(max(p.cpu, 0))
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			return err
		}
		if p.cpu >= 0 {
			if err := unix.SchedSetaffinity(id, &set); err != nil {
				return fmt.Errorf("running on processor %d: %w", p.cpu, err)
			}
		}
		if p.realTime {
			if err := unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: 10}, 0); err != nil {
				return fmt.Errorf("taking a real-time priority, which needs root: %w", err)
			}
		}
	}
	return nil
}

// applyTo applies the placement to another process, just after its start.
func (p placement) applyTo(pid int) error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return err
	}
	var set unix.CPUSet
	set.Set(p.cpu)
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err != nil {
			return err
		}
		if err := unix.SchedSetaffinity(id, &set); err != nil {
			return fmt.Errorf("running process %d on processor %d: %w", pid, p.cpu, err)
		}
	}
	return nil
}
