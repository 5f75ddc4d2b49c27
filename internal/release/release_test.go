package release

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"aead.dev/minisign"
)

func TestVersionsAreOrdered(t *testing.T) {
	ordered := []string{"", "0.4.0", "0.5.0~dev20260131120000.fff", "0.5.0~dev20260201120000.000", "0.5.0~rc2", "0.5.0-rc10", "0.5.0", "0.5.0+fix", "0.5.1", "0.10.0", "devel"}
	for i, a := range ordered {
		for j, b := range ordered {
			if got := Compare(a, b); got != cmp.Compare(i, j) {
				t.Errorf("%q against %q: %d", a, b, got)
			}
		}
	}
}

var sample = fmt.Sprintf(`{"product":"banyan","version":"1.1.0","later":1,"programs":{%q:{"file":"b.gz","gzip":%[2]s,"unpacked":%[2]s}}}`,
	Platform, `{"size":1,"sha256":"`+strings.Repeat("a", 64)+`"}`)

func TestOnlyWhatATrustedKeyHasSignedIsVerified(t *testing.T) {
	ours, secret, _ := minisign.GenerateKey(rand.Reader)
	theirs, _, _ := minisign.GenerateKey(rand.Reader)
	signed := func(old, other string) Signed {
		text := strings.Replace(sample, old, other, 1)
		return Signed{text, string(minisign.Sign(secret, []byte(text)))}
	}

	good, keys := signed("", ""), theirs.String()+","+ours.String()
	for _, c := range []struct {
		Signed
		keys, want string
	}{
		{good, keys, "<nil>"},
		{good, "", "not in this node's"},
		{good, theirs.String(), "not in this node's"},
		{Signed{sample + " ", good.Signature}, keys, "changed after"},
		{Signed{sample, ""}, keys, "signature cannot be read"},
		{signed("banyan", "other"), keys, "no program of Banyan"},
		{signed("1.1.0", "1/../.."), keys, "not a version"},
		{signed("b.gz", "../b.gz"), keys, "a file in the folder"},
		{signed("aaaa", "a/.a"), keys, "SHA-256"},
		{signed(Platform, "plan9/arm"), keys, "no program for the platform"},
	} {
		if _, _, err := c.Verify(c.keys); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	_, secret, _ := minisign.GenerateKey(rand.Reader)
	f.Add(sample, string(minisign.Sign(secret, []byte(sample))))
	f.Fuzz(func(t *testing.T, manifest, signature string) {
		if m, err := (Signed{manifest, signature}).Parse(); err == nil && filepath.Dir(filepath.Join("programs", m.Version)) != "programs" {
			t.Errorf("the version %q is not one folder", m.Version)
		}
	})
}
