package server

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"
	"banyan/store"
)

// Outcomes of audited requests, as the rows have them. A failure has its kind and detail behind the word.
const (
	outcomeDone      = "done"
	outcomeBegun     = "begun"
	outcomeForwarded = "forwarded"
	outcomeRefused   = "refused"
	outcomeFailed    = "failed"
	outcomeUnknown   = "unknown"
	outcomeQueued    = "queued"
)

// mostShown bounds one value in a row, bytes.
const mostShown = 200

// auditText is one line of a row: what cannot be shown as text is replaced, what is too long is cut.
func auditText(text string) string {
	text = strings.Map(func(c rune) rune {
		if c == utf8.RuneError || unicode.IsControl(c) {
			return '?'
		}
		return c
	}, text)
	return clip(text, store.MaxAuditText)
}

// failedText is the outcome of what did not work.
func failedText(err error) string {
	word := outcomeFailed
	switch {
	case unknown(err):
		word = outcomeUnknown
	case model.KindOf(err) == model.KindDenied || model.KindOf(err) == model.KindNotFound:
		word = outcomeRefused
	}
	text := word + ": " + model.KindOf(err).String()
	if model.KindOf(err) != model.KindInternal {
		text += ": " + err.Error()
	}
	return text
}
