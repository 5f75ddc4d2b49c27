package zabbix

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

const maxProblems = 8

// subject is what a problem is about.
type subject struct {
	key   key    // as the profile has it; zero for a discovery macro
	sent  string // the key with its macros replaced, or the discovery macro
	owner string // the point, column or table
	row   string
}

// notNumber is the error for a text that is not a number. It holds the full text, so that secrets can be
// removed before it is truncated.
type notNumber string

func (n notNumber) Error() string { return fmt.Sprintf("%.40q is not a number", string(n)) }

// problem notes why something has no value, and returns the quality for it.
func (r *round) problem(about subject, err error) model.Quality {
	quality := model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	if refused := (*refusal)(nil); errors.As(err, &refused) {
		quality.Reason, err = refused.reason, refused
	}
	switch cause := [2]string{cmp.Or(about.sent, about.key.text), err.Error()}; {
	case slices.Contains(r.causes, cause):
	case len(r.problems) == maxProblems:
		r.moreProblems++
	default:
		r.causes = append(r.causes, cause)
		r.problems = append(r.problems, r.describe(about, err))
	}
	return quality
}

// describe formats a problem for users who can view the device but may not be allowed to read its profile.
func (r *round) describe(about subject, err error) string {
	what := cmp.Or(about.sent, about.key.text)
	hide := r.secrets.redactor()
	if literals := about.key.literals(); !r.builtin && len(literals)+len(about.key.secrets) > 0 {
		what = about.key.name + "[...] for " + about.owner
		if about.row != "" {
			what += " of " + about.row
		}
		hide = append(append(hide, literals...), strings.TrimPrefix(about.sent, about.key.name))
	}

	reason := hide.Text(err.Error())
	if text := notNumber(""); errors.As(err, &text) {
		reason = notNumber(hide.Text(string(text))).Error()
	}
	return printable(r.secrets.redactor().Text(what)) + ": " + printable(reason)
}

// redact removes the secret macros from a text value, and the parameters from an echo of its key.
func (r *round) redact(about subject, text string) string {
	if len(about.key.parameters) > 0 {
		text = strings.ReplaceAll(text, about.sent, about.key.name+"[...]")
	}
	return r.secrets.redactor().Text(text)
}

func (r *round) problemText() string {
	text := strings.Join(r.problems, "; ")
	if r.moreProblems > 0 {
		text += fmt.Sprintf("; and %d more", r.moreProblems)
	}
	return text
}
