package charset

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestMarkDecidesThenTheNameThenUTF8(t *testing.T) {
	for _, c := range []struct {
		name, raw, want string
		ok              bool
	}{
		{"", "Zähler", "Zähler", true},
		{"auto", "\uFEFFZähler", "Zähler", true},
		{"", "Z\xe4hler", "Z\uFFFDhler", false},
		{"AUTO", "Z\xe4hler", "Z\uFFFDhler", false},
		{"", "a lost \uFFFD", "a lost \uFFFD", true},
		{"Latin-1", "Z\xe4hler \x80", "Zähler €", true},
		{"cp850", "Z\x84hler", "Zähler", true},
		{"windows-1251", "\xd1\xe5\xf2\xfc", "Сеть", true},
		{"windows-1251", "\uFEFFСеть", "Сеть", true},
		{"windows-1251", "\uFEFF\xd1", "\uFFFD", false},
		{"windows-1251", "\xff\xfeZ\x00\xe4\x00", "Zä", true},
		{"", "\xfe\xff\x00Z\x00\xe4", "Zä", true},
		{"utf-16le", "Z\x00\xe4\x00", "Zä", true},
		{"", "\xff\xfeZ\x00\xe4", "Z\uFFFD", false},
		{"shift_jis", "\x93\xfa\x93", "日\uFFFD", false},
	} {
		e, err := Named(c.name)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := Decode(c.raw, e); got != c.want || ok != c.ok {
			t.Errorf("%q in %q is %q, %t; want %q, %t", c.raw, c.name, got, ok, c.want, c.ok)
		}
	}
}

func TestNames(t *testing.T) {
	for name, want := range map[string]string{"": "utf-8", "UTF8": "utf-8", "latin1": "windows-1252", "SJIS": "shift_jis", "utf-16": "utf-16le", "CP437": "cp437"} {
		if e, err := Named(name); err != nil || e.Name() != want {
			t.Errorf("%q is %q, %v; want %q", name, e.Name(), err, want)
		}
	}
	for _, name := range []string{"klingon", "iso-2022-kr", "ibm037", "utf-32"} {
		if _, err := Named(name); err == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestUTF8IsNotCopied(t *testing.T) {
	text := strings.Repeat("Zähler ", 100)
	raw := []byte(text)
	if n := testing.AllocsPerRun(10, func() { Decode(text, UTF8); Decode(raw, UTF8) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add("Z\xe4hler", "gbk")
	f.Add("\uFEFF\uFEFF\xff", "")
	f.Fuzz(func(t *testing.T, raw, name string) {
		e, _ := Named(name)
		if text, ok := Decode(raw, e); !utf8.ValidString(text) {
			t.Errorf("%q became %q, %t", raw, text, ok)
		}
	})
}
