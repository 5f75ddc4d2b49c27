package dialect

import (
	"cmp"
	"testing"
	"unicode/utf8"
)

// escaped has messages from rsyslog, and what they become; nothing if they stay.
var escaped = map[string]string{
	"failed#012NullPointerException#012#011at Cart": "failed\nNullPointerException\n\tat Cart",
	"client#011192.0.2.7":                           "client\t192.0.2.7",
	"error: #012Traceback #012  File":               "error: \nTraceback \n  File",
	"GET#011200#01117":                              "GET\t200\t17",
	"done#015#012":                                  "done",
	"#033[31mred#033[0m":                            "red",
	"order #0123 failed#012again":                   "order #0123 failed\nagain",

	"order #0123": "", "order#0123.": "", "ticket #011 closed": "", "(#012)": "", "#0150": "", "color=#012abc": "",
	"room #012b": "", "item#033": "", "a\tb#012c": "", "#01": "", "invoice #0123-45": "",
}

func TestUnescapeRsyslog(t *testing.T) {
	for text, want := range escaped {
		if got := UnescapeRsyslog(text); got != cmp.Or(want, text) {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func FuzzUnescapeRsyslog(f *testing.F) {
	for text := range escaped {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := UnescapeRsyslog(text); len(got) > len(text) || utf8.ValidString(text) && !utf8.ValidString(got) {
			t.Errorf("%q became %q", text, got)
		}
	})
}
