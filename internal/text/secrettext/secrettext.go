// Package secrettext is the one test for what looks like a secret inside an ordinary text, such as a
// key in a URL or a password among a plugin's arguments. It finds and masks such parts. It does not
// decide who sees them, and knows nothing of the settings that are declared secret. See DESIGN.md.
package secrettext

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"banyan/model"
)

// Mask stands for a secret. It needs no escaping in a URL, in JSON or in YAML.
const Mask = "~masked~"

// Place says where a text stands, which decides how it is read. The zero value is for any text.
type Place struct {
	Kind, Setting string
	// Program is the one that gets the setting arguments. If it is empty or not known here, the usual
	// meanings of short options apply.
	Program string
}

// At returns the place of a setting of a context, whose other settings get returns.
func At(kind, setting string, get func(name string) model.Value) Place {
	p := Place{Kind: kind, Setting: setting}
	if setting == settingArguments {
		p.Program = get("program").Text()
	}
	return p
}

const settingArguments = "arguments"

// isRecord reports whether the node writes the settings of the kind itself. They hold records and the
// labels of series, which the nodes above must get unchanged.
func (p Place) isRecord() bool {
	return model.IsPart(p.Kind) || slices.Contains([]string{"open-alert", "incident", "incident-entry"}, p.Kind)
}

// hasLines reports whether a value extends to the end of its line.
func (p Place) hasLines() bool {
	return p.Setting == settingArguments || p.Setting == "environment" || p.Setting == "headers"
}

// hasParameters reports whether all names in the text are those of parameters, and none is prose.
func (p Place) hasParameters() bool {
	return p.hasLines() || p.Setting == "params" || p.Setting == "body"
}

// isHook reports whether the text is an address that anyone who knows it can post to.
func (p Place) isHook() bool {
	return p.Setting == "url" && (p.Kind == "webhook" || p.Kind == "heartbeat")
}

// span is the bytes of a text from start up to end.
type span struct{ start, end int }

// scanner collects the secrets of one text.
type scanner struct {
	Place
	text    string
	decoded bool // the text is a parameter of a URL; what is encoded twice is not searched
	found   []span
}

// add notes a secret, unless it only stands for one.
func (s *scanner) add(start, end int) {
	if start < end && !isPlaceholder(s.text[start:end]) {
		s.found = append(s.found, span{start, end})
	}
}

// scan returns the secrets in order, without overlaps. It takes time in proportion to the text.
func (s *scanner) scan() []span {
	if s.isRecord() {
		return nil
	}
	s.scanPairs()
	s.scanURLs()
	s.scanLogins()
	s.scanTokens()
	s.scanLongOptions()
	if s.Kind == "device-profile" {
		s.scanItemKeys()
	}
	if s.Setting == settingArguments {
		s.scanShortOptions()
	}

	slices.SortFunc(s.found, func(a, b span) int { return a.start - b.start })
	merged := s.found[:0]
	for _, next := range s.found {
		if last := len(merged) - 1; last >= 0 && next.start <= merged[last].end {
			merged[last].end = max(merged[last].end, next.end)
		} else {
			merged = append(merged, next)
		}
	}
	return merged
}

func (p Place) find(text string) []span { return (&scanner{Place: p, text: text}).scan() }

// Secrets returns the secrets in a text as they are written, and also decoded if that differs. A program
// or a server may repeat either.
func (p Place) Secrets(text string) (secrets []string) {
	for _, at := range p.find(text) {
		written := text[at.start:at.end]
		secrets = append(secrets, written)
		if decoded, err := url.QueryUnescape(written); err == nil && decoded != written {
			secrets = append(secrets, decoded)
		}
	}
	return secrets
}

// Replace returns a text with a replacement for each of its secrets.
func (p Place) Replace(text, replacement string) string {
	found := p.find(text)
	if len(found) == 0 {
		return text
	}

	var out strings.Builder
	done := 0
	for _, at := range found {
		out.WriteString(text[done:at.start] + replacement)
		done = at.end
	}
	return out.String() + text[done:]
}

// Masked returns any text with its secrets masked.
func Masked(text string) string { return Place{}.Replace(text, Mask) }

// Masked returns a text, or a table of texts, with its secrets masked. Other values stay as they are.
func (p Place) Masked(v model.Value) model.Value {
	switch v.Type() {
	case model.TypeString:
		if masked := p.Replace(v.Text(), Mask); masked != v.Text() {
			return model.String(masked)
		}
	case model.TypeTable:
		return p.maskedTable(v)
	}
	return v
}

func (p Place) maskedTable(v model.Value) model.Value {
	table := v.Table()
	hasSecret := func(cell model.Value) bool { return cell.Type() == model.TypeString && len(p.find(cell.Text())) > 0 }
	if !anyCell(table, hasSecret) {
		return v
	}

	masked := &model.Table{Columns: table.Columns}
	for _, row := range table.Rows {
		cells := make([]model.Value, len(row))
		for i, cell := range row {
			cells[i] = p.Masked(cell)
		}
		masked.Rows = append(masked.Rows, cells)
	}
	return model.TableValue(masked)
}

func anyCell(table *model.Table, is func(model.Value) bool) bool {
	return slices.ContainsFunc(table.Rows, func(row []model.Value) bool { return slices.ContainsFunc(row, is) })
}

// anyMask also matches Mask after a program has percent-encoded it while editing a URL.
var anyMask = regexp.MustCompile(`(?:~|%7[Ee])masked(?:~|%7[Ee])`)

// HasMask reports whether a text, or a cell of a table, contains Mask.
func HasMask(v model.Value) bool {
	if v.Type() == model.TypeTable {
		return anyCell(v.Table(), HasMask)
	}
	return v.Type() == model.TypeString && strings.Contains(v.Text(), "masked") && anyMask.MatchString(v.Text())
}

// Hides reports whether masked is what a reader gets in place of a value that has a secret.
func (p Place) Hides(masked, value model.Value) bool {
	return HasMask(masked) && p.Masked(value).Equal(masked)
}
