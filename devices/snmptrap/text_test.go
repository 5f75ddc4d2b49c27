package snmptrap

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

func trapWith(oid, octets string) []byte {
	variables := wrap(0x30, wrapOID("1.3.6.1.2.1.1.3.0")+"\x43\x01\x05") +
		wrap(0x30, wrapOID("1.3.6.1.6.3.1.1.4.1.0")+wrapOID("1.3.6.1.6.3.1.1.5.3")) + wrap(0x30, wrapOID(oid)+wrap(4, octets))
	return []byte(wrap(0x30, "\x02\x01\x01"+wrap(4, "public")+wrap(0xa7, "\x02\x01\x01\x02\x01\x00\x02\x01\x00"+wrap(0x30, variables))))
}

func TestTexts(t *testing.T) {
	const ifDescr, ifPhysAddress, unknown = "1.3.6.1.2.1.2.2.1.2.3", "1.3.6.1.2.1.2.2.1.6.3", "1.3.6.1.4.1.99999.1"
	for _, c := range []struct{ encoding, oid, octets, want string }{ // want is empty where the octets stay bytes
		{"auto", ifDescr, "eth0\x00", "eth0"},
		{"auto", ifDescr, "e\x00\x00\x00", "e"},
		{"auto", ifDescr, "B\xfcro", "B\uFFFDro"},
		{"latin1", ifDescr, "B\xfcro", "Büro"},
		{"auto", ifDescr, "Büro\x00", "Büro"},
		{"auto", unknown, "overheat\x00", "overheat"},
		{"auto", unknown, "OK\x00", "OK"},
		{"auto", unknown, "K\xfcche:40\xb0C", "K\uFFFDche:40\uFFFDC"},
		{"latin1", unknown, "K\xfcche:40\xb0C", "Küche:40°C"},
		{"auto", unknown, "AB\x00\x00", ""},
		{"auto", unknown, "\x00\x00", ""},
		{"auto", unknown, "\xc0\xa8AB", ""},
		{"auto", unknown, "\xe4BCDEF", ""},
		{"auto", ifPhysAddress, "abcde\x00", ""},
		{"gbk", ifDescr, "\xbb\xfa\xb7\xbf\x00", "机房"},
		{"gbk", unknown, "\xbb\xfa\xb7\xbf01-a", "机房01-a"},
		{"gbk", unknown, "\xc0\xa8\xc0\xa8", ""},
	} {
		e := receiverWith(t, "testdata", "any_community", true, "encoding", c.encoding).handle(from("198.51.100.1", trapWith(c.oid, c.octets))).event
		got := e.Fields[len(e.Fields)-1].Value
		if c.want == "" && (got.Type() != model.TypeBytes || string(got.Bytes()) != c.octets) {
			t.Errorf("%q at %s became %q, expected its bytes", c.octets, c.oid, got)
		}
		if c.want != "" && (!got.Equal(model.String(c.want)) || !strings.HasSuffix(e.Message, "="+c.want)) {
			t.Errorf("%q at %s became %q in %q, expected %q", c.octets, c.oid, got, e.Message, c.want)
		}
	}
}

func TestEncodingOfEachSender(t *testing.T) {
	r := receiverWith(t, "testdata", "any_community", true, "sender_encodings", "198.51.100.1=latin1")
	for _, c := range []struct{ sender, want, reported string }{{"198.51.100.1", "=Büro", ""}, {"198.51.100.2", "=B\uFFFDro", "198.51.100.2"}} {
		e := r.handle(from(c.sender, trapWith("1.3.6.1.2.1.2.2.1.2.3", "B\xfcro"))).event
		if !strings.HasSuffix(e.Message, c.want) || r.undecodable != c.reported || !bytes.Contains(e.Raw, []byte("B\xfcro")) {
			t.Errorf("%s: %q, reported for %q", c.sender, e.Message, r.undecodable)
		}
	}
}

// FuzzText: octets become printable text or stay as they are.
func FuzzText(f *testing.F) {
	f.Add([]byte("K\xfcche\x00"), "255a", "auto")
	f.Add([]byte("\xbb\xfa\xb7\xbf"), "", "gbk")
	f.Fuzz(func(t *testing.T, octets []byte, hint, name string) {
		encoding, _ := charset.Named(name)
		before := bytes.Clone(octets)
		if got, _ := asText(octets, &object{hint: hint}, encoding); !bytes.Equal(octets, before) || !bytes.Equal(got, before) && !printable(got) {
			t.Errorf("%q became %q", before, got)
		}
	})
}

// TestUsersOfOneName: agents may share a user name and differ in their passwords, but not in their security level.
func TestUsersOfOneName(t *testing.T) {
	const right = "traps sha256 a-password aes a-secret\n"
	const others = "traps sha256 b-password aes a-secret\ntraps sha256 a-password aes b-secret\ntraps md5 a-password des a-secret\n"
	for users, want := range map[string]outcome{right + others: outcomeEvent, others + right: outcomeEvent, others: outcomeRefused} {
		r := receiverWith(t, "testdata", "users", users)
		for seconds := range uint32(2) { // the second time the keys are known
			if got := r.handle(from("198.51.100.1", securedAt(t, "traps", 7, 1000+seconds))); got.outcome != want {
				t.Errorf("%q: got %d (%s), expected %d", users, got.outcome, got.refusal, want)
			}
		}
		if got := r.handle(from("198.51.100.1", securedAt(t, "traps", 7, 1))); got.outcome != outcomeRefused {
			t.Errorf("%q: a replayed trap is not refused", users)
		}
	}
	_, err := usersOf(devices.Settings{"auth_protocol": model.String("none"), "priv_protocol": model.String("none"), "users": model.String(right + "traps")})
	if !strings.Contains(fmt.Sprint(err), "security level") {
		t.Errorf("a user without a password beside one with a password: %v", err)
	}
}
