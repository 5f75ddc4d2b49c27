package mqtt

import (
	"bytes"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// from is a connection on which nothing but these bytes comes.
type from struct {
	net.Conn
	io.Reader
}

func (f from) Read(p []byte) (int, error) { return f.Reader.Read(p) }

// TestBounded: packets pass however they are cut, a PUBLISH that is too long is replaced, and any other ends the connection.
func TestBounded(t *testing.T) {
	longest := append([]byte{0x30, 0x80, 0x80, 0x04}, bytes.Repeat([]byte{0xff}, packetOverhead)...)
	passes := slices.Concat([]byte{0xd0, 0}, longest, []byte{0x40, 2, 0xff, 0xff}, longest, []byte{0xd0, 0})
	head := []byte{0, 1, 'a', 0, 9}
	tooLong := slices.Concat([]byte{0x32, 0x85, 0x80, 0x04}, head, make([]byte, packetOverhead))
	for name, c := range map[string]struct{ in, out []byte }{
		"longest":        {passes, passes},
		"too long":       {slices.Concat(tooLong, passes), slices.Concat([]byte{0x32, byte(len(head) + len(oversized))}, head, []byte(oversized), passes)},
		"256 MiB":        {slices.Concat(passes, []byte{0x20, 0xff, 0xff, 0xff, 0x7f}), nil},
		"endless length": {slices.Concat(passes, []byte{0x30, 0x80, 0x80, 0x80, 0x80}), nil},
	} {
		for cut, reader := range map[string]func(io.Reader) io.Reader{
			"whole": func(r io.Reader) io.Reader { return r }, "half": iotest.HalfReader, "bytes": iotest.OneByteReader,
		} {
			got, err := io.ReadAll(newBounded(from{Reader: reader(bytes.NewReader(c.in))}, 0, version311))
			if (err != nil) != (c.out == nil) || c.out != nil && !bytes.Equal(got, c.out) {
				t.Errorf("%s, %s: %d of %d bytes and %v", name, cut, len(got), len(c.out), err)
			}
		}
	}
}

// TestHugePacket checks that the client disconnects at once from a broker that announces an oversized
// packet, instead of allocating and waiting for it.
func TestHugePacket(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		_, _ = conn.Write([]byte{0x20, 0xff, 0xff, 0xff, 0x7f})
		_, _ = io.Copy(io.Discard, conn) // until it is left
		_ = conn.Close()
	}()
	d := open(t, nil, devices.Settings{"topics": model.String("#"), "discover": model.Bool(false), "mqtt_version": model.String("5"), "url": model.String("mqtt://" + listener.Addr().String())})
	began := time.Now()
	err = d.Poll(t.Context(), devicetest.NewRecorder(d.shape))
	if took := time.Since(began); err == nil || !strings.Contains(err.Error(), "longer than") || took > packetTimeout/2 {
		t.Errorf("%v after %s", err, took)
	}
}
