package tcp

import (
	"strings"
	"testing"
)

func FuzzReadElement(f *testing.F) {
	for _, seed := range []string{"0\x01a", "0\x84\x00\x00\x00\x01ab", "0\x84\xff\xff\xff\xff", "0\x80", "0\x85"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, sent string) {
		content, err := readElement(strings.NewReader(sent), '0')
		if err == nil && (sent[0] != '0' || content.Len() > len(sent)-2) {
			t.Errorf("%q gives %d bytes", sent, content.Len())
		}
	})
}
