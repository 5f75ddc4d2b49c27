package host

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/godbus/dbus/v5"
)

// maxMessage is far more than systemd's list of 10,000 units takes.
const maxMessage = 32 << 20

// bus makes calls on a D-Bus connection. godbus encodes the messages. Its Conn is not used, because that
// reads in a goroutine of its own, and panics there if the connection ends in the middle of a message.
type bus struct {
	conn   net.Conn
	reader *bufio.Reader
	serial uint32
}

// callBus connects, calls one method without arguments, and stores its result.
func callBus(ctx context.Context, socket, service string, path dbus.ObjectPath, method string, result any) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	b := &bus{conn: conn, reader: bufio.NewReader(conn)}
	err = b.signIn()
	if err == nil {
		err = b.call(service, path, method, result)
	}
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

func (b *bus) signIn() error {
	if _, err := fmt.Fprintf(b.conn, "\x00AUTH EXTERNAL %x\r\n", strconv.Itoa(os.Geteuid())); err != nil {
		return err
	}
	answer, err := b.reader.ReadSlice('\n')
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(answer, []byte("OK ")) {
		return fmt.Errorf("the bus refuses the node's user: %.60q", answer)
	}

	if _, err := io.WriteString(b.conn, "BEGIN\r\n"); err != nil {
		return err
	}
	return b.call("org.freedesktop.DBus", "/org/freedesktop/DBus", "org.freedesktop.DBus.Hello", new(string))
}

func (b *bus) call(service string, path dbus.ObjectPath, method string, result any) error {
	dot := strings.LastIndexByte(method, '.')
	call := dbus.Message{Type: dbus.TypeMethodCall, Flags: dbus.FlagNoAutoStart, Headers: map[dbus.HeaderField]dbus.Variant{
		dbus.FieldDestination: dbus.MakeVariant(service), dbus.FieldPath: dbus.MakeVariant(path),
		dbus.FieldInterface: dbus.MakeVariant(method[:dot]), dbus.FieldMember: dbus.MakeVariant(method[dot+1:]),
	}}
	var encoded bytes.Buffer
	if err := call.EncodeTo(&encoded, binary.LittleEndian); err != nil {
		return err
	}

	b.serial++
	binary.LittleEndian.PutUint32(encoded.Bytes()[8:], b.serial) // only godbus's Conn can set it in a Message
	if _, err := encoded.WriteTo(b.conn); err != nil {
		return err
	}

	for {
		m, err := b.receive()
		switch {
		case err != nil:
			return err
		case m.Headers[dbus.FieldReplySerial].Value() != b.serial: // a signal
		case m.Type == dbus.TypeError:
			return dbus.Error{Name: fmt.Sprint(m.Headers[dbus.FieldErrorName].Value()), Body: m.Body}
		default:
			return dbus.Store(m.Body, result)
		}
	}
}

func (b *bus) receive() (m *dbus.Message, err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("the bus's answer is incomplete: %v", problem)
		}
	}()
	return dbus.DecodeMessage(io.LimitReader(b.reader, maxMessage))
}
