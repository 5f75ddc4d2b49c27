package ticketsync

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/desks/preset"
)

const (
	maxName = 200
	maxLine = 1000
	// maxCommentBytes leaves room for escaping within Jira's 32,767 characters. The rest goes into the
	// next comment.
	maxCommentBytes = 12000
	maxAlertLines   = 20

	kindAlert = "alert"
)

// framed adds the header and the footer of everything that Banyan writes. The footer has marks:
// hashes that identify the last entry that was sent of each incident.
func framed(text string, marks []string) string {
	return "From Banyan\n\n" + text + "\n[" + strings.Join(append([]string{"banyan"}, marks...), " ") + "]"
}

// frame matches a whole framed text. It needs both ends, so that a reply that quotes one does not
// match.
var frame = regexp.MustCompile(`(?s)\AFrom Banyan\s.*\[banyan([ 0-9a-f]*)\]\z`)

// marksIn returns the marks of a comment, and whether Banyan wrote it.
func marksIn(comment string) (marks []string, own bool) {
	found := frame.FindStringSubmatch(preset.Unwrap(comment))
	if found == nil {
		return nil, false
	}
	return strings.Fields(found[1]), true
}

// withoutQuotes shortens the lines of a reply that quote an entry which Banyan has sent. The timeline
// already has those entries, and shows each only to those who may see it.
func withoutQuotes(reply string, comments []preset.Comment) string {
	lines := strings.Split(reply, "\n")
	for i, text := range lines {
		stamp := entryStamp.FindStringIndex(text)
		if stamp == nil {
			continue
		}

		sent := slices.ContainsFunc(comments, func(c preset.Comment) bool {
			_, own := marksIn(c.Text)
			return own && strings.Contains(c.Text, text[stamp[0]:stamp[1]])
		})
		if sent {
			lines[i] = text[:stamp[1]] + " [entry of the timeline]"
		}
	}
	return strings.Join(lines, "\n")
}

// entryStamp matches what clock returns.
var entryStamp = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC`)

// isOfAlert reports whether an entry says that an alert has come, got worse or ended.
func isOfAlert(e *apiv1.IncidentEntry) bool {
	return e.GetKind() == kindAlert || e.GetKind() == "alert-change" && slices.Contains([]string{"cleared", "withdrawn", "worsened"}, e.GetValue())
}

func markOf(e *apiv1.IncidentEntry) string { return digest(6, e.GetIncident(), e.GetId()) }

func description(in *apiv1.Incident, link string) string {
	text := fmt.Sprintf("%s\n\nIncident: %s\nNode:     %s\nSeverity: %s\nOpened:   %s\n",
		oneLine(in.GetTitle(), maxLine), oneLine(in.GetId(), maxName), oneLine(in.GetNode(), maxName), oneLine(in.GetSeverity(), maxName), formatTime(in.GetOpenedAt()))
	if earlier := in.GetTicket().GetNumber(); earlier != "" {
		text += "Follows:  " + oneLine(earlier, maxName) + "\n"
	}
	if link != "" {
		text += "Link:     " + link + "\n"
	}
	return framed(text, nil)
}

// comment formats as many of the first entries as fit, and at least one.
func comment(entries []*apiv1.IncidentEntry, d *apiv1.GetIncidentResponse) string {
	var text strings.Builder
	marks := map[string]string{}
	alerts := 0
	for _, e := range entries {
		isAlert := isOfAlert(e)
		if !isAlert || alerts < maxAlertLines {
			words := formatEntry(e, d)
			if text.Len() > 0 && text.Len()+len(words) > maxCommentBytes {
				break
			}
			text.WriteString(words)
		}

		if isAlert {
			alerts++
		}
		marks[e.GetIncident()] = markOf(e)
	}

	if alerts > maxAlertLines {
		fmt.Fprintf(&text, "Further alerts, which the incident lists: %d\n", alerts-maxAlertLines)
	}
	return framed(text.String(), slices.Sorted(maps.Values(marks)))
}

// formatEntry formats one entry. It indents a user's text, so that it cannot pass for another entry.
func formatEntry(e *apiv1.IncidentEntry, d *apiv1.GetIncidentResponse) string {
	heading := formatTime(e.GetWritten()) + " " + e.GetBy() + " " + cmp.Or(e.GetSummary(), "wrote")
	for _, a := range d.GetAlerts() {
		if isOfAlert(e) && a.GetId() == e.GetAlert() {
			heading += " (" + a.GetPath() + ")"
			break
		}
	}
	if e.GetIncident() != d.GetIncident().GetId() {
		heading += " (in incident " + e.GetIncident() + ")"
	}
	if e.GetOverruled() != "" {
		heading += " (no effect: " + e.GetOverruled() + ")"
	}

	heading = oneLine(heading, maxLine)
	if body := printable(e.GetText()); body != "" {
		return heading + ":\n  " + strings.ReplaceAll(body, "\n", "\n  ") + "\n"
	}
	return heading + "\n"
}

func formatTime(text string) string {
	return timeOf(text).Std().UTC().Format("2006-01-02 15:04:05 UTC")
}

// printable turns control characters, other than line breaks and tabs, into spaces.
func printable(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return ' '
		}
		return r
	}, strings.ReplaceAll(text, "\r\n", "\n")))
}

// oneLine collapses text into one line, and shortens it to limit with a visible mark.
func oneLine(text string, limit int) string {
	return controller.Clip(strings.Join(strings.Fields(printable(text)), " "), limit)
}

// split cuts valid UTF-8 into parts that are not blank.
func split(text string, limit int) (parts []string) {
	for text != "" {
		end := min(limit, len(text))
		for end < len(text) && !utf8.RuneStart(text[end]) {
			end--
		}
		if strings.TrimSpace(text[:end]) != "" {
			parts = append(parts, text[:end])
		}
		text = text[end:]
	}
	return parts
}
