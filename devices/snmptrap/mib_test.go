package snmptrap

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()
	file := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (l *library) at(oid ...uint32) string {
	o := l.objects[string(encodeOID(oid))]
	if o == nil {
		return ""
	}
	return o.name
}

// TestBrokenModules checks that an unreadable MIB module affects no other, and is reported with its
// error.
func TestBrokenModules(t *testing.T) {
	const good = "GOOD DEFINITIONS ::= BEGIN good OBJECT IDENTIFIER ::= { enterprises 1 } END"
	for _, c := range []struct{ name, text, says string }{
		{"text", "this is none", "mibs/text: it holds no MIB module"},
		{"end", "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { enterprises 2 }", "module X has no END"},
		{"quote", "X DEFINITIONS ::= BEGIN\n x OBJECT-TYPE DESCRIPTION \"for ever ::= { enterprises 2 } END", "the string that begins in line 2 has no end"},
		{"imports", "X DEFINITIONS ::= BEGIN IMPORTS a FROM B x OBJECT IDENTIFIER ::= { enterprises 2 } END", "the imports of module X do not end with a semicolon"},
		{"value", "X DEFINITIONS ::= BEGIN x OBJECT-TYPE SYNTAX INTEGER\n y OBJECT-TYPE ::= { enterprises 2 } END", "line 2: x has no value"},
		{"number", "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { enterprises two } END", `"two" has no number`},
		{"big", "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { enterprises 4294967296 } END", "expected a number"},
		{"parent", "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { nowhere 2 } END", "X: nowhere is not defined"},
		{"circle", "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { y 2 } y OBJECT IDENTIFIER ::= { x 2 } END", "is not defined"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFile(t, dir, "mibs/"+c.name, c.text)
			writeFile(t, dir, "mibs/vendor/good.mib", good)
			f := folder{dir: dir, name: "mibs"}
			l := f.reload(t.Context())
			if len(l.problems) != 1 || !strings.Contains(l.problems[0], c.says) {
				t.Errorf("problems: %q, expected %q", l.problems, c.says)
			}
			if l.at(1, 3, 6, 1, 4, 1, 1) != "good" || l.at(1, 3, 6, 1, 4, 1, 2) != "" {
				t.Error("the good module is not there, or the broken one is")
			}
		})
	}
}

// TestFolderChanges checks that files are reloaded exactly when one is added, removed or changed, and
// that nothing outside the node's directory is read.
func TestFolderChanges(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	f := folder{dir: dir, name: "mibs"}
	if l := f.reload(t.Context()); l == nil || l.at(1, 3, 6, 1, 6, 3, 1, 1, 5, 3) != "linkDown" || len(l.problems) > 0 {
		t.Fatalf("without a folder: %+v", l)
	}
	const text = "X DEFINITIONS ::= BEGIN x OBJECT IDENTIFIER ::= { enterprises 2 } END"
	writeFile(t, dir, "mibs/x", text)
	if l := f.reload(t.Context()); l == nil || l.at(1, 3, 6, 1, 4, 1, 2) != "x" || l.modules != 1 {
		t.Fatalf("with a file: %+v", l)
	}
	if l := f.reload(t.Context()); l != nil {
		t.Error("the folder was read again although nothing was changed")
	}
	writeFile(t, dir, "mibs/x", strings.Replace(text, "x OBJECT", "other OBJECT", 1))
	if l := f.reload(t.Context()); l == nil || l.at(1, 3, 6, 1, 4, 1, 2) != "other" {
		t.Fatalf("with a changed file: %+v", l)
	}
	if err := os.Remove(filepath.Join(dir, "mibs/x")); err != nil {
		t.Fatal(err)
	}
	writeFile(t, outside, "x", text)
	if err := os.Symlink(filepath.Join(outside, "x"), filepath.Join(dir, "mibs/link")); err != nil {
		t.Fatal(err)
	}
	if l := f.reload(t.Context()); l == nil || l.modules != 0 {
		t.Fatalf("without the file: %+v", l)
	}
}

// TestHints: octets as RFC 2579 has them shown.
func TestHints(t *testing.T) {
	for _, c := range []struct{ hint, octets, want string }{
		{"1x:", "\x00\x1b\x2f\x00\x00\x01", "00:1b:2f:00:00:01"},
		{"2d-1d-1d,1d:1d:1d.1d,1a1d:1d", "\x07\xea\x01\x02\x03\x04\x05\x00+\x02\x00", "2026-1-2,3:4:5.0,+2:0"},
		{"1d.1d.1d.1d/2d", "\xc0\x00\x02\x01\x00\xa2", "192.0.2.1/162"},
		{"*1x:/1d-", "\x02\x0a\x0b\x07\x01\x0c", "0a:0b/7-1-12"},
		{"255a", "text", "text"},
		{"0a", "text", ""},
		{"1q", "text", ""},
		{"", "text", ""},
	} {
		got, ok := appendHinted(nil, c.hint, []byte(c.octets))
		if string(got) != c.want || ok != (c.want != "") {
			t.Errorf("%q of %q: got %q, expected %q", c.hint, c.octets, got, c.want)
		}
	}
}

// TestNames: an address is one although its octets are letters, and a name needs a whole identifier.
func TestNames(t *testing.T) {
	n := newNames(receiverWith(t, "testdata", "any_community", true).names.objects)
	mac := varbind{oid: encodeOID([]uint32{1, 3, 6, 1, 2, 1, 2, 2, 1, 6, 300}), tag: tagOctets, octets: []byte("abcdef")}
	l, ok := n.label(mac.oid)
	if !ok || l.field != "ifPhysAddress.300" || l.name != "ifPhysAddress" {
		t.Errorf("got %+v", l)
	}
	if got := string(n.appendFormatted(nil, &mac, l.object)); got != "61:62:63:64:65:66" || string(mac.value(l.object).JSON()) != `"YWJjZGVm"` {
		t.Errorf("got %s, %s", got, mac.value(l.object).JSON())
	}
	if l, ok := n.label(encodeOID([]uint32{1, 3, 6, 1, 2, 1, 2, 2, 1, 60})); !ok || l.field != "1.3.6.1.2.1.2.2.1.60" {
		t.Errorf("got %+v", l)
	}
	if _, ok := n.label([]byte{0x2b, 0x86}); ok {
		t.Error("half a number is an identifier")
	}
}
