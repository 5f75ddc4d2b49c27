package flows

import (
	"encoding/binary"
	"syscall"

	"golang.org/x/sys/unix"
)

// receiveBuffer is the socket's buffer size: half a second at 10,000 datagrams a second. Without the
// privilege to force it, the system may allow less.
const receiveBuffer = 8 << 20

// prepare enlarges a socket's buffer and enables the drop counter, before it is bound.
func prepare(_, _ string, conn syscall.RawConn) error {
	var err error
	failed := conn.Control(func(fd uintptr) {
		if unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer) != nil {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, receiveBuffer) // the kernel caps this at the system's maximum
		}
		err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RXQ_OVFL, 1)
	})
	if failed != nil {
		return failed
	}
	return err
}

// dropped reads the socket's total of dropped datagrams from a control message, which the kernel
// sends only after a drop.
func dropped(control []byte) (total uint32, ok bool) {
	all, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return 0, false
	}
	for _, m := range all {
		if m.Header.Level == unix.SOL_SOCKET && m.Header.Type == unix.SO_RXQ_OVFL && len(m.Data) >= 4 {
			return binary.NativeEndian.Uint32(m.Data), true
		}
	}
	return 0, false
}
