package model

import (
	"maps"
	"strconv"
	"strings"
	"testing"
)

func TestTagsAreChecked(t *testing.T) {
	for text, want := range map[string]string{
		"env=prod\nowner=Müller, A=B": "", "_x9=": "", "9x=1": "not a tag key", "a-b=1": "not a tag key", "__name__=x": "not a tag key",
		"node=x": "reserved", "env": "KEY=VALUE", "a=\t": "one line", "a=\xff": "UTF-8", "a=" + strings.Repeat("x", 256): "255 bytes",
	} {
		if _, err := ParseTags(text); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestTagsChange(t *testing.T) {
	got, err := Tags{"a": "1", "b": "2"}.With(Tags{"a": "", "c": "3", "d": ""})
	if err != nil || got.String() != "b=2, c=3" {
		t.Errorf("got %v, %v", got, err)
	}
	full := Tags{}
	for i := range MaxTags {
		full["k"+strconv.Itoa(i)] = "v"
	}
	if _, err := full.With(Tags{"one_more": "v"}); err == nil {
		t.Error("a tag beyond the limit was accepted")
	}
}

func FuzzTags(f *testing.F) {
	f.Add("env=prod\nfloor=")
	f.Fuzz(func(t *testing.T, text string) {
		tags, err := ParseTags(text)
		if err != nil {
			return
		}
		if again, err := ParseTags(tags.Encode()); err != nil || !maps.Equal(again, tags) {
			t.Errorf("%q came back as %v, %v", text, again, err)
		}
	})
}
