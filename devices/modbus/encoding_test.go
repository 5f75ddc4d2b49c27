package modbus

import (
	"testing"

	"banyan/internal/text/charset"
)

func TestEncoding(t *testing.T) {
	for _, c := range [][3]string{
		{"", "B\xfcro \x00\xff", "B\uFFFDro uncertain"}, {"latin1", "B\xfcro\x1b ", "Büro? good"}, {"", "Büro\x00", "Büro good"}, {"utf-16be", "\x00B\x00\xfc\x00\x00", "Bü good"},
	} {
		encoding, _ := charset.Named(c[0])
		if v, quality := text([]byte(c[1]), encoding); v.Text()+" "+quality.Level.String() != c[2] {
			t.Errorf("%q: %q, %v", c, v.Text(), quality)
		}
	}
}
