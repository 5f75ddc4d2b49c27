package help

import (
	"cmp"
	"html/template"
	"math"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
)

const (
	// The weight of a synonym or a completion, relative to the term that was typed.
	synonymShare    = 0.8
	completionShare = 0.7

	// A word of at least minCompleted letters stands for up to maxCompletions longer ones.
	minCompleted   = 3
	maxCompletions = 16
	// An unknown word of at least minCorrected letters may be a typo.
	minCorrected = 6

	// namedBoost raises the score of a section if its heading has several words and the query has all.
	namedBoost = 1.6

	resultsPerPage = 2
)

// result is a section that a search has found.
type result struct {
	// URL is relative to /help/.
	URL     string        `json:"url"`
	Page    string        `json:"page"`
	Section string        `json:"section,omitempty"`
	Part    string        `json:"part"`
	Excerpt template.HTML `json:"-"`
}

// match is how well a section answers a query.
type match struct {
	section int
	score   float64
	// covered is the sum of the rarities of the query's words that the section has.
	covered float64
}

// search returns the best sections for a query. A section need not have every word, because
// questions have words that their answers lack.
func (x *index) search(query string, limit int) []result {
	terms := termsOf(query)
	terms = terms[:min(len(terms), maxQueryWords)]

	matches := make([]match, len(x.sections))
	marked := map[string]bool{}
	for _, term := range terms {
		variants := x.variantsOf(term)
		x.score(matches, variants)
		for variant := range variants {
			marked[variant] = true
		}
	}

	for i, s := range x.sections {
		_, boost := s.part()
		if s.isNamedBy(marked) {
			boost *= namedBoost
		}
		matches[i].section = i
		matches[i].score *= matches[i].covered * boost
	}
	matches = slices.DeleteFunc(matches, func(m match) bool { return m.score == 0 })
	slices.SortStableFunc(matches, func(a, b match) int { return cmp.Compare(b.score, a.score) })

	results := []result{}
	perPage := map[string]int{}
	for _, m := range matches {
		s := x.sections[m.section]
		perPage[s.address]++
		if len(results) < limit && perPage[s.address] <= resultsPerPage {
			results = append(results, s.result(marked))
		}
	}
	return results
}

// variantsOf returns the index terms that match a query term, each with its weight. A word that is
// not in the manual is treated as a prefix, since the console searches on each keystroke.
func (x *index) variantsOf(term string) map[string]float64 {
	variants := map[string]float64{term: 1}
	for _, synonym := range synonyms()[term] {
		variants[synonym] = synonymShare
	}

	first, known := slices.BinarySearch(x.terms, term)
	if known || len(term) < minCompleted {
		return variants
	}
	for _, longer := range x.terms[first:min(first+maxCompletions, len(x.terms))] {
		if strings.HasPrefix(longer, term) {
			variants[longer] = completionShare
		}
	}
	if len(variants) == 1 && len(term) >= minCorrected {
		if meant, found := yamlfile.Nearest(term, x.termsWithSameInitial(term), 1); found {
			variants[meant] = completionShare
		}
	}
	return variants
}

// termsWithSameInitial returns the terms that have the same first byte as a term.
func (x *index) termsWithSameInitial(term string) []string {
	first, _ := slices.BinarySearch(x.terms, term[:1])
	end, _ := slices.BinarySearch(x.terms, term[:1]+"\xff")
	return x.terms[first:end]
}

// score adds one word of a query to the matches. Only its best variant counts in a section, and the
// word counts more the fewer sections have it.
func (x *index) score(matches []match, variants map[string]float64) {
	best := map[int32]float64{}
	for term, share := range variants {
		for _, p := range x.postings[term] {
			best[p.section] = max(best[p.section], share*float64(p.weight))
		}
	}

	rarity := math.Log(1 + float64(len(x.sections))/float64(1+len(best)))
	for section, weight := range best {
		matches[section].score += rarity * weight
		matches[section].covered += rarity
	}
}

func (s section) isNamedBy(marked map[string]bool) bool {
	return len(s.named) > 1 && !slices.ContainsFunc(s.named, func(term string) bool { return !marked[term] })
}

// part says which part of the manual a section is in, and by what factor that raises its score.
func (s section) part() (name string, boost float64) {
	isGuide := strings.HasPrefix(s.address, "guides/")
	switch {
	case isGuide && s.heading.Anchor == "next-steps":
		return "Guide", 0.7 // it only names the subjects of other pages
	case strings.HasPrefix(s.address, "guides/from-"):
		return "Guide", 1 // it is for those who search for the other product's name
	case isGuide:
		return "Guide", 1.5
	case strings.HasPrefix(s.address, "devices/"):
		return "Driver", 1
	case s.address == "reference/cli":
		return "Command", 0.8
	case slices.Contains([]string{"upgrading", "reference/kinds"}, s.address) && s.heading.Level > 0:
		return "Reference", 0.6 // these mention every subject, and explain none
	default:
		return "Reference", 1
	}
}

func (s section) result(marked map[string]bool) result {
	r := result{URL: s.address, Page: s.page, Section: s.heading.Text}
	r.Part, _ = s.part()
	r.Excerpt = excerptOf(cmp.Or(s.prose, s.code), marked)
	if s.heading.Anchor != "" {
		r.URL += "#" + s.heading.Anchor
	}
	return r
}
