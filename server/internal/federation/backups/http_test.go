package backups

import (
	"net/url"
	"testing"
)

func TestDownloadHasEverythingUnlessAskedOtherwise(t *testing.T) {
	for text, want := range map[string]Contents{
		"":                      {Events: true, History: true},
		"events":                {Events: true, History: true},
		"history=false":         {Events: true},
		"settings_only":         {},
		"settings_only=false":   {Events: true, History: true},
		"settings_only&history": {History: true},
	} {
		query, _ := url.ParseQuery(text)
		if got := contentsAskedFor(query); got != want {
			t.Errorf("?%s gives %+v, want %+v", text, got, want)
		}
	}
}
