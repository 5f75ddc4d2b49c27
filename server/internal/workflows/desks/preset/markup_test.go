package preset

import (
	"strings"
	"testing"
)

// FuzzTextStaysText checks that no text can end its block, and that none of it is lost.
func FuzzTextStaysText(f *testing.F) {
	f.Add("</PRE> ~~~~~ ```` {{{include(a)}} {NoFormat} [~admin] [code]<b>[/CODE] @[admin] ${number}")
	f.Fuzz(func(t *testing.T, text string) {
		text = "a" + strings.ReplaceAll(strings.ToValidUTF8(text, ""), "\u200b", "") + "z"
		for _, test := range []struct{ sent, forbidden string }{
			{redmineBlock("", text), "<pre </pre ~~~ ``` {{"},
			{jiraBlock(text), "{noformat [~"},
			{neutralize(serviceNowMarkup, text), "[code] [/code] @[ ${"},
		} {
			inner := Unwrap(test.sent)
			for word := range strings.FieldsSeq(test.forbidden) {
				if strings.Contains(strings.ToLower(inner), word) {
					t.Errorf("%q has %s", inner, word)
				}
			}
			if strings.ReplaceAll(inner, "\u200b", "") != text {
				t.Errorf("%q became %q", text, inner)
			}
		}
	})
}

func TestTextOfHTML(t *testing.T) {
	got := textOfHTML(`<style>p {}</style><div>a &lt; <b>b</b></div><p>c<br>d</p><script>e()</script>`)
	if got != "a < b\nc\nd" {
		t.Errorf("got %q", got)
	}
}
