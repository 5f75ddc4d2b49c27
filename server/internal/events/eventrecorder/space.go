package eventrecorder

import (
	"context"
	"fmt"

	"banyan/internal/sys/diskspace"
	"banyan/model"
)

// DiskRoom returns the free space, size and reserve of dir's file system, in bytes. All are zero if
// the system cannot report them.
func DiskRoom(dir string) (free, size, reserve int64) {
	disk := diskspace.Of(dir)
	return disk.Free, disk.Size, disk.Reserve()
}

// CheckRoom refuses events once free space falls below the reserve, and until it is a quarter above
// the reserve again. The alert log is exempt.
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
		Kind: model.KindExhausted, Detail: fmt.Sprintf("the disk of the node has %d MB left, and the last %d MB are reserved for alerts and settings", free/1e6, reserve/1e6),
		Remedy: "make room on it, or reduce the event log's size limit (/events:max_bytes)",
	}
}

// reportDiskSpace records an alert when the log starts refusing events, and another when it accepts
// them again. wasRefused is the state last reported, and the result is the new one.
func (e *Log) reportDiskSpace(ctx context.Context, wasRefused bool) (refused bool) {
	problem := e.CheckRoom()
	if problem != nil == wasRefused {
		e.spaceUnreported = false
		return wasRefused
	}
	alert := model.Event{Time: model.TimeOf(e.Now()), Name: EventState, Severity: model.SeverityNotice, Message: "events are accepted again: the disk has free space"}
	if problem != nil {
		alert.Severity = model.SeverityCritical
		alert.Message = "events are refused: " + problem.Error()
	}
	c, _ := e.tree.Lookup(e.Path())
	if _, err := e.alerts.Add(ctx, c.ID, []model.Event{alert}, nil); err != nil {
		if !e.spaceUnreported { // a line each second would go to the same full disk
			e.Log.Warn("the disk space alert could not be recorded", "that", alert.Message, "error", err)
		}
		e.spaceUnreported = true
		return wasRefused // retried on the next tick
	}
	e.spaceUnreported = false
	e.Log.Warn(alert.Message)
	return !wasRefused
}
