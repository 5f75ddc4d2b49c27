package fifo

import (
	"fmt"
	"time"

	"banyan/model"
)

// MaxDedupIDs bounds the deduplication IDs that a queue remembers.
const MaxDedupIDs = 1_000_000

// Input is a message to be put.
type Input struct {
	Body    string
	DedupID string // optional
	Delay   time.Duration
}

// Put appends all messages or none, and returns their IDs. A message whose deduplication ID was
// used within the window is not stored again, and gets the ID of the earlier one.
func (q *Queue) Put(now model.Time, inputs []Input) (ids []uint64, duplicates int, err error) {
	if err := q.admit(now, inputs); err != nil {
		return nil, 0, err
	}
	ids = make([]uint64, len(inputs))
	for i, in := range inputs {
		if s, known := q.seen[in.DedupID]; known && q.inWindow(s, now) {
			ids[i] = s.id
			duplicates++
			continue
		}
		q.last++
		ids[i] = q.last
		m := newMessage(q.last, now, now+model.Time(in.Delay), len(in.Body))
		q.add(m)
		q.write(BodyKey(m.ID), encodeBody(m, in.Body))
		if in.DedupID != "" {
			s := dedupEntry{in.DedupID, m.ID, now}
			q.remember(s)
			q.write(dedupPrefix+s.dedupID, encodeDedupEntry(s))
		}
	}
	return ids, duplicates, nil
}

func newMessage(id uint64, put, due model.Time, size int) *Message {
	m := &Message{ID: id, Time: put, due: due, Size: size}
	if due > put {
		m.State, m.Until = Delayed, due
	}
	return m
}

// admit refuses messages that would exceed a limit. Duplicates always fit.
func (q *Queue) admit(now model.Time, inputs []Input) error {
	var count, bytes int64
	fresh := map[string]bool{}
	for _, in := range inputs {
		if in.DedupID != "" {
			if s, known := q.seen[in.DedupID]; known && q.inWindow(s, now) || fresh[in.DedupID] {
				continue
			}
			fresh[in.DedupID] = true
		}
		count++
		bytes += int64(len(in.Body))
	}

	const hint = "consume or purge messages, including dead letters, or raise the setting"
	switch {
	case count == 0:
		return nil
	case int64(len(q.messages))+count > q.MaxMessages:
		return full(hint, "it holds %d messages, and %d more would exceed max_messages (%d)", len(q.messages), count, q.MaxMessages)
	case q.bytes+bytes > q.MaxBytes:
		return full(hint, "it holds %d bytes, and %d more would exceed max_bytes (%d)", q.bytes, bytes, q.MaxBytes)
	case len(q.seen)+len(fresh) > MaxDedupIDs:
		return full("shorten dedup_window", "it remembers at most %d deduplication IDs", MaxDedupIDs)
	}
	return nil
}

func full(hint, format string, args ...any) error {
	return &model.Error{Kind: model.KindExhausted, Detail: "the queue is full: " + fmt.Sprintf(format, args...), Remedy: hint}
}

func (q *Queue) remember(s dedupEntry) {
	if old, known := q.seen[s.dedupID]; known {
		q.expiries.Delete(old)
	}
	q.seen[s.dedupID] = s
	q.expiries.ReplaceOrInsert(s)
}

func (q *Queue) inWindow(s dedupEntry, now model.Time) bool {
	return now < s.time+model.Time(q.DedupWindow)
}
