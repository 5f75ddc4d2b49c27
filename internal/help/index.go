package help

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
)

// The weight of a term depends on where it occurs. Any number of uses in the text count less than
// maxTextWeight.
const (
	headingWeight = 2.0
	titleWeight   = 1.0 // of the page, for each of its sections
	summaryWeight = 2.0 // of the page on the front page, for its first section
	maxTextWeight = 2.2

	// A term in a code block counts as this share of one in a sentence.
	codeShare = 0.4
	// typicalWords is the length of a section beyond which a use of a term counts less.
	typicalWords = 150
)

// index is an inverted index of the manual's sections. It does not change once it is built.
type index struct {
	sections []section
	postings map[string][]posting
	terms    []string // sorted, to complete a word
}

// section is a heading with the text up to the next one.
type section struct {
	address string
	page    string
	heading heading // zero for a page's first section
	// named has the terms of the heading, or of the title for a page's first section.
	named []string
	prose string
	code  string
}

type posting struct {
	section int32
	weight  float32
}

func (m *manual) buildIndex() *index {
	summaries := map[string]string{}
	for _, p := range m.contents() {
		for _, g := range p.Groups {
			for _, e := range g.Entries {
				summaries[e.Address] = e.summary
			}
		}
	}

	x := &index{postings: map[string][]posting{}}
	for _, address := range slices.Sorted(maps.Keys(m.pages)) {
		if address == "" {
			continue // the front page would match every query, and its summaries are indexed with their pages
		}
		for _, s := range m.load(address).sections() {
			x.add(s, summaries[address])
		}
	}
	x.terms = slices.Sorted(maps.Keys(x.postings))
	return x
}

// sections splits a page at its headings, and drops those that only lead to subheadings.
func (d *document) sections() []section {
	blank := section{address: addressOf(d.file), page: d.title()}
	sections := []section{blank}
	headings := d.headings

	for node := d.root.FirstChild(); node != nil; node = node.NextSibling() {
		if h, isHeading := node.(*ast.Heading); isHeading {
			if h.Level > 1 {
				sections = append(sections, blank)
				sections[len(sections)-1].heading = headings[0]
			}
			headings = headings[1:]
			continue
		}

		s := &sections[len(sections)-1]
		s.prose = strings.TrimSpace(s.prose + " " + d.textOf(node))
		for _, block := range descendants[ast.Node](node) {
			if block.Kind() == ast.KindFencedCodeBlock || block.Kind() == ast.KindCodeBlock {
				s.code = oneLine(s.code + " " + string(block.Lines().Value(d.source)))
			}
		}
	}
	return slices.DeleteFunc(sections, func(s section) bool { return s.prose == "" && s.code == "" })
}

// add indexes a section. The weight of its text saturates as in BM25.
func (x *index) add(s section, summary string) {
	uses := map[string]float64{}
	length := 0.0
	count := func(text string, share float64) {
		for w := range wordsOf(text) {
			uses[w.term] += share
			length += share
		}
	}
	count(s.prose, 1)
	count(s.code, codeShare)

	weights := map[string]float64{}
	damping := 0.6 + 0.4*length/typicalWords
	for term, n := range uses {
		weights[term] = maxTextWeight * n / (n + damping)
	}

	emphasize := func(text string, weight float64) {
		for _, term := range termsOf(text) {
			weights[term] += weight
		}
	}
	emphasize(s.page, titleWeight)
	emphasize(s.heading.Text, headingWeight)
	if s.heading.Level == 0 {
		emphasize(s.page+" "+summary, summaryWeight)
	}

	number := int32(len(x.sections)) //nolint:gosec // the manual has about a thousand sections
	s.named = termsOf(cmp.Or(s.heading.Text, s.page))
	x.sections = append(x.sections, s)
	for term, weight := range weights {
		x.postings[term] = append(x.postings[term], posting{section: number, weight: float32(weight)})
	}
}
