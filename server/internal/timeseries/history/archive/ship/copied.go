package ship

import "math"

// CopiedUntil returns the time up to which the other members have replicated what this leader has
// recorded. A failover can lose later samples, and puts its gap before them. A member that lags by
// more than confirmWithin is not waited for.
func (l *Log) CopiedUntil() int64 {
	l.mu.Lock()
	run, alone := l.run, len(l.members) == 0
	l.mu.Unlock()
	if l.cfg.Role != Leader || alone {
		return math.MaxInt64
	}
	until := int64(math.MaxInt64)
	for asker := range l.askers.Range {
		if has := asker.(*Asker).runs.Load(); has != nil {
			copied, _ := has.Find(run)
			until = min(until, copied.End)
		}
	}
	if oldest := l.cfg.Now() - confirmWithin.Milliseconds(); until == math.MaxInt64 || until < oldest {
		return oldest
	}
	return until
}
