package eventlog

import (
	"context"
	"fmt"
	"syscall"

	"banyan/model"
)

// Events leave a part of the disk to alerts, settings and the audit log: whatever pours in, there is room for what must not be refused.
const (
	reserveShare = 16      // of the disk
	mostReserve  = 1 << 30 // bytes
)

// DiskRoom is how much a process may still write to the file system of a directory, how large that is, and how much of it events leave to others; in bytes, and
// nothing where the system does not say.
func DiskRoom(dir string) (free, size, reserve int64) {
	var system syscall.Statfs_t
	if syscall.Statfs(dir, &system) != nil {
		return 0, 0, 0
	}
	free, size = int64(system.Bavail)*int64(system.Bsize), int64(system.Blocks)*int64(system.Bsize) //nolint:unconvert // Bsize is int32 on 32-bit ARM
	return free, size, min(size/reserveShare, mostReserve)
}

// CheckRoom refuses events while they would take what is reserved, and until there is a quarter more. Alerts are never refused for that.
func (e *Log) CheckRoom() error {
	if e.Of == model.LogAlert {
		return nil
	}
	free, size, reserve := DiskRoom(e.dir)
	wanted := reserve
	if e.refusedSince.Load() != 0 {
		wanted += reserve / 4
	}
	if size == 0 || free >= wanted {
		e.refusedSince.Store(0)
		return nil
	}
	e.refusedSince.CompareAndSwap(0, int64(model.TimeOf(e.Now())))
	return &model.Error{
		Kind: model.KindExhausted, Detail: fmt.Sprintf("the disk of the node has %d MB left, and the last %d MB are kept for alerts and settings", free/1e6, reserve/1e6),
		Remedy: "make room on it, or let events take less (/events:max_bytes)",
	}
}

// tellRoom records an alert when events begin to be refused, and another when they are taken again; told is what was said last.
func (e *Log) tellRoom(ctx context.Context, told bool) (refused bool) {
	problem := e.CheckRoom()
	if problem != nil == told {
		return told
	}
	alert := model.Event{Time: model.TimeOf(e.Now()), Name: EventState, Severity: model.SeverityNotice, Message: "events are taken again: there is room on the disk"}
	if problem != nil {
		alert.Severity, alert.Message = model.SeverityCritical, "events are refused: "+problem.Error()
	}
	c, _ := e.tree.Lookup(e.Path())
	if _, err := e.alerts.Add(ctx, c.ID, []model.Event{alert}, nil); err != nil {
		e.Log.Warn("nobody could be alerted", "that", alert.Message, "error", err)
		return told // it is tried again
	}
	e.Log.Warn(alert.Message)
	return !told
}
