package changes

import (
	"testing"

	"banyan/model"
)

// FuzzStored reads what may be damaged on disk.
func FuzzStored(f *testing.F) {
	value := itemOf(field{Name: "url"}, model.String("a"), model.Ref(model.Address{Path: model.MustPath("/b")}))
	f.Add(slot{7, 9}.key(1), encode(record{Batch: "0123456789ab", Entries: []entry{{Op: opSet, Path: model.MustPath("/a"), Items: []item{value}}}}))
	f.Fuzz(func(t *testing.T, key string, document []byte) {
		if at, part, err := parseKey(key); err == nil {
			if again, _, _ := parseKey(at.key(int(part))); again != at {
				t.Errorf("%q is %v, and then %v", key, at, again)
			}
		}
		var r record
		if decode(document, &r) == nil && decode(encode(r), new(record)) != nil {
			t.Errorf("%q cannot be stored again", document)
		}
	})
}

// FuzzAnswer handles what a provider sends.
func FuzzAnswer(f *testing.F) {
	value := itemOf(field{Name: "parent"}, model.Ref(model.Address{Path: model.MustPath("/b")}), model.Value{})
	f.Add(encode(answer{Rows: []row{{Op: opSet, Path: model.MustPath("/a"), Items: []item{value}}, {Time: 5}}, Gaps: []gap{{Cause: causeTooOld}}}))
	f.Fuzz(func(t *testing.T, text []byte) {
		var a answer
		if decode(text, &a) != nil {
			return
		}
		point := model.MustPath("/sites/a")
		a.relocate(joinedTo(point), point)
		a.truncate(1)
		for _, r := range a.Rows {
			if !point.Contains(r.Path) || !point.Contains(r.Then) || !point.Contains(r.Root) {
				t.Errorf("%+v is outside its mount", r)
			}
			changeOf(&r)
			editOf(&r, func(it *item) model.Value { return it.New.Value })
		}
		gapsOf(a.Gaps)
	})
}
