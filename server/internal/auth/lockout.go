package auth

import (
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/doorstep"
	"banyan/model"
)

// Limits of tries at a password. A source is what package doorstep takes for one.
const (
	MostTries         = 5
	MostTriesOfSource = 50
	triesWithin       = 15 * time.Minute
	mostCounted       = 65_536 // names, and sources
)

// lockout counts tries by name and by source. A try is counted before it is made, so that many at the same time are no more than one after the other.
// What a source has too many of is refused before a name is counted, so that one source locks out a few names and not all.
type lockout struct {
	now func() time.Time

	mu      sync.Mutex // guards the rest
	names   tries
	sources tries
}

// tries are the times of what was tried lately, by what is counted.
type tries map[string][]time.Time

// Begin counts a try, or refuses it. It says the same of names that are there and of names that are not, and of a name and of a source.
func (l *lockout) Begin(name, source string) error {
	name, source = triedName(name), doorstep.SourceOf(source)
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	if l.names == nil {
		l.names, l.sources = tries{}, tries{}
	}
	if until := l.sources.locked(source, now, MostTriesOfSource); !until.IsZero() {
		return locked(until.Sub(now))
	}
	if until := l.names.locked(name, now, MostTries); !until.IsZero() {
		return locked(until.Sub(now))
	}
	l.names.add(name, now)
	l.sources.add(source, now)
	return nil
}

// triedName is what a name counts as: whatever is no name shares one count.
func triedName(name string) string {
	if model.CheckSegment(name) != nil {
		return ""
	}
	return name
}

func locked(wait time.Duration) error {
	return &model.Error{
		Kind: model.KindExhausted, Op: "login", Detail: "too many tries with a wrong password", Remedy: "try again in " + wait.Round(time.Second).String(),
	}
}

// succeeded forgets what was tried under a name, and this try of the source: whoever tried knows the password.
func (l *lockout) succeeded(name, source string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.names, name)
	l.sources.dropLast(doorstep.SourceOf(source))
}

// refund takes back the last try of a name and a source, and leaves earlier ones counted. It is for
// a right password where a code is needed too: forgetting all tries would let whoever knows the
// password guess codes without limit.
func (l *lockout) refund(name, source string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names.dropLast(name)
	l.sources.dropLast(doorstep.SourceOf(source))
}

func (t tries) dropLast(what string) {
	if of := t[what]; len(of) > 1 {
		t[what] = of[:len(of)-1]
	} else {
		delete(t, what)
	}
}

// lock is a name or a source that is refused for now.
type lock struct {
	What  string // the name, or the address
	name  bool
	tries int
	until time.Time
}

// Locks are those that hold now: names first, each in order.
func (l *lockout) Locks() []lock {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	collect := func(t tries, most int, name bool) []lock {
		var found []lock
		for what := range t {
			if until := t.locked(what, now, most); !until.IsZero() {
				found = append(found, lock{what, name, len(t[what]), until})
			}
		}
		slices.SortFunc(found, func(a, b lock) int { return strings.Compare(a.What, b.What) })
		return found
	}
	return append(collect(l.names, MostTries, true), collect(l.sources, MostTriesOfSource, false)...)
}

// unlock forgets what was tried under a name or from a source, and says whether it was locked.
func (l *lockout) unlock(what string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	was := !l.names.locked(what, now, MostTries).IsZero() || !l.sources.locked(what, now, MostTriesOfSource).IsZero()
	delete(l.names, what)
	delete(l.sources, what)
	return was
}

// locked is until when no more may be tried, the zero time where one more may. It forgets what is over.
func (t tries) locked(what string, now time.Time, most int) time.Time {
	recent := slices.DeleteFunc(t[what], func(at time.Time) bool { return now.Sub(at) >= triesWithin })
	if len(recent) > 0 {
		t[what] = recent
	} else {
		delete(t, what)
	}
	if len(recent) < most {
		return time.Time{}
	}
	return recent[len(recent)-most].Add(triesWithin)
}

func (t tries) add(what string, now time.Time) {
	if _, there := t[what]; !there && len(t) >= mostCounted {
		t.makeRoom(now)
	}
	t[what] = append(t[what], now)
}

// makeRoom drops what is over, and where nothing is what was tried longest ago.
func (t tries) makeRoom(now time.Time) {
	oldest, since := "", now
	for what, times := range t {
		last := times[len(times)-1]
		if now.Sub(last) >= triesWithin {
			delete(t, what)
		} else if !last.After(since) {
			oldest, since = what, last
		}
	}
	if len(t) >= mostCounted {
		delete(t, oldest)
	}
}
