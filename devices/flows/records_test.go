package flows

import (
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"

	"banyan/model"
)

// TestRecords decodes single hand-written records in testdata/records, and compares them with the
// expected events beside them.
func TestRecords(t *testing.T) {
	for name, datagram := range map[string]func(testing.TB, string) []byte{"netflow5": record5, "netflow9": recordOf9, "ipfix": recordOfIPFIX, "sflow": recordOfSFlow} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/records/" + name + ".txt")
			if err != nil {
				t.Fatal(err)
			}
			rows := 0
			for line := range strings.Lines(string(text)) {
				record, want, isRecord := strings.Cut(strings.TrimSpace(line), " = ")
				if !isRecord {
					continue
				}
				rows++
				c := newCollector(^part(0), maxTop)
				c.handle(router, datagram(t, record), model.TimeOf(now()))
				events := c.endWindow().events()
				if len(events) != 1 || c.received != 1 || c.unparsed != 0 {
					t.Errorf("%s gives %d events, %+v", record, len(events), c.counts)
				} else if got := shown(&events[0]); got != want {
					t.Errorf("%s\n is %s\nnot %s", record, got, want)
				}
			}
			if rows < 30 {
				t.Errorf("there are %d records", rows)
			}
		})
	}
}

// shown is an event in the words of those files.
func shown(e *model.Event) string {
	end := func(address, port string) string {
		a, p := field(e, address), field(e, port)
		switch {
		case a.IsNone():
			return "-"
		case p.IsNone():
			return a.Text()
		}
		return net.JoinHostPort(a.Text(), strconv.FormatInt(p.Int64(), 10))
	}
	protocol, through := "-", "-"
	if p := field(e, "protocol"); !p.IsNone() {
		protocol = p.Text()
	}
	if in, out := field(e, "input"), field(e, "output"); !in.IsNone() && !out.IsNone() {
		through = fmt.Sprintf("%d>%d", in.Int64(), out.Int64())
	}
	text := fmt.Sprintf("%s %s %s %s %d B %d P", end("source_address", "source_port"), end("destination_address", "destination_port"), protocol, through,
		number64(e, "bytes"), number64(e, "packets"))
	if e.First != model.TimeOf(now()) || e.Last != e.First || number64(e, "sampling_rate") == 0 {
		text += fmt.Sprintf(" %s..%s", e.First.Std().Format("15:04:05.999999999"), e.Last.Std().Format("15:04:05.999999999"))
	}
	if rate := number64(e, "sampling_rate"); rate != 0 {
		text += fmt.Sprintf(" x%d of %d B %d P", rate, number64(e, "sampled_bytes"), number64(e, "sampled_packets"))
	}
	if !field(e, "reverse_bytes").IsNone() {
		text += fmt.Sprintf(" back %d B %d P", number64(e, "reverse_bytes"), number64(e, "reverse_packets"))
	}
	if n := number64(e, "flows"); n != 1 {
		text += fmt.Sprintf(" %d flows", n)
	}
	return text
}

func unhex(t testing.TB, text string) wire {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return b
}

func record5(t testing.TB, text string) []byte {
	w := wire{}.u16(5, 1).u32(uint32(exporterUp.Milliseconds()), uint32(now().Unix()), 0, 0, 0)
	return append(w, unhex(t, text)...)
}

// withTemplate makes sets of a template and of a record of it, from fields like 8=c0000207.
func withTemplate(t testing.TB, set uint16, text string) wire {
	fields, values := wire{}, wire{}
	count := uint16(0)
	for f := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(f, "=")
		enterprise, number, own := strings.Cut(name, ":")
		if !own {
			enterprise, number = "0", name
		}
		id, _ := strconv.Atoi(number)
		maker, _ := strconv.Atoi(enterprise)
		short, varies := strings.CutPrefix(value, "~")
		b := unhex(t, short)
		length := uint16(len(b))
		if varies {
			length, b = 0xffff, append(wire{byte(len(b))}, b...)
		}
		if own {
			fields = fields.u16(0x8000|uint16(id), length).u32(uint32(maker))
		} else {
			fields = fields.u16(uint16(id), length)
		}
		values = append(values, b...)
		count++
	}
	w := append(wire{}.u16(set, uint16(8+len(fields)), 256, count), fields...)
	return append(w.u16(256, uint16(4+len(values))), values...)
}

func recordOf9(t testing.TB, text string) []byte {
	w := wire{}.u16(9, 2).u32(uint32(exporterUp.Milliseconds()), uint32(now().Unix()), 0, 0)
	return append(w, withTemplate(t, 0, text)...)
}

func recordOfIPFIX(t testing.TB, text string) []byte {
	sets := withTemplate(t, 2, text)
	return append(wire{}.u16(10, uint16(16+len(sets))).u32(uint32(now().Unix()), 0, 0), sets...)
}

func recordOfSFlow(t testing.TB, text string) []byte {
	head, body, _ := strings.Cut(text, " : ")
	kind := strings.Fields(head)
	b := unhex(t, body)
	record := b
	if kind[0] == "raw" {
		protocol, _ := strconv.Atoi(kind[1])
		length, _ := strconv.Atoi(kind[2])
		record = append(wire{}.u32(uint32(protocol), uint32(length), 4, uint32(len(b))), b...)
	}
	number := map[string]uint32{"raw": 1, "ethernet": 2, "ipv4": 3, "ipv6": 4}[kind[0]]
	w := wire{}.u32(5, 1).u8(192, 0, 2, 1).u32(0, 1, 0, 1, 1, uint32(40+len(record)), 1, 3, 1000, 0, 0, 3, 4, 1, number, uint32(len(record)))
	return append(w, record...)
}

// A record is cut at every byte. Its boot time follows the uptime that needs it, and fields of
// variable length in both forms.
func TestRecordsThatAreCutShort(t *testing.T) {
	template := wire{}.u16(2, 28, 256, 5, 21, 4, 82, variableSize, 83, variableSize, 160, 8, 1, 4)
	boot := uint64(now().UnixMilli() - 5000)
	record := append(wire{}.u32(5000).u8(0xff).u16(300), make([]byte, 300)...)
	record = record.u8(2, 'u', 'p').u32(uint32(boot>>32), uint32(boot), 1500)

	const smallest = 18 // anything shorter is padding
	for size := smallest; size <= len(record); size++ {
		datagram := wire{}.u16(10, uint16(20+len(template)+size)).u32(uint32(now().Unix())+60, 0, 0)
		datagram = append(append(datagram, template...).u16(256, uint16(4+size)), record[:size]...)
		c := newCollector(^part(0), maxTop)
		c.handle(router, datagram, model.TimeOf(now()))

		if size < len(record) {
			if c.counts != (counts{unparsed: 1}) {
				t.Fatalf("%d of %d bytes give %+v", size, len(record), c.counts)
			}
		} else if e := c.endWindow().events()[0]; number64(&e, "bytes") != 1500 || e.Last != model.TimeOf(now()) {
			t.Errorf("the whole record gives %+v", e)
		}
	}
}
