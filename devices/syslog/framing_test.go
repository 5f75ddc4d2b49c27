package syslog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
)

// framed are the messages in a stream that comes in parts of these sizes, pieces joined by "+".
func framed(t testing.TB, stream string, most int, part func() int) []string {
	t.Helper()
	f := framing{maxSize: most}
	var found []string
	var last *split
	var buffer []byte
	for rest := stream; ; {
		n := min(part(), len(rest))
		buffer, rest = append(buffer, rest[:n]...), rest[n:]
		for {
			m, n := f.next(buffer, rest == "")
			if n == 0 {
				break
			}
			if len(m.text) > most {
				t.Fatalf("a piece has %d bytes", len(m.text))
			}
			if len(m.text) > 0 && m.split != nil && m.split == last {
				found[len(found)-1] += "+" + string(m.text)
			} else if len(m.text) > 0 {
				found = append(found, string(m.text))
			}
			last = m.split
			buffer = buffer[n:]
		}
		if len(buffer) > most+maxDigits+2 {
			t.Fatalf("%d bytes wait for more", len(buffer))
		}
		if rest == "" {
			return found
		}
	}
}

func TestFraming(t *testing.T) {
	for _, test := range []struct {
		stream string
		want   []string
	}{
		{"<1>a\n<2>b\n", []string{"<1>a", "<2>b"}},
		{"4 <1>a4 <2>b", []string{"<1>a", "<2>b"}},
		{"4 <1>a\n4 <2>b\n", []string{"<1>a", "<2>b"}},
		{"6 <1>a\nb<2>c\n4 <3>d<4>e", []string{"<1>a\nb", "<2>c", "<3>d", "<4>e"}},
		{"<1>a\r\n\n\n<2>b", []string{"<1>a\r", "<2>b"}},
		{"<1>a\x00<2>b\x00", []string{"<1>a", "<2>b"}},
		{"200 GET /\n2026 Jan 10 12:00:00 h a: b\n12: c\n7", []string{"200 GET /", "2026 Jan 10 12:00:00 h a: b", "12: c", "7"}},
		{"0 <1>a\n1234567890 <1>b\n", []string{"0 <1>a", "1234567890 <1>b"}},
		{"9 <1>a", []string{"<1>a"}},
		{"", nil},
		{"<1>" + strings.Repeat("é", 20) + "\n<2>b\n", []string{"<1>" + strings.Repeat("é", 14) + "+" + strings.Repeat("é", 6), "<2>b"}},
		{"70 <1>" + strings.Repeat("a", 67) + "4 <2>b", []string{"<1>" + strings.Repeat("a", 29) + "+" + strings.Repeat("a", 32) + "+" + strings.Repeat("a", 6), "<2>b"}},
		{strings.Repeat("a", 32) + "\n" + strings.Repeat("b", 33) + "\n" + "c\n", []string{strings.Repeat("a", 32), strings.Repeat("b", 32) + "+b", "c"}},
	} {
		seed := seedtest.Seed(t)
		random := rand.New(rand.NewPCG(seed, 0))
		for _, part := range []func() int{func() int { return 1 << 20 }, func() int { return 1 }, func() int { return random.IntN(9) }} {
			if got := framed(t, test.stream, 32, part); !slices.Equal(got, test.want) {
				t.Errorf("seed %d: %q\n has      %q\n expected %q", seed, test.stream, got, test.want)
			}
		}
	}
}

// FuzzFraming checks that only delimiters are dropped from a stream, that no more than one piece is
// buffered, and that the result does not depend on how reads are split.
func FuzzFraming(f *testing.F) {
	f.Add([]byte("4 <1>a<2>b\n5 <3>c\n"), uint8(3))
	f.Add([]byte("99 <1>aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n\x00<"), uint8(1))
	f.Fuzz(func(t *testing.T, stream []byte, part uint8) {
		found := framed(t, string(stream), 32, func() int { return int(part) + 1 })
		joined := strings.Join(found, "")
		if kept, all := len(joined)-strings.Count(joined, "+"), len(stream)-bytes.Count(stream, []byte("+")); kept > all {
			t.Errorf("%d bytes were made of %d", kept, all)
		}
		if !bytes.ContainsAny(stream, "\n\x00<") && len(stream) > 0 && strings.ReplaceAll(joined, "+", "") != string(bytes.ReplaceAll(stream, []byte("+"), nil)) {
			t.Errorf("%q became %q", stream, found)
		}
	})
}

// FuzzParse checks that whatever comes is an event that can be kept, and has every byte of what came.
func FuzzParse(f *testing.F) {
	for _, m := range slices.Concat(currentMessages, legacyMessages) {
		f.Add([]byte(m.sent))
	}
	f.Add([]byte(`<14>1 - - - - - [a b="\"\]\\\x" b="` + "\xff" + `"][` + strings.Repeat("c", 300) + ` d="e"]`))
	for _, m := range dialectMessages {
		f.Add([]byte(m.sent))
	}
	f.Add([]byte("<13>Feb 29 23:59:60 \xff\xfe: x"))
	p := Parser{Zone: time.UTC}
	f.Fuzz(func(t *testing.T, sent []byte) {
		if len(sent) > maxMessage {
			return
		}
		e, understood := p.Parse(sent, sender, seen)
		if err := e.Validate(); err != nil {
			t.Fatal(err)
		}
		if kept := e.Raw; len(kept) == 0 && e.Message != string(sent) || len(kept) > 0 && !bytes.Equal(kept, sent) {
			t.Errorf("%q is kept as %q and %q", sent, e.Message, e.Raw)
		}
		if !understood && len(e.Fields) > 1 {
			t.Errorf("%q is not understood, and has fields: %v", sent, e.Fields)
		}
		later := p.continuation(&e, sent, "")
		if err := later.Validate(); err != nil {
			t.Fatal(err)
		}
	})
}

// TestLargest has each part of a message as large as one that is allowed can have it.
func TestLargest(t *testing.T) {
	odd := strings.Repeat("a\xff", maxMessage)
	for name, sent := range map[string]string{
		"message":    "<14>1 - - - - - - " + odd,
		"parameters": "<14>1 - - - - - [" + strings.Repeat("i", 200) + parameters(5000) + "] " + odd,
		"value":      `<14>1 - - - - - [i v="` + odd[:maxMessage/2] + `"] ` + odd,
		"repeated":   "<14>1 - - - - - [i" + strings.Repeat(` a="b"`, 9000) + "] " + odd,
		"header":     "<14>1 - " + strings.Repeat(odd[:250]+" ", 4) + odd,
		"no header":  odd,
	} {
		e, _ := Parser{Zone: time.UTC}.Parse([]byte(sent[:maxMessage]), sender, seen)
		if err := e.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func parameters(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, ` p%d="v"`, i)
	}
	return b.String()
}
