package bacnet

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// inboxSize is how many notices can wait for a slow disk. Beyond it, all objects are read again.
const inboxSize = 1024

// The jobs that the stream runs beside the polls.
const (
	jobNotices = iota
	jobEvents
	jobCatalog
	jobSubscriptions
	jobAlarms
	jobOverrides
	jobSets
	jobTrends
	jobAges
	jobDisputes
	jobs
)

// jobClasses has the class of each job's requests, if that is not client.Prompt.
var jobClasses = [jobs]client.Class{
	jobCatalog: client.Background, jobTrends: client.Background, jobSubscriptions: client.Subscribing, jobOverrides: client.Commanding,
}

// idle is what a job returns if it has nothing to do until it is woken.
const idle = time.Hour

type device struct {
	options
	driver  *Driver
	timeout atomic.Int64 // the request timeout, taken from the last poll

	inbox      chan *client.Notice
	overflowed atomic.Bool
	wakeups    [jobs]chan struct{}

	// Each of these is held across requests or writes to the disk, and is taken before mu.
	commanding, cataloguing, connecting, reporting, recording client.Lock

	binding     binding   // guarded by connecting
	lastOverdue time.Time // used only by jobAges

	mu           sync.Mutex // guards the rest, and is held while objects are published, so that their order holds
	suspended    bool       // nothing is polled, so what a command reads is shown as stale
	restored     bool
	state        persistentState
	session      *session // nil while the device is not known to answer
	nameplate    nameplate
	heartbeat    heartbeat
	lastPoll     time.Time     // when the last successful one began
	interval     time.Duration // that of the last poll
	twins        twins
	lastHeard    time.Time // when the last heartbeat or value arrived
	nextAgeCheck time.Time
	catalog
	alarms     alarmTable
	overrides  overrideTable
	journal    journal
	backfilled int64
	warnings   map[string]string // by topic
	updates    []devices.Update  // a buffer
}

var (
	_ devices.Subscriber   = (*device)(nil)
	_ devices.Paced        = (*device)(nil)
	_ devices.ChildWriter  = (*device)(nil)
	_ devices.ChildCaller  = (*device)(nil)
	_ devices.Acknowledger = (*device)(nil)
)

func newDevice(dr *Driver, o options, timeout time.Duration) *device {
	d := &device{
		options: o, driver: dr, inbox: make(chan *client.Notice, inboxSize), warnings: map[string]string{},
		commanding: client.NewLock(), cataloguing: client.NewLock(), connecting: client.NewLock(), reporting: client.NewLock(), recording: client.NewLock(),
		catalog: catalog{objects: map[wire.Object]*object{}}, alarms: alarmTable{byObject: map[wire.Object]*alarm{}},
	}
	d.timeout.Store(int64(timeout))
	for i := range d.wakeups {
		d.wakeups[i] = make(chan struct{}, 1)
	}
	return d
}

func (*device) Paces() {}

func (*device) Subscribes() {}

func (d *device) requestTimeout() time.Duration { return time.Duration(d.timeout.Load()) }

func (d *device) locked(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func (d *device) currentSession() *session {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.session
}

// warn sets a topic's part of the device's warning variable, or clears it if err is nil.
func (d *device) warn(topic string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.warnings, topic)
	if err != nil {
		d.warnings[topic] = topic + ": " + err.Error()
	}
}

func (d *device) wake(jobs ...int) {
	for _, job := range jobs {
		select {
		case d.wakeups[job] <- struct{}{}:
		default:
		}
	}
}

// Stream runs the jobs. Only the polls decide whether the device is reachable.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	out := publisher{publish, scopeStream}
	group, running := errgroup.WithContext(ctx)
	for job, step := range [jobs]func(context.Context, publisher) time.Duration{
		jobNotices: d.handleNotices, jobEvents: d.recordEvents, jobCatalog: d.maintainCatalog, jobSubscriptions: d.maintainSubscriptions,
		jobAlarms: d.maintainAlarms, jobOverrides: d.endOverrides, jobTrends: d.fillGap, jobAges: d.markOverdue,
		jobSets: d.watchSets, jobDisputes: d.settleDisputes,
	} {
		group.Go(func() error {
			return repeat(running, d.wakeups[job], func() time.Duration { return step(client.As(running, jobClasses[job]), out) })
		})
	}
	err := group.Wait()

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	d.recordEvents(last, out)
	d.unregister(last)
	d.cancelSubscriptions(ctx)

	d.mu.Lock()
	defer d.mu.Unlock()
	d.session = nil // notifications are missed from now on
	for _, o := range d.objects {
		o.publishers[scopeStream] = nil
	}
	return err
}

// repeat runs a step when it is woken, and after the time that it returns. The manager does not see
// a panic in this goroutine, which would otherwise end the node.
func repeat(ctx context.Context, wakeup <-chan struct{}, step func() time.Duration) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the bacnet driver failed unexpectedly: %v", p)
		}
	}()

	timer := time.NewTimer(idle)
	defer timer.Stop()
	for ctx.Err() == nil {
		timer.Reset(step())
		select {
		case <-timer.C:
		case <-wakeup:
		case <-ctx.Done():
		}
	}
	return nil
}

// enqueue takes a notice from the socket.
func (d *device) enqueue(n *client.Notice) {
	select {
	case d.inbox <- n:
	default:
		d.overflowed.Store(true)
	}
	d.wake(jobNotices)
}

func (d *device) handleNotices(ctx context.Context, out publisher) time.Duration {
	for len(d.inbox) > 0 && ctx.Err() == nil {
		switch n := <-d.inbox; n.Service {
		case wire.IAm:
			d.noteAnnouncement(n.From.IP)
			if !d.binding.announced.Swap(true) && d.currentSession() == nil {
				devices.PollSoon(ctx)
			}
		case wire.UnconfirmedCOV:
			d.handleCOV(out, n)
		case wire.UnconfirmedEvent:
			d.handleEvent(ctx, out, n)
		}
	}

	if d.overflowed.Swap(false) {
		d.locked(d.dropSubscriptions)
	}
	return idle
}

// Write is never called: only objects have writable variables.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "write to one of the device's objects")
}

// Close releases what the device shares with the driver's other devices.
func (d *device) Close() error {
	d.driver.claims.Delete(d)
	d.driver.locks.Delete(d)
	d.driver.members.Delete(d)
	d.driver.budgets.withdraw(d)
	d.binding.release()
	return nil
}
