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

	"banyan/durable"
	"banyan/events/rules"
	"banyan/model"
)

// begin goes on where the last life of the node ended, as soon as the logs can be read. It reports whether that was before ctx ended.
func (r *RuleRunner) begin(ctx context.Context) bool {
	for {
		err := r.Restore(ctx)
		if err == nil || ctx.Err() != nil {
			return err == nil
		}
		if !r.stuck {
			r.log.Warn("rules wait until the log and what they remember can be read", "error", err)
		}
		r.stuck = true
		select {
		case <-time.After(rulesTold):
		case <-ctx.Done():
		}
	}
}

// Restore takes back what was saved. Where that is damaged, or the log behind it, rules begin anew; where it only cannot be read now, it stays as it is.
func (r *RuleRunner) Restore(ctx context.Context) error {
	r.changed.Store(false)
	r.resolve()
	last := r.logs[model.LogEvent].Kept.Last()
	at, state, lost := r.read()
	if lost == nil {
		r.at = min(at, last)
		if r.told, lost = r.toldSince(ctx, r.at); lost == nil {
			lost = r.Engine.Restore(state, r.told.last)
		}
	}
	if lost != nil { // nothing is found again, and numbers go on behind those that are there
		fresh := errors.Is(lost, fs.ErrNotExist)
		if !fresh && model.KindOf(lost) != model.KindCorrupt {
			return lost
		}
		var err error
		if r.told, err = r.toldSince(ctx, last); err != nil && model.KindOf(err) != model.KindCorrupt {
			return err
		}
		if err := r.lastNumbers(ctx, r.told.last); err != nil {
			return err
		}
		if !fresh {
			r.log.Warn("what rules remembered is lost, and they begin anew", "error", lost)
		}
		r.at = last
		r.Engine.Continue(r.told.last)
	}
	r.Save()
	return nil
}

// comeBack lets rules know that the node was not there for a while, once they have seen all that was before, and found what they had found. That is saved: whoever reads on from an
// older state would find what has not happened while the node was away.
func (r *RuleRunner) comeBack(ctx context.Context) error {
	if r.back {
		return nil
	}
	for _, log := range r.logs {
		r.Away.From = max(r.Away.From, log.Before.Time())
	}
	if over := r.Engine.Over(); over > 0 { // it ran for longer where nothing happened before it crashed
		r.Away.From = max(r.Away.From, over+model.Time(rules.Slack))
	}
	if err := r.advance(ctx, r.Away.From); r.isFull() {
		return err
	}
	r.back, r.told.said = true, nil
	r.Engine.Away(r.Away)
	err := r.flush(ctx)
	r.Save()
	return err
}

// The file has a checksum of all behind it, how far the log was read, and what the engine remembers.
const stateHead = crc32.Size + 8

func (r *RuleRunner) Save() {
	if len(r.found[model.LogEvent])+len(r.found[model.LogAlert]) > 0 {
		return // it is found again from what was saved before
	}
	state := bytes.NewBuffer(make([]byte, stateHead, 4096))
	err := r.Engine.Save(state)
	if err == nil {
		raw := state.Bytes()
		binary.BigEndian.PutUint64(raw[crc32.Size:], uint64(r.at))
		binary.BigEndian.PutUint32(raw, crc32.ChecksumIEEE(raw[crc32.Size:]))
		err = durable.Replace(r.File, raw, 0o600)
	}
	if err != nil {
		r.log.Warn("what rules remember cannot be saved", "error", err)
	}
	r.saved, r.savedAt = r.Now(), r.at
}

func (r *RuleRunner) read() (at model.EventKey, engine []byte, err error) {
	state, err := os.ReadFile(r.File)
	if err != nil {
		return 0, nil, err
	}
	if len(state) < stateHead || binary.BigEndian.Uint32(state) != crc32.ChecksumIEEE(state[crc32.Size:]) {
		return 0, nil, model.Errorf(model.KindCorrupt, "%s is damaged", r.File)
	}
	return model.EventKey(binary.BigEndian.Uint64(state[crc32.Size:])), state[stateHead:], nil
}
