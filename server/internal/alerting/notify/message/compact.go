package message

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// variedFirst moves the first alert of each kind ahead of repeats within the same severity and
// section, so that twenty ports do not bury one UPS. The alerts must already be sorted by severity
// and section.
func variedFirst(alerts []*Alert) []*Alert {
	type place struct{ run, repeat int }
	places := map[*Alert]place{}
	seen := map[string]int{}
	run := 0
	for i, a := range alerts {
		if i > 0 && (a.Severity != alerts[i-1].Severity || summarySection(a) != summarySection(alerts[i-1])) {
			run++
			clear(seen)
		}
		kind := a.Definition + " " + a.Labels["check"]
		places[a] = place{run, min(seen[kind], 1)}
		seen[kind]++
	}

	slices.SortStableFunc(alerts, func(a, b *Alert) int {
		return cmp.Or(cmp.Compare(places[a].run, places[b].run), cmp.Compare(places[a].repeat, places[b].repeat))
	})
	return alerts
}

// Fit returns the text of a worded notification within a chat's limits. If the default text of several
// alerts is too long, each alert is one line, and each section says how many more it has.
func Fit(n *Notification, maxBytes, maxLines int) string {
	fits := func(text string) bool { return len(text) <= maxBytes && strings.Count(text, "\n") < maxLines }
	if fits(n.Text) || n.custom || n.More() == 0 {
		return Clip(n.Text, maxBytes)
	}

	all := compactSections(n.local())
	text := ""
	for perSection := min(len(n.Alerts), maxLines); perSection > 0; perSection-- {
		if text = compactText(n, all, perSection); fits(text) {
			break
		}
	}
	return Clip(text, maxBytes)
}

// compactSections is sections with a single line in place of each card.
func compactSections(n *Notification) []section {
	all := sections(n)
	for i := range all {
		s := &all[i]
		states := map[*Alert]string{}
		for _, c := range s.Cards {
			states[c.alert] = c.State
		}
		for _, a := range variedFirst(s.alerts()) {
			s.Lines = append(s.Lines, line{Text: states[a] + ": " + OneLine(subject(a))})
		}
		s.Cards = nil
	}
	return all
}

// compactText renders at most perSection lines of each section.
func compactText(n *Notification, all []section, perSection int) string {
	const maxLineBytes = 200

	var lines []string
	if n.Link != "" {
		lines = append(lines, "All alerts: "+n.Link)
	}
	for _, s := range all {
		if s.Heading != "" && s.Len() > 0 {
			lines = append(lines, "", fmt.Sprintf("%s (%d)", s.Heading, s.Len()))
		}
		for _, l := range s.Lines[:min(perSection, len(s.Lines))] {
			lines = append(lines, Clip(l.Text, maxLineBytes))
		}
		if len(s.Lines) > perSection {
			lines = append(lines, fmt.Sprintf("… and %d more", len(s.Lines)-perSection))
		}
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// FitWithTitle is the title and the text, for a chat that has one field of so many bytes.
func FitWithTitle(n *Notification, maxBytes int) string {
	return n.Title + "\n" + Fit(n, maxBytes-len(n.Title)-1, maxBytes)
}
