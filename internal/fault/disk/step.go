package disk

import (
	"fmt"
	"maps"
	"slices"
	"syscall"
)

// Op is a disk operation that can fail.
type Op string

// Disk operations. A read can fail, but is not counted as a step, because it changes nothing and
// the kernel decides how many there are.
const (
	OpRead     Op = "read"
	OpWrite    Op = "write"
	OpTruncate Op = "truncate"
	OpSync     Op = "fsync"
	OpSyncDir  Op = "fsync of a directory"
	OpCreate   Op = "create"
	OpMkdir    Op = "mkdir"
	OpRename   Op = "rename"
	OpLink     Op = "link"
	OpRemove   Op = "remove"
)

// Step is one operation, counted from 1 since the last Cut or Restart. A read has the number of the
// step before it.
type Step struct {
	Number int
	Op     Op
	Name   string // path on the disk
}

// String describes the step.
func (s Step) String() string { return fmt.Sprintf("step %d, %s of %s", s.Number, s.Op, s.Name) }

// Plan defines the faults to inject until the next Cut or Restart.
type Plan struct {
	// CutBefore is the step before which the power fails; 0 for none.
	CutBefore int
	// Each is called before every step, and fails it by returning an error. A failed write is
	// partly applied, and a failed fsync drops pending writes. It must be fast, and must not use
	// the disk. It sees only the reads that miss the kernel's cache.
	Each func(Step) syscall.Errno
}

// Set sets the plan, without resetting the step count.
func (d *Disk) Set(plan Plan) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.plan = plan
}

// Steps is how many steps were done since the last Cut or Restart.
func (d *Disk) Steps() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.steps
}

// Dark returns a channel that is closed when the power fails. From then on every operation fails,
// so anything that a program confirms must already have been durable. Kill the programs, and then
// call Cut.
func (d *Disk) Dark() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.powerOff
}

// PullThePlug cuts the power now.
func (d *Disk) PullThePlug() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cutPower()
}

func (d *Disk) cutPower() {
	if !d.isPowerOff() {
		close(d.powerOff)
	}
}

// do runs an operation as a step. If op is empty, it is not counted and no fault is injected. act
// gets the injected error, or 0. After a power failure, it returns EIO without calling act.
func (d *Disk) do(op Op, name func() string, act func(injected syscall.Errno) syscall.Errno) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	injected := syscall.Errno(0)
	if op != "" && !d.isPowerOff() {
		if op != OpRead {
			d.steps++
		}
		step := Step{d.steps, op, name()}
		if op != OpRead && d.plan.CutBefore == d.steps {
			d.cutPower()
		} else if d.plan.Each != nil {
			injected = d.plan.Each(step)
		}
	}
	if d.isPowerOff() {
		return syscall.EIO
	}
	return act(injected)
}

func (d *Disk) isPowerOff() bool {
	select {
	case <-d.powerOff:
		return true
	default:
		return false
	}
}

func sorted(names map[string]*node) []string { return slices.Sorted(maps.Keys(names)) }
