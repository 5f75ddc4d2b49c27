package preset

import (
	"regexp"
	"slices"
	"strings"

	"banyan/server/internal/core/controller"

	"golang.org/x/net/html"
)

// The markup that each desk would interpret even inside a preformatted block, or in plain text.
var (
	redmineMarkup    = regexp.MustCompile("(?i)</?(pre|code|kbd|notextile|redpre)|~~|``|\\{\\{|:redsh#|x%x%")
	jiraMarkup       = regexp.MustCompile(`(?i)\{noformat|\[~`)
	serviceNowMarkup = regexp.MustCompile(`(?i)\[/?code|@\[|\$\{|javascript:`)
)

// neutralize puts a zero-width space after the first character of each match, since none of these
// markups has an escape that works inside a block.
func neutralize(markup *regexp.Regexp, text string) string {
	for markup.MatchString(text) { // matches can overlap
		text = markup.ReplaceAllStringFunc(text, func(match string) string { return match[:1] + "\u200b" + match[1:] })
	}
	return text
}

// redmineBlock preformats text. Redmine's API does not report its markup, so the default uses the
// blocks of both Textile and Markdown.
func redmineBlock(markup, text string) string {
	text = neutralize(redmineMarkup, text)
	if markup != "markdown" {
		text = "<pre>\n" + text + "\n</pre>"
	}
	if markup != "textile" {
		text = "~~~\n" + text + "\n~~~"
	}
	return text
}

func jiraBlock(text string) string {
	return "{noformat}\n" + neutralize(jiraMarkup, text) + "\n{noformat}"
}

var blockEdges = regexp.MustCompile(`\A(\s|~~~|<pre>|\{noformat\})+|(\s|~~~|</pre>|\{noformat\})+\z`)

// Unwrap removes the block that a preset has put around a comment.
func Unwrap(text string) string { return blockEdges.ReplaceAllString(text, "") }

// subject returns a ticket's title for desks that have no field for a reference. The reference is
// appended, and only the end is searched, so an incident's title cannot imitate one.
func subject(d Draft) string { return controller.Clip(d.Title, 200) + subjectEnd(d.Reference) }

func subjectEnd(reference string) string { return " [" + reference + "]" }

var lineBreaking = strings.Fields("br p div li tr td blockquote pre h1 h2 h3 h4 h5 h6")

// textOfHTML returns what a reader would see.
func textOfHTML(source string) string {
	var text strings.Builder
	hidden := false
	for tokens := html.NewTokenizer(strings.NewReader(source)); tokens.Next() != html.ErrorToken; {
		switch token := tokens.Token(); {
		case token.Type == html.TextToken:
			if !hidden {
				text.WriteString(token.Data)
			}
		case token.Data == "script" || token.Data == "style":
			hidden = token.Type == html.StartTagToken
		case slices.Contains(lineBreaking, token.Data) && !strings.HasSuffix(text.String(), "\n"):
			text.WriteByte('\n')
		}
	}
	return strings.TrimSpace(text.String())
}
