package modbus

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"banyan/internal/sys/sandbox"
)

var speeds = map[int]uint32{
	300: unix.B300, 600: unix.B600, 1200: unix.B1200, 2400: unix.B2400, 4800: unix.B4800, 9600: unix.B9600, 19200: unix.B19200,
	38400: unix.B38400, 57600: unix.B57600, 115200: unix.B115200, 230400: unix.B230400, 460800: unix.B460800, 921600: unix.B921600,
}

func knownBaud(baud int) bool { return speeds[baud] != 0 }

// openSerial opens a terminal device in raw mode, and locks it against other programs that lock. It uses
// termios directly so that reads go through Go's poller, which has deadlines and no limit on descriptors.
func openSerial(path string, mode serialMode) (port, error) {
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, sandbox.Explain(path, fmt.Errorf("%s: %w", path, err))
	}
	if err := configure(fd, mode); err != nil {
		_ = unix.Close(fd) // the port is being discarded, so a close error does not matter
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

func configure(fd int, mode serialMode) error {
	t, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	if err != nil {
		return errors.New("it is not a serial port")
	}
	if unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB) != nil {
		return errors.New("it is in use by another program, or by a device that names it by another path")
	}
	t.Iflag, t.Oflag, t.Lflag = unix.IGNBRK, 0, 0 // parity is not checked, since the CRC detects such errors
	t.Cflag = unix.CS8 | unix.CREAD | unix.CLOCAL | speeds[mode.baud]
	t.Cc[unix.VMIN], t.Cc[unix.VTIME] = 1, 0
	if mode.parity != 'N' {
		t.Cflag |= unix.PARENB
	}
	if mode.parity == 'O' {
		t.Cflag |= unix.PARODD
	}
	if mode.stopBits == 2 {
		t.Cflag |= unix.CSTOPB
	}
	return unix.IoctlSetTermios(fd, unix.TCSETS, t)
}
