package correlation

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server/internal/events/rules"
)

// restoreWithRetry restores the state of the node's previous run, retrying until the logs can be
// read. It returns false if ctx ends first.
func (r *RuleRunner) restoreWithRetry(ctx context.Context) bool {
	for {
		err := r.Restore(ctx)
		if err == nil || ctx.Err() != nil {
			return err == nil
		}
		if !r.stuck {
			r.log.Warn("rules are paused until the log and their saved state can be read", "error", err)
		}
		r.stuck = true
		select {
		case <-time.After(rulesTick):
		case <-ctx.Done():
		}
	}
}

// Restore loads the saved state. If that or the log after it is corrupt, the rules start empty.
// After a temporary read error, the saved state is left untouched.
func (r *RuleRunner) Restore(ctx context.Context) error {
	r.changed.Store(false)
	r.reload()
	last := r.logs[model.LogEvent].Kept.Last()
	at, state, loadErr := r.readStateFile()
	if loadErr == nil {
		r.cursor = min(at, last)
		if r.stored, loadErr = r.findingsSince(ctx, r.cursor); loadErr == nil {
			loadErr = r.Engine.Restore(state, r.stored.last)
		}
	}
	if loadErr != nil { // no replay; numbers continue after the stored findings
		fresh := errors.Is(loadErr, fs.ErrNotExist)
		if !fresh && model.KindOf(loadErr) != model.KindCorrupt {
			return loadErr
		}
		var err error
		if r.stored, err = r.findingsSince(ctx, last); err != nil && model.KindOf(err) != model.KindCorrupt {
			return err
		}
		if err := r.lastNumbers(ctx, r.stored.last); err != nil {
			return err
		}
		if !fresh {
			r.log.Warn("the saved state of rules is lost; they start empty", "error", loadErr)
		}
		r.cursor = last
		r.Engine.Continue(r.stored.last)
	}
	r.Save()
	return nil
}

// applyDowntime tells the engine about the node's downtime, once all earlier events have been replayed.
// It then saves the state, because a replay from an older one would report the events expected
// during the downtime as absent.
func (r *RuleRunner) applyDowntime(ctx context.Context) error {
	if r.downtimeApplied {
		return nil
	}
	for _, log := range r.logs {
		r.Away.From = max(r.Away.From, log.Before.Time())
	}
	if over := r.Engine.Over(); over > 0 { // the node may have run on without events before it crashed
		r.Away.From = max(r.Away.From, over+model.Time(rules.Slack))
	}
	if err := r.advance(ctx, r.Away.From); r.isFull() {
		return err
	}
	r.downtimeApplied, r.stored.hashes = true, nil
	r.Engine.Away(r.Away)
	err := r.flush(ctx)
	r.Save()
	return err
}

// The state file holds a checksum of the rest, the read position in the log, and the engine's
// state.
const stateHead = crc32.Size + 8

// Save writes the state file, unless findings are waiting to be stored.
func (r *RuleRunner) Save() {
	if len(r.pending[model.LogEvent])+len(r.pending[model.LogAlert]) > 0 {
		return // the pending findings must be reproducible from the previous save
	}
	state := bytes.NewBuffer(make([]byte, stateHead, 4096))
	err := r.Engine.Save(state)
	if err == nil {
		raw := state.Bytes()
		binary.BigEndian.PutUint64(raw[crc32.Size:], uint64(r.cursor))
		binary.BigEndian.PutUint32(raw, crc32.ChecksumIEEE(raw[crc32.Size:]))
		err = atomicfile.Replace(r.File, raw, 0o600)
	}
	if err != nil {
		r.log.Warn("the state of rules cannot be saved", "error", err)
	}
	r.saved, r.savedCursor = r.Now(), r.cursor
}

func (r *RuleRunner) readStateFile() (at model.EventKey, engine []byte, err error) {
	state, err := os.ReadFile(r.File)
	if err != nil {
		return 0, nil, err
	}
	if len(state) < stateHead || binary.BigEndian.Uint32(state) != crc32.ChecksumIEEE(state[crc32.Size:]) {
		return 0, nil, model.Errorf(model.KindCorrupt, "%s is damaged", r.File)
	}
	return model.EventKey(binary.BigEndian.Uint64(state[crc32.Size:])), state[stateHead:], nil
}
