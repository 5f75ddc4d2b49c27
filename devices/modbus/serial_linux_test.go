package modbus

import (
	"fmt"
	"os"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"

	"golang.org/x/sys/unix"
)

// pty returns the far end of a serial line, and the path of the near one.
func pty(t *testing.T) (*os.File, string) {
	t.Helper()
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	far := os.NewFile(uintptr(fd), "pty")
	t.Cleanup(func() { _ = far.Close() })
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil || unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0) != nil {
		t.Fatal("the pty cannot be unlocked", err)
	}
	return far, fmt.Sprint("/dev/pts/", number)
}

// TestSerialLine: two units share a port, control characters pass unchanged, and a response that comes
// after its timeout is not taken for the next request's.
func TestSerialLine(t *testing.T) {
	needs.Time(t)
	far, path := pty(t)
	var late []byte
	go serveRTU(far, func(request, response []byte) []byte {
		if request[0] == 3 && late == nil {
			late = appendRTU(nil, 3, []byte{3, 2, 0x66, 0x66})
			return nil
		}
		if request[0] == 3 {
			_, _ = far.Write(append(late, response...)) // at once, so that no delay comes between the two
			response, late = nil, []byte{}
		}
		return response
	})
	unit := func(n int64) probe {
		return newProbe(t, "", twoPoints, devices.Settings{
			"serial_device": model.String(path), "serial_parameters": model.String("9600 8N2"), "unit": model.Int64(n), "request_timeout": model.Duration(2 * time.Second),
		})
	}
	one, slow := unit(1), unit(3)
	one.poll().shows("far", "500 good")
	if err := one.set("a", 0x0d13); err != nil { // CR and XOFF
		t.Error(err)
	}
	one.shows("a", "3347 good")
	if err := slow.Poll(t.Context(), slow.record); model.KindOf(err) != model.KindTimeout {
		t.Fatalf("a unit that does not answer: %v", err)
	}
	slow.poll().shows("a", "3347 good")
	slow.shows("far", "500 good")
}
