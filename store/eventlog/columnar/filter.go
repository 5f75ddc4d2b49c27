package columnar

import (
	"errors"
	"slices"
	"strings"
)

// A Bloom filter with 8 bits a word and 5 probes has about 2 % false positives.
const (
	filterBytesPerWord = 1
	filterProbes       = 5
)

// splitMarks are pseudo words that mark a filter as having the current word splitting. Filters without
// them lack the words that touch a script without spaces, such as Chinese. There are eight, so that
// an older filter does not match all of them by chance.
var splitMarks = []string{"#1", "#2", "#3", "#4", "#5", "#6", "#7", "#8"}

// firstUnspaced is the first code point of Thai, the lowest script without spaces in Unicode.
const firstUnspaced = 0x0e00

// hashWord is FNV-1a with a final mix. It is part of the format.
func hashWord[T string | []byte](word T) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(word) {
		h = (h ^ uint64(word[i])) * 1099511628211
	}
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return h ^ h>>29 | 1 // 0 marks a free slot of wordSet
}

// probe returns the position of the nth bit for a word's hash, in a filter of the given size.
func probe(hash uint64, n, bytes int) uint64 {
	h := hash + uint64(n)*0x9e3779b97f4a7c15
	h = (h ^ h>>31) * 0xbf58476d1ce4e5b9
	return h >> 32 * uint64(bytes) * 8 >> 32
}

func mayHave(filter []byte, word string) bool {
	if len(filter) == 0 {
		return false
	}
	hash := hashWord(word)
	for n := range filterProbes {
		if bit := probe(hash, n, len(filter)); filter[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

func mayHaveAll(filter []byte, words []string) bool {
	return !slices.ContainsFunc(words, func(word string) bool { return !mayHave(filter, word) })
}

// mayHaveWords reports whether the block's messages have to be read for the query's words.
func (c *Cursor) mayHaveWords() bool {
	if len(c.query.Words) == 0 {
		return true
	}
	filter, err := c.file.content(c.from, partID(c.block.index, partFilter), nil)
	if errors.Is(err, ErrDamaged) {
		return true // without the filter, the messages have to be read
	}
	c.err = err
	if err != nil {
		return false
	}
	return mayHaveAll(filter, c.query.Words) || !mayHaveAll(filter, splitMarks) && c.mayHaveUnspaced()
}

// mayHaveUnspaced reports whether a message of the block may be in a script without spaces.
func (c *Cursor) mayHaveUnspaced() bool {
	spaced := &c.file.spaced[c.block.index]
	if spaced.Load() {
		return false
	}

	messages := c.templates(0)
	if messages == nil {
		return true // the scan reports why
	}
	for _, template := range messages.templates {
		if strings.ContainsFunc(template, func(r rune) bool { return r >= firstUnspaced }) {
			return true
		}
	}
	spaced.Store(true)
	return false
}

// wordSet is a hash set of word hashes, with open addressing. Their number determines the filter's size.
type wordSet struct {
	slots []uint64
	count int
}

// add adds words, each of which ends with a space.
func (s *wordSet) add(words []byte) {
	from := 0
	for at, c := range words {
		if c == ' ' {
			s.put(hashWord(words[from:at]))
			from = at + 1
		}
	}
}

func (s *wordSet) put(hash uint64) {
	if 2*s.count >= len(s.slots) {
		old := s.slots
		s.slots, s.count = make([]uint64, max(1024, 2*len(old))), 0
		for _, known := range old {
			if known != 0 {
				s.put(known)
			}
		}
	}
	mask := uint64(len(s.slots) - 1)
	for at := hash >> 8 & mask; s.slots[at] != hash; at = (at + 1) & mask {
		if s.slots[at] == 0 {
			s.slots[at] = hash
			s.count++
			return
		}
	}
}

// finish returns the filter, and empties the set.
func (s *wordSet) finish() []byte {
	filter := make([]byte, max(s.count*filterBytesPerWord, 8))
	for _, hash := range s.slots {
		for n := 0; hash != 0 && n < filterProbes; n++ {
			bit := probe(hash, n, len(filter))
			filter[bit/8] |= 1 << (bit % 8)
		}
	}
	clear(s.slots)
	s.count = 0
	return filter
}
