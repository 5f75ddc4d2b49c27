package snmptrap

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
)

// This BER encoder builds messages back to front, independently of the decoder.

func wrap(tag int, body string) string {
	length := string(rune(len(body)))
	if len(body) > 127 {
		length = big.NewInt(int64(len(body))).Text(16)
		if len(length)%2 == 1 {
			length = "0" + length
		}
		b, _ := new(big.Int).SetString(length, 16)
		length = string([]byte{byte(0x80 + len(length)/2)}) + string(b.Bytes())
	}
	return string([]byte{byte(tag)}) + length + body
}

// wrapNumber writes a number in two's complement.
func wrapNumber(tag int, n *big.Int) string {
	octets := 1
	for limit := big.NewInt(128); n.Cmp(limit) >= 0 || n.Cmp(new(big.Int).Neg(limit)) < 0; octets++ {
		limit.Lsh(limit, 8)
	}
	if n.Sign() < 0 {
		n = new(big.Int).Add(n, new(big.Int).Lsh(big.NewInt(1), uint(8*octets)))
	}
	return wrap(tag, string(n.FillBytes(make([]byte, octets))))
}

func wrapOID(text string) string {
	var first int
	body := ""
	for i, word := range strings.Split(text, ".") {
		n, _ := strconv.Atoi(word)
		if i == 0 {
			first = n * 40
			continue
		}
		if i == 1 {
			n += first
		}
		one := string([]byte{byte(n % 128)})
		for n /= 128; n > 0; n /= 128 {
			one = string([]byte{byte(n%128 + 128)}) + one
		}
		body += one
	}
	return wrap(6, body)
}

// invented is a generated trap: its bytes and the expected event.
type invented struct {
	bytes   string
	oid     string
	ticks   uint32
	version string
	fields  map[string]string // JSON by name
}

func invent(random *rand.Rand, number int) invented {
	v := invented{oid: "1.3.6.1.4.1." + randomArcs(random), ticks: random.Uint32(), version: "2c", fields: map[string]string{}}
	list := ""
	for i := range random.IntN(12) {
		name := fmt.Sprintf("1.3.6.1.4.1.%s.%d", randomArcs(random), i)
		value, json := inventValue(random)
		list += wrap(0x30, wrapOID(name)+value)
		v.fields[name] = json
	}
	list += wrap(0x30, wrapOID("1.3.6.1.2.1.2.2.1.1."+strconv.Itoa(number+1))+wrapNumber(2, big.NewInt(int64(number))))
	v.fields["ifIndex."+strconv.Itoa(number+1)] = `"` + strconv.Itoa(number) + `"`
	v.fields["ifIndex"] = `"` + strconv.Itoa(number) + `"`
	ticks := wrapNumber(0x43, big.NewInt(int64(v.ticks)))
	if random.IntN(3) == 0 {
		v.version = "1"
		enterprise, specific := v.oid, random.IntN(1<<31)
		v.oid += ".0." + strconv.Itoa(specific)
		pdu := wrapOID(enterprise) + wrap(0x40, "\x7f\x00\x00\x01") + wrapNumber(2, big.NewInt(6)) + wrapNumber(2, big.NewInt(int64(specific))) + ticks + wrap(0x30, list)
		v.bytes = wrap(0x30, "\x02\x01\x00"+wrap(4, "cloudberry")+wrap(0xa4, pdu))
		return v
	}
	list = wrap(0x30, wrapOID("1.3.6.1.2.1.1.3.0")+ticks) + wrap(0x30, wrapOID("1.3.6.1.6.3.1.1.4.1.0")+wrapOID(v.oid)) + list
	pdu := wrapNumber(2, big.NewInt(int64(int32(random.Uint32())))) + "\x02\x01\x00\x02\x01\x00" + wrap(0x30, list)
	v.bytes = wrap(0x30, "\x02\x01\x01"+wrap(4, "cloudberry")+wrap(0xa7, pdu))
	return v
}

func randomArcs(random *rand.Rand) string {
	words := make([]string, 1+random.IntN(8))
	for i := range words {
		words[i] = strconv.FormatUint(uint64(random.Uint32()>>random.IntN(32)), 10)
	}
	return strings.Join(words, ".")
}

// inventValue is a value and its JSON form in an event.
func inventValue(random *rand.Rand) (element, json string) {
	number := func(tag int, n *big.Int) (string, string) { return wrapNumber(tag, n), `"` + n.String() + `"` }
	small := int64(random.Uint32() >> random.IntN(32))
	switch random.IntN(8) {
	case 0:
		return number(2, big.NewInt(int64(int32(small))))
	case 1:
		return number(0x41, big.NewInt(small))
	case 2:
		return number(0x42, big.NewInt(small))
	case 3:
		return number(0x46, new(big.Int).SetUint64(random.Uint64()>>random.IntN(64)))
	case 4:
		return wrapNumber(0x43, big.NewInt(small)), `"` + (time.Duration(small) * 10 * time.Millisecond).String() + `"`
	case 5:
		oid := "2." + randomArcs(random)[:1] + ".7"
		return wrapOID(oid), `"` + oid + `"`
	case 6:
		at := net.IPv4(byte(small), 2, 3, 4)
		return wrap(0x40, string(at.To4())), `"` + at.String() + `"`
	}
	text := strings.Repeat("grüße ", random.IntN(60))
	return wrap(4, text), `"` + text + `"`
}

// TestInvented sends a thousand generated traps, and checks that each becomes the expected event, in
// order.
func TestInvented(t *testing.T) {
	random := seedtest.Rand(t)
	r := start(t, "", settings("communities", "cloudberry"))
	conn, err := net.Dial("udp", r.at())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	all := make([]invented, 1000)
	for i := range all {
		all[i] = invent(random, i)
		if _, err := conn.Write([]byte(all[i].bytes)); err != nil {
			t.Fatal(err)
		}
	}
	events := r.events(t, len(all))
	for i, v := range all {
		e := &events[i]
		own := 4 // trap_oid, trap, version and uptime
		if v.version == "1" {
			own += 4 // snmpTrapAddress and snmpTrapEnterprise, each with and without .0
		}
		v.fields["trap_oid"], v.fields["version"] = `"`+v.oid+`"`, `"`+v.version+`"`
		v.fields["uptime"] = `"` + (time.Duration(v.ticks) * 10 * time.Millisecond).String() + `"`
		hasFields(t, e, v.fields)
		if len(e.Fields) != own+len(v.fields)-3 {
			t.Errorf("%d: there are %d fields, expected %d", i, len(e.Fields), own+len(v.fields)-3)
		}
		if string(e.Raw) != strings.Replace(v.bytes, "cloudberry", "**********", 1) || e.Source != "127.0.0.1" || e.Name != "trap" {
			t.Errorf("%d: %+v", i, e)
		}
		if t.Failed() {
			t.Fatalf("number %d: %x", i, v.bytes)
		}
	}
	if r.received.Load() != 1000 || r.stored.Load() != 1000 || r.lost.Load()+r.lostByKernel.Load()+r.unparsed.Load() != 0 {
		t.Errorf("received %d, kept %d, lost %d", r.received.Load(), r.stored.Load(), r.lost.Load())
	}
}
