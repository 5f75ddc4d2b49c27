package store

import (
	"bytes"
	"strings"
	"testing"

	"banyan/model"
)

// FuzzIDs checks that IDs read from files round-trip.
func FuzzIDs(f *testing.F) {
	f.Add(make([]byte, 56))
	f.Add([]byte(strings.Repeat("0f", 16)))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if id, err := decodeID(raw); err == nil && !bytes.Equal(encodeID(id), raw) {
			t.Errorf("%x came back as %x", raw, encodeID(id))
		}
		var id RestoreID
		if id.UnmarshalText(raw) == nil && !strings.EqualFold(id.String(), string(raw)) {
			t.Errorf("%q was read as %s", raw, id)
		}
	})
}

// FuzzParseWords checks that any text matches all the words that are parsed from it.
func FuzzParseWords(f *testing.F) {
	for _, seed := range []string{"link down", "GigabitEthernet0/1 *", "Stra*", `"link  down"* 10.0.0.1 "a`, "ÜBERLAUF\u0301 圧力*", "\xff\xfe", "* -- *", "İ ẞ ﬁ", strings.Repeat("a ", 40)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		words, err := ParseWords(text)
		if err != nil {
			if model.KindOf(err) != model.KindInvalid {
				t.Fatal(err)
			}
			return
		}
		if has, _ := words.in("before "+text+" behind", nil); !has || !words.Anywhere().In(text) {
			t.Errorf("%q is said not to have %q", text, words)
		}
		var filter wordFilter
		filter.add(1, appendWords(nil, []byte(text)))
		q := EventQuery{Words: words, Before: 2}
		(&textIndex{filters: []*wordFilter{&filter}}).narrow(&q)
		if q.After != 0 {
			t.Errorf("the index skips %q", text)
		}
	})
}
