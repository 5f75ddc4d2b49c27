package store

import (
	"slices"
	"testing"

	"banyan/model"
)

func TestRecords(t *testing.T) {
	n := openNode(t, Config{Dir: t.TempDir()})
	n.do(PutRecord{"one", "q/2", []byte("old")}, PutRecord{"one", "q/ä", nil}, PutRecord{"one", "q/1", []byte("a")},
		PutRecord{"one", "q/3", []byte("gone")}, PutRecord{"one", "r/1", []byte("other prefix")}, PutRecord{"two", "q/1", []byte("other space")})
	n.do(PutRecord{"one", "q/2", []byte("b")}, DeleteRecord{"one", "q/3"}, DeleteRecord{"one", "never there"})
	_, errs := n.submit(Commit{Changes: []Change{PutRecord{"one", "q/4", nil}, Remove{Target: At(model.MustPath("/missing"))}}})
	if errs[0] == nil {
		t.Fatal("a commit that removes a missing context succeeded")
	}
	n = n.reopen()

	var got []string
	err := n.Records(t.Context(), "one", "q/", func(key string, value []byte) error {
		got = append(got, key+"="+string(value))
		return nil
	})
	if want := []string{"q/1=a", "q/2=b", "q/ä="}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	if value, found, err := n.Record(t.Context(), "two", "q/1"); string(value) != "other space" || !found || err != nil {
		t.Errorf("got %q, %v, %v", value, found, err)
	}
	if _, found, err := n.Record(t.Context(), "one", "q/3"); found || err != nil {
		t.Errorf("a deleted record: %v, %v", found, err)
	}
	large := Commit{Class: ClassPeople, Changes: []Change{PutRecord{"one", "k", make([]byte, MaxRecordBytes+1)}}}
	if _, err := large.Validate(); model.KindOf(err) != model.KindExhausted {
		t.Errorf("a record over the limit: %v", err)
	}
}
