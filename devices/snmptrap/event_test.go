package snmptrap

import (
	"net/netip"
	"strconv"
	"strings"
	"testing"

	"banyan/model"
)

func trapOf(oid string, variables ...string) []byte {
	list := wrap(0x30, wrapOID("1.3.6.1.2.1.1.3.0")+"\x43\x01\x05") + wrap(0x30, wrapOID("1.3.6.1.6.3.1.1.4.1.0")+wrapOID(oid)) + strings.Join(variables, "")
	return []byte(wrap(0x30, "\x02\x01\x01"+wrap(4, "public")+wrap(0xa7, "\x02\x01\x01\x02\x01\x00\x02\x01\x00"+wrap(0x30, list))))
}

func TestFieldsWithoutIndex(t *testing.T) {
	r := receiverWith(t, "testdata", "any_community", true)
	variable := func(oid string, index int) string {
		return wrap(0x30, wrapOID(oid+"."+strconv.Itoa(index))+wrap(2, string([]byte{byte(index % 100)})))
	}
	e := r.handle(from("198.51.100.1", trapOf("1.3.6.1.6.3.1.1.5.3", variable("1.3.6.1.2.1.2.2.1.1", 3), variable("1.3.6.1.2.1.2.2.1.1", 4)))).event
	hasFields(t, &e, map[string]string{"ifIndex": `"3"`, "ifIndex.3": `"3"`, "ifIndex.4": `"4"`})

	var many []string // more names than an event has fields for
	for i := range maxVariables {
		many = append(many, variable("1.3.6.1.2.1.1."+strconv.Itoa(1+i%7), i), variable("1.3.6.1.2.1.2.2.1."+strconv.Itoa(1+i%9), i))
	}
	e = r.handle(from("198.51.100.1", trapOf("1.3.6.1.6.3.1.1.5.3", many...))).event
	if err := e.Validate(); err != nil || len(e.Fields) != model.MaxEventFields {
		t.Errorf("there are %d fields: %v", len(e.Fields), err)
	}
}

func TestTrapsThatPrompt(t *testing.T) {
	r := receiverWith(t, "testdata", "any_community", true)
	var events []model.Event
	for n := 1; n <= 6; n++ {
		events = append(events, r.handle(from("198.51.100."+strconv.Itoa(n), trapOf("1.3.6.1.6.3.1.1.5."+strconv.Itoa(n)))).event)
	}
	forwarded := wrap(0x30, wrapOID("1.3.6.1.6.3.18.1.3.0")+wrap(0x40, "\xc6\x33\x64\x08"))
	got := changedAgents(append(events, r.handle(from("198.51.100.7", trapOf("1.3.6.1.6.3.1.1.5.3", forwarded))).event))
	for n := range byte(9) {
		if address := netip.AddrFrom4([4]byte{198, 51, 100, n}); got[address] != (n >= 1 && n <= 4 || n >= 7) {
			t.Errorf("%s is polled: %t", address, got[address])
		}
	}
}
