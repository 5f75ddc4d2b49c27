package router

import (
	"bytes"
	"strings"
	"testing"

	"banyan/store"
)

func FuzzProgress(f *testing.F) {
	f.Add(IDText(store.RequestID{1}), []byte("12345678result"))
	f.Add("01", []byte{})
	f.Fuzz(func(t *testing.T, key string, value []byte) {
		p, err := parseProgress(key, value)
		if err != nil {
			return
		}
		if again := p.put().(store.PutRecord); !strings.EqualFold(again.Key, key) || !bytes.Equal(again.Value, value) {
			t.Errorf("%q = %x is written back as %+v", key, value, again)
		}
	})
}
