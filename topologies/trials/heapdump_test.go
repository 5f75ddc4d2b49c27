package trials

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// region is a heap object, a stack frame or a segment of globals in a heap dump.
type region struct {
	address  uint64
	contents []byte
	pointers []uint64 // offsets into contents
}

// heapDump is the output of debug.WriteHeapDump on a 64-bit little-endian machine.
type heapDump struct {
	objects []region // sorted by address
	roots   []region
}

// dumpRecords gives the layout of each record that runtime/heapdump.go writes, by tag: i is an
// integer, s a string, and A, C and P are the address, contents and pointers of a region.
var dumpRecords = map[uint64]string{
	1: "ACP", 2: "si", 3: "iisi", 4: "iiiiiiiisiiii", 5: "AiiCiiisP", 6: "iiiissi", 7: "iiiii", 8: "ii", 9: "iii",
	11: "iiiii", 12: "ACP", 13: "ACP", 14: "iiiiiii", 15: "iiiiii",
}

const (
	dumpObject   = 1
	dumpMemStats = 10 // only statistics follow
)

func parseHeapDump(t *testing.T, raw []byte) (dump heapDump) {
	t.Helper()
	rest, ok := bytes.CutPrefix(raw, []byte("go1.7 heap dump\n"))
	number := func() uint64 {
		value, n := binary.Uvarint(rest)
		if !ok || n <= 0 {
			t.Fatal("the heap dump has an unknown format or is truncated")
		}
		rest = rest[n:]
		return value
	}
	text := func() (value []byte) {
		n := number()
		value, rest = rest[:n], rest[n:]
		return value
	}
	for tag := number(); tag != dumpMemStats; tag = number() {
		if dumpRecords[tag] == "" {
			t.Fatalf("the heap dump has a record with the unknown tag %d", tag)
		}
		r := region{}
		for _, field := range dumpRecords[tag] {
			switch field {
			case 'i':
				number()
			case 's':
				text()
			case 'A':
				r.address = number()
			case 'C':
				r.contents = text()
			case 'P':
				for number() != 0 {
					r.pointers = append(r.pointers, number())
				}
			}
		}
		if tag == dumpObject {
			dump.objects = append(dump.objects, r)
		} else if r.contents != nil {
			dump.roots = append(dump.roots, r)
		}
	}
	slices.SortFunc(dump.objects, func(a, b region) int { return cmp.Compare(a.address, b.address) })
	return dump
}

// from returns the bytes from an address to the end of the heap object that contains it.
func (d heapDump) from(address uint64) []byte {
	i, exact := slices.BinarySearchFunc(d.objects, address, func(r region, a uint64) int { return cmp.Compare(r.address, a) })
	if !exact {
		i--
	}
	if i < 0 || address-d.objects[i].address >= uint64(len(d.objects[i].contents)) {
		return nil
	}
	return d.objects[i].contents[address-d.objects[i].address:]
}

// reachable returns the contents of every string and byte slice on the heap that something refers
// to, separated by zero bytes. It leaves out dead bytes, which Go does not clear: spare capacity,
// unused stack slots, and the vector registers that the scheduler saves when it preempts a goroutine.
// Those registers hold 16-byte pieces of the strings that were copied last, and stay in the heap
// until the next preemption. The dump has no types, so any pointer followed by a length that fits
// counts as a string.
func (d heapDump) reachable() []byte {
	var all []byte
	seen := map[[2]uint64]bool{}
	for _, r := range slices.Concat(d.objects, d.roots) {
		for _, at := range r.pointers {
			if at+16 > uint64(len(r.contents)) {
				continue
			}
			header := [2]uint64{binary.LittleEndian.Uint64(r.contents[at:]), binary.LittleEndian.Uint64(r.contents[at+8:])}
			if target := d.from(header[0]); header[1] <= uint64(len(target)) && !seen[header] {
				seen[header] = true
				all = append(append(all, target[:header[1]]...), 0)
			}
		}
	}
	return all
}

var heldByTest struct {
	text   string
	buffer []byte
}

// TestReachableData checks the reader on this process's own heap: it must find a live string and
// the used part of a buffer, and not the buffer's spare capacity.
func TestReachableData(t *testing.T) {
	needs.Time(t)
	word := func(name string) []byte { return fmt.Appendf(nil, "%s-of-%d", name, os.Getpid()) }
	heldByTest.text = strings.ToLower(string(word("STRING")))
	heldByTest.buffer = bytes.ToLower(slices.Concat(word("USED"), word("SPARE")))[:len(word("USED"))]
	file, err := os.Create(filepath.Join(t.TempDir(), "heap"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	runtime.GC()
	debug.WriteHeapDump(file.Fd())
	raw, err := os.ReadFile(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	reachable := parseHeapDump(t, raw).reachable()
	for name, want := range map[string]bool{"string": true, "used": true, "spare": false} {
		if !bytes.Contains(raw, word(name)) || bytes.Contains(reachable, word(name)) != want {
			t.Errorf("%s: in the dump %v, want true; reachable %v, want %v",
				name, bytes.Contains(raw, word(name)), bytes.Contains(reachable, word(name)), want)
		}
	}
}
