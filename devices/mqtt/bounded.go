package mqtt

import (
	"bufio"
	"crypto/rand"
	"encoding/binary"
	"io"
	"net"
	"slices"

	"banyan/model"
)

// packetOverhead is what a packet may take beyond its payload, in bytes.
const packetOverhead = 64 << 10

// oversized replaces the payload of a message that was too large. It is random, so that no publisher
// can send it.
var oversized = rand.Text()

func (m *message) tooLarge() bool { return string(m.payload) == oversized }

// bounded is a connection that limits the size of incoming packets. The libraries would otherwise
// allocate whatever length a packet announces, up to 256 MiB. A larger PUBLISH is delivered with its
// payload replaced by oversized, so that the topic's values can be marked as bad. MQTT 5's Maximum
// Packet Size is not used, because the broker then drops such messages silently.
// Only one goroutine may read at a time.
type bounded struct {
	net.Conn
	from    *bufio.Reader
	limit   uint64
	version byte

	head []byte // to be delivered before anything else is read
	left int    // bytes of the current packet that are yet to be read
}

func newBounded(conn net.Conn, maxPayload int, version byte) *bounded {
	return &bounded{Conn: conn, from: bufio.NewReader(conn), limit: uint64(maxPayload + packetOverhead), version: version}
}

// Read delivers at most the rest of the current packet.
func (b *bounded) Read(p []byte) (int, error) {
	if len(b.head) == 0 && b.left == 0 {
		if err := b.nextPacket(); err != nil {
			return 0, err
		}
	}
	if len(b.head) > 0 {
		n := copy(p, b.head)
		b.head = b.head[n:]
		return n, nil
	}
	n, err := b.from.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

// nextPacket reads the fixed header of the next packet, and shortens the packet if it is too large.
func (b *bounded) nextPacket() error {
	const publish, maxLength = 3, 1<<28 - 1
	first, err := b.from.ReadByte()
	if err != nil {
		return err
	}
	length, err := binary.ReadUvarint(b.from)
	switch {
	case err != nil:
		return err
	case length <= b.limit:
		b.head = binary.AppendUvarint([]byte{first}, length)
		b.left = int(length)
		return nil
	case first>>4 != publish || length > maxLength:
		return model.Errorf(model.KindInvalid, "the broker sends a packet that is longer than %d bytes", b.limit)
	}
	size, err := b.from.Peek(2)
	if err != nil {
		return err
	}
	header := make([]byte, 2+int(binary.BigEndian.Uint16(size))+2*min(int(first>>1&3), 1)) // topic, and packet identifier above QoS 0
	if _, err := io.ReadFull(b.from, header); err != nil {
		return err
	}
	if _, err := b.from.Discard(int(length) - len(header)); err != nil {
		return err
	}
	if b.version == version5 {
		header = append(header, 0) // no properties
	}
	header = append(header, oversized...)
	b.head = slices.Concat(binary.AppendUvarint([]byte{first}, uint64(len(header))), header)
	return nil
}
