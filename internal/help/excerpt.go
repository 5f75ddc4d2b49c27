package help

import (
	"html"
	"html/template"
	"strings"
)

const (
	excerptWords = 30
	// maxScannedWords is how far into a section an excerpt is looked for.
	maxScannedWords = 400
)

// excerptOf returns the beginning of the first sentence with a marked term, or else of the text.
func excerptOf(text string, marked map[string]bool) template.HTML {
	var words []word
	hit := -1
	for w := range wordsOf(text) {
		if hit < 0 && marked[w.term] {
			hit = len(words)
		}
		words = append(words, w)

		enough := hit >= 0 && len(words) > hit+excerptWords
		if enough || len(words) == maxScannedWords {
			break
		}
	}
	hit = max(hit, 0)

	first := hit
	for first > 0 && hit-first < excerptWords/2 {
		if gap := text[words[first-1].end:words[first].start]; strings.Contains(gap, ". ") {
			break
		}
		first--
	}

	return markUp(text, words[first:min(first+excerptWords, len(words))], marked)
}

// markUp returns the part of a text that has the given words, as HTML.
func markUp(text string, words []word, marked map[string]bool) template.HTML {
	if len(words) == 0 {
		return ""
	}

	var out strings.Builder
	end := words[0].start
	for _, w := range words {
		out.WriteString(html.EscapeString(text[end:w.start]))
		if letters := text[w.start:w.end]; marked[w.term] {
			out.WriteString("<mark>" + letters + "</mark>")
		} else {
			out.WriteString(letters)
		}
		end = w.end
	}

	if text[end:] == "." {
		out.WriteString(".")
	} else {
		out.WriteString(" …")
	}
	return template.HTML(out.String()) //nolint:gosec // words have only letters and digits, and the rest is escaped
}
