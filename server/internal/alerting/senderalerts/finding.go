package senderalerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/senders"
	"banyan/tree"
)

// idleAfter is how long a frequent sender may be silent before its token counts as unused.
const idleAfter = time.Hour

// finding is what is wrong with a sender.
type finding struct {
	alerts.External
	to       model.Path
	seen     time.Time // its latest evidence
	encoding string    // as in senders.Outcome
}

// find returns a sender's worst problem.
func (s *service) find(sender *tree.Context, h *senders.History) (f finding, found bool) {
	mayBeAnonymous := h.Losses.Encoding != "" && !s.isFromKnownSender(sender, "")
	worst := h.Worst(s.Now(), mayBeAnonymous || s.hasOtherAlert(&h.Losses.Outcome))
	f, found = s.expiry(sender, h)
	if worst != nil && (!found || worst.Total()) {
		f, found = s.losses(sender, worst, h.To), true
	}
	if found && sender.Schema.Kind == controller.KindToken {
		f.Description += " The token's ID is " + sender.Path.Base() + ". Removing the token ends this alert."
	}
	return f, found
}

// hasOtherAlert reports whether history-left-out or broker-blocked reports the same loss.
func (s *service) hasOtherAlert(o *senders.Outcome) bool {
	blocked := s.value(o.To, "blocked_client").Text()
	switch {
	case strings.Contains(o.Cause, "max_series"):
		return s.value(o.To, "left_out").Int64() > 0
	case strings.Contains(o.Cause, "max_devices"):
		return strings.Contains(blocked, "max_devices")
	default:
		return o.Client != "" && strings.Contains(blocked, fmt.Sprintf("%.64q", o.Client))
	}
}

// losses builds the finding for a sender whose data is not accepted.
func (s *service) losses(sender *tree.Context, l *senders.Losses, lastTo model.Path) finding {
	f := finding{to: cmp.Or(l.To, lastTo), seen: l.Last, encoding: l.Encoding}
	f.Description = l.Hint
	f.Named = slices.Clone(l.Named)
	if to := s.subjectFor(f.to); to.Path == f.to && s.Kinds.Declared(to.Schema.Kind).HasSummaries(to.Schema) { // the cause can name any part
		f.Named = append(f.Named, access.NameAllBelow(to.Path))
	}

	f.Severity, f.Message = model.SeverityWarning, "some data "
	if l.Total() {
		f.Severity, f.Message = model.SeverityError, "the data "
	}
	if l.Command {
		f.Message = "a command "
	}
	f.Message += origin(sender) + " is not accepted: " + l.Cause
	if l.Encoding != "" {
		f.Message = nameOf(sender) + ": " + l.Cause
	}
	return f
}

func nameOf(sender *tree.Context) string { return cmp.Or(sender.Label, sender.Path.Base()) }

func origin(sender *tree.Context) string {
	name := nameOf(sender)
	if kind := sender.Schema.Kind; kind == controller.KindToken || kind == controller.KindUser {
		return fmt.Sprintf("from the sender %q", name)
	}
	return "sent to " + name
}

// expiry returns a finding for a token that is in use and about to expire, or still used after it
// has expired.
func (s *service) expiry(token *tree.Context, h *senders.History) (f finding, found bool) {
	if token.Schema.Kind != controller.KindToken {
		return f, false
	}
	end, notice := auth.Expiry(token)
	inUse := h.First.Before(end) && h.InUse(s.Now(), min(notice, idleAfter))
	if !inUse || end.Sub(s.Reached()) > notice {
		return f, false
	}

	f = finding{to: h.To, seen: h.Last}
	f.Description = auth.HintRenew
	f.Severity = model.SeverityWarning
	f.Message = fmt.Sprintf("the token of the sender %q expires on %s", token.Label, end.UTC().Format("2006-01-02 at 15:04 UTC"))
	if h.Last.After(end) {
		f.Severity = model.SeverityError
		f.Message = "the data " + origin(token) + " is not accepted: " + auth.CauseExpired
	}
	return f, true
}
