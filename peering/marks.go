package peering

import (
	"sort"
	"sync"

	"banyan/model"
	"banyan/tree/subscription"
)

// Marks maps positions in the sample ring to the numbers sent to one consumer. Raw positions also
// count hidden samples, so their gaps would reveal how much hidden data is published. Instead, each
// position sent gets a new number, at a distance that depends only on what was sent before. A
// position not yet reached (a heartbeat's head, or the limit of a staleness marker) gets a distant
// number, which is reached once everything before it has been sent.
//
// A reconnecting consumer presents a number and resumes at exactly the position it stood for. If
// the number has been forgotten, it gets the latest value of each variable. Marks outlive sessions,
// and belong to one consumer of one export.
type Marks struct {
	mu    sync.Mutex
	sent  []mark             // marks sent so far, sorted by both fields; a position may have several numbers
	stale map[staleAt]uint64 // numbers last sent for the limits of staleness markers
}

type mark struct{ position, number uint64 }

// staleAt is a path that is stale before a position. Two paths at one position get different
// numbers, just as they would if hidden samples lay between them.
type staleAt struct {
	path     model.Path
	position uint64
}

const (
	retainedMarks = 16_384
	markStep      = 1 << 12 // gap between consecutive numbers; leaves room to insert
	markAhead     = 1 << 32 // gap between numbers for a ring position that has not been reached yet
	maxMarked     = 1 << 62 // highest mark number accepted from a consumer; a well-behaved one stays below it
)

// NewMarks returns marks for a consumer that has been sent nothing yet.
func NewMarks() *Marks { return &Marks{sent: []mark{{0, markAhead}}} }

// resume returns the position that a number stands for. After an unknown number, all future numbers
// are greater than it.
func (m *Marks) resume(number uint64) (position uint64, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := sort.Search(len(m.sent), func(i int) bool { return m.sent[i].number >= number })
	if at < len(m.sent) && m.sent[at].number == number && m.sent[at].position > 0 {
		return m.sent[at].position, true
	}
	m.forget(number)
	return 0, false
}

// highest returns a number that none that was sent exceeds.
func (m *Marks) highest() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sent[len(m.sent)-1].number
}

// forget drops all marks. Future numbers are greater than theirs, and than floor.
func (m *Marks) forget(floor uint64) {
	m.sent = []mark{{0, max(floor, m.sent[len(m.sent)-1].number) + markAhead}}
	m.stale = nil
}

// restart is called when samples are resent from the start. All positions then get new numbers,
// because the gaps between the old ones are too small.
func (m *Marks) restart() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.forget(0)
}

// numberHead returns a number for the ring's head, which is announced before the samples up to it.
func (m *Marks) numberHead(head uint64) uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.append(head, markAhead)
}

func (m *Marks) append(position, step uint64) uint64 {
	last := m.sent[len(m.sent)-1]
	m.sent = append(m.sent, mark{max(position, last.position), last.number + step})
	if len(m.sent) > 2*retainedMarks {
		m.sent = append(m.sent[:0], m.sent[len(m.sent)-retainedMarks:]...)
	}
	return last.number + step
}

// numberThrough returns the number for a position up to which everything has now been sent. If stop
// is set, a staleness marker ends exactly there, and the marker's number is returned.
func (m *Marks) numberThrough(position uint64, stop bool) (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if stop {
		number := uint64(0)
		for s, limit := range m.stale {
			if s.position == position {
				number = max(number, limit)
			}
		}
		if number > 0 {
			return number, nil
		}
	}
	if m.sent[len(m.sent)-1].position <= position { // the usual case
		return m.append(position, markStep), nil
	}
	at := sort.Search(len(m.sent), func(i int) bool { return m.sent[i].position > position })
	switch at {
	case 0:
		return m.sent[0].number, nil // the position is so old that no consumer can resume from it
	}
	return m.numberBetween(at, position)
}

// numberBetween numbers a position that lies between two numbered ones.
func (m *Marks) numberBetween(at int, position uint64) (uint64, error) {
	before, after := m.sent[at-1].number, m.sent[at].number
	step := max(1, min(markStep, (after-before)/markStep))
	if before+step >= after {
		m.forget(0) // or the next session would resume, and fail here again
		return 0, model.Errorf(model.KindUnavailable, "too many updates between two heartbeats; resynchronising")
	}
	m.sent = append(m.sent, mark{})
	copy(m.sent[at+1:], m.sent[at:])
	m.sent[at] = mark{position, before + step}
	return before + step, nil
}

// numberLimits returns the numbers for the limits of staleness markers. A marker keeps its number when
// resent, and 0 means no limit. at is the follower's position, through the position up to which
// samples were sent, and reached the highest number sent.
//
// A new limit at or before at gets a fresh number, returned as passed, which must be sent next.
// Reusing the last number would reveal whether hidden samples lie in between.
func (m *Marks) numberLimits(stale []subscription.Stale, through, at, reached uint64) (numbers []uint64, passed uint64, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	numbers = make([]uint64, len(stale))
	next := make(map[staleAt]uint64, len(stale))
	for _, i := range byPosition(stale, at) {
		position := stale[i].Before
		key := staleAt{stale[i].Path, stale[i].Before}
		number, known := m.stale[key]
		switch {
		case position == 0:
			continue
		case known:
		case position <= at:
			number = m.append(max(position, through), markAhead)
		default:
			if number, err = m.numberAhead(position); err != nil {
				return nil, 0, err
			}
		}
		if position <= at && number > reached {
			passed = max(passed, number)
		}
		next[key], numbers[i] = number, number
	}
	m.stale = next
	return numbers, passed, nil
}

// byPosition returns the indexes of markers in the order in which a follower at a position reaches
// them. They are numbered in that order, because a new number has a large gap after it and a small
// one before.
func byPosition(stale []subscription.Stale, at uint64) []int {
	order := make([]int, len(stale))
	for i := range order {
		order[i] = i
	}
	sort.SliceStable(order, func(a, b int) bool { return max(stale[order[a]].Before, at) < max(stale[order[b]].Before, at) })
	return order
}

// numberAhead gives a position not yet reached a number above those of all positions up to it.
func (m *Marks) numberAhead(position uint64) (uint64, error) {
	at := sort.Search(len(m.sent), func(i int) bool { return m.sent[i].position > position })
	switch at {
	case len(m.sent):
		return m.append(position, markAhead), nil
	case 0:
		return m.sent[0].number, nil
	}
	return m.numberBetween(at, position)
}
