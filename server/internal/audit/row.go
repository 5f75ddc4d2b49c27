package audit

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/store"
)

// Outcomes of audited requests, as the rows have them. A failure has its kind and detail behind the word.
const (
	OutcomeDone      = "done"
	OutcomeBegun     = "begun"
	OutcomeForwarded = "forwarded"
	OutcomeRefused   = "refused"
	OutcomeFailed    = "failed"
	outcomeUnknown   = "unknown"
	OutcomeQueued    = "queued"
)

// MostShown bounds one value in a row, bytes.
const MostShown = 200

// Text is one line of a row: what cannot be shown as text is replaced, what is too long is cut.
func Text(text string) string {
	text = strings.Map(func(c rune) rune {
		if c == utf8.RuneError || unicode.IsControl(c) {
			return '?'
		}
		return c
	}, text)
	return controller.Clip(text, store.MaxAuditText)
}

// FailedText is the outcome of what did not work.
func FailedText(err error) string {
	word := OutcomeFailed
	switch {
	case controller.Unknown(err):
		word = outcomeUnknown
	case model.KindOf(err) == model.KindDenied || model.KindOf(err) == model.KindNotFound:
		word = OutcomeRefused
	}
	text := word + ": " + model.KindOf(err).String()
	if model.KindOf(err) != model.KindInternal {
		text += ": " + err.Error()
	}
	return text
}
