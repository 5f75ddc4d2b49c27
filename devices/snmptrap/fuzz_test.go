package snmptrap

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/model"
)

// FuzzDatagram: whatever comes, it becomes an event that can be kept or is refused, no community gets into it, and where gosnmp reads a trap there
// is one.
func FuzzDatagram(f *testing.F) {
	for _, s := range samples(f) {
		f.Add(s.datagram)
	}
	f.Add([]byte("\x30\x80\x02\x01\x01\x04\x06public"))
	for _, text := range []string{
		// a discovery, and a trap of version 3 without security
		"303a020103300f02024a69020300ffe30401040201030410300e0400020100020100040004000400301204000400a00c020237f00201000201003000",
		"304b020103300f02020102020300ffe304010002010304173015040580000000010201010201010406616e796f6e6504000400301c040580000000010400a711020101020100020100300630040601008000",
	} {
		b, err := hex.DecodeString(text)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	r := receiverWith(f, "testdata", "any_community", true, "users", "anyone\ntraps sha a-password aes a-secret\ntraps sha256 a-password aes a-secret")
	f.Add(securedTrap(f, "traps"))
	f.Add(trapWith("1.3.6.1.2.1.2.2.1.2.3", "K\xfcche\x00"))
	f.Fuzz(func(t *testing.T, b []byte) {
		got := r.handle(from("198.51.100.1", b))
		if got.outcome == outcomeEvent || got.outcome == outcomeUndecoded {
			got.event.Context = model.ContextID{}
			if err := got.event.Validate(); err != nil {
				t.Fatal(err)
			}
			if len(got.event.Raw) != len(b) {
				t.Errorf("%d of %d bytes are kept", len(got.event.Raw), len(b))
			}
		}
		other := &gosnmp.GoSNMP{Version: gosnmp.Version2c}
		p, err := other.UnmarshalTrap(bytes.Clone(b), false)
		if err != nil || p.Version == gosnmp.Version3 || p.PDUType != gosnmp.SNMPv2Trap || got.outcome != outcomeEvent {
			return
		}
		for _, v := range p.Variables {
			if v.Name != ".1.3.6.1.6.3.1.1.4.1.0" || v.Type != gosnmp.ObjectIdentifier {
				continue
			}
			if want := strings.TrimPrefix(v.Value.(string), "."); devices.Argument(got.event.Fields, "trap_oid").Text() != want {
				t.Errorf("the trap is %s, gosnmp says %s", devices.Argument(got.event.Fields, "trap_oid"), want)
			}
			break
		}
	})
}

// FuzzModule: a file that is no MIB module, or a broken one, costs itself only.
func FuzzModule(f *testing.F) {
	f.Add(builtinText)
	f.Add([]byte(`A DEFINITIONS ::= BEGIN IMPORTS b, C FROM D; a OBJECT IDENTIFIER ::= { b x(1) 2 } C ::= C a ::= { a 1 } END`))
	f.Add([]byte("A DEFINITIONS ::= BEGIN x TRAP-TYPE ENTERPRISE { snmp } ::= 3 y OBJECT-TYPE SYNTAX INTEGER { a(-1) } ::= { 2 999 } END"))
	f.Add([]byte("A DEFINITIONS ::= BEGIN t ::= TEXTUAL-CONVENTION DISPLAY-HINT \"*1x:/1d-\" SYNTAX OCTET STRING OBJECT-TYPE MACRO ::= BEGIN END"))
	f.Fuzz(func(t *testing.T, text []byte) {
		modules, err := readModules(text)
		if err == nil && len(modules) == 0 {
			t.Error("there is neither a module nor an error")
		}
		objects, _ := resolve(builtin(), modules)
		if o := objects[string(encodeOID([]uint32{1, 3, 6, 1, 6, 3, 1, 1, 5, 3}))]; o == nil || o.name != "linkDown" {
			t.Error("linkDown is something else")
		}
	})
}

// FuzzHint: what a DISPLAY-HINT makes of octets is a text, and comes to an end.
func FuzzHint(f *testing.F) {
	f.Add("1x:", []byte{0, 0x1b, 0x2f})
	f.Add("*1x:/1d-", []byte{2, 1, 2, 3, 4})
	f.Add("0a[2x:2x]0a:2d", []byte{1, 2, 3, 4, 5, 6})
	f.Fuzz(func(t *testing.T, hint string, octets []byte) {
		if text, ok := appendHinted([]byte("x"), hint, octets); !bytes.HasPrefix(text, []byte("x")) || ok && len(text) == 1 {
			t.Errorf("got %q, %v", text, ok)
		}
	})
}
