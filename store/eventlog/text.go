package eventlog

import (
	"hash/maphash"
	"slices"
	"sort"
	"strings"
	"sync"

	"banyan/model"
)

// A filter is closed when a third of its bits are set, which gives 0.4 % false positives. It still
// covers at least minFilterText bytes, so an index takes at most an eighth of the text. Filters are
// small, since each match costs reading all rows of its filter.
const (
	filterBits    = 1 << 10
	filterProbes  = 5
	maxFilterRows = 64
	minFilterText = 1536
)

// wordFilter is a Bloom filter of the words in consecutive messages.
type wordFilter struct {
	after, last      model.EventKey // it covers the keys above after, up to last
	rows, bytes, set int
	bits             [filterBits / 64]uint64
}

var wordSeed = maphash.MakeSeed()

// add takes the next event's words, as appendWords returns them.
func (f *wordFilter) add(key model.EventKey, words []byte) {
	f.last = key
	f.rows = f.rows + 1
	f.bytes = f.bytes + len(words)
	from := 0
	for at, c := range words {
		if c != ' ' {
			continue
		}
		hash := maphash.Bytes(wordSeed, words[from:at])
		for range filterProbes {
			slot := &f.bits[hash%filterBits/64]
			f.set += int(^*slot >> (hash % 64) & 1)
			*slot |= 1 << (hash % 64)
			hash /= filterBits
		}
		from = at + 1
	}
}

func (f *wordFilter) full() bool {
	return f.rows >= maxFilterRows || f.set >= filterBits/3 && f.bytes >= minFilterText
}

func (f *wordFilter) mayHave(hashes []uint64) bool {
	for _, hash := range hashes {
		for range filterProbes {
			if f.bits[hash%filterBits/64]>>(hash%64)&1 == 0 {
				return false
			}
			hash /= filterBits
		}
	}
	return true
}

// whole returns the words that a matching message has in full, and that filters can therefore test.
func (w Words) whole() []string {
	if w.IsAnywhere() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(w), func(word string) bool { return isMarked(word) || strings.HasSuffix(word, "*") || !isFiltered(word) })
}

// textIndex is the full-text index of an uncompacted segment. It says which key ranges a search can
// skip. It is in memory only, and is built after the events are written.
type textIndex struct {
	mu      sync.RWMutex  // guards filters
	filters []*wordFilter // in key order, without gaps; a filter does not change once it is here
}

// through returns the key up to which the index covers every event.
func (t *textIndex) through() model.EventKey { return t.open().last }

// open returns the filter for the next event, to be filled and put.
func (t *textIndex) open() *wordFilter {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if len(t.filters) == 0 {
		return &wordFilter{}
	}
	f := *t.filters[len(t.filters)-1]
	if f.full() {
		f = wordFilter{after: f.last, last: f.last}
	}
	return &f
}

// put adds a filter, or replaces the one that it extends.
func (t *textIndex) put(f *wordFilter) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.filters); n > 0 && t.filters[n-1].after == f.after {
		t.filters = t.filters[:n-1]
	}
	t.filters = append(t.filters, f)
}

func (t *textIndex) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.filters = nil
}

// narrow shrinks a query to the first key range, in its order, that may have matches. If there is
// none, the query is left empty at its end.
func (t *textIndex) narrow(q *Query) {
	var hashes []uint64
	for _, word := range q.Words.whole() {
		hashes = append(hashes, maphash.String(wordSeed, word))
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	from := sort.Search(len(t.filters), func(i int) bool { return t.filters[i].last > q.After })
	until := sort.Search(len(t.filters), func(i int) bool { return t.filters[i].after+1 >= q.Before })
	if len(hashes) == 0 || from >= until || q.After+1 >= q.Before {
		return
	}

	filters := slices.All(t.filters[from:until])
	if q.Newest {
		filters = slices.Backward(t.filters[from:until])
	}
	begun, rows := q.Newest && t.filters[until-1].last+1 < q.Before, 0 // rows beyond the index may match
	for _, f := range filters {
		switch {
		case rows < readAtOnce && f.mayHave(hashes):
			begun, rows = true, rows+f.rows
		case begun && q.Newest:
			q.After = f.last
			return
		case begun:
			q.Before = f.after + 1
			return
		case q.Newest:
			q.Before = max(f.after, q.After) + 1
		default:
			q.After = min(f.last, q.Before-1)
		}
	}
}
