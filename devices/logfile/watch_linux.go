package logfile

import (
	"context"
	"encoding/binary"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// watch reports changes to a folder's wanted files, and returns when ctx ends. It reports nothing
// if inotify does not work, as on network file systems, or has reached its limit. The periodic scan
// still finds all changes.
func watch(ctx context.Context, folder string, wanted func(name string) bool, changes chan<- folderChange) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return
	}
	queue := os.NewFile(uintptr(fd), "inotify")
	defer queue.Close()
	const names = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVED_FROM | unix.IN_MOVED_TO
	if _, err := unix.InotifyAddWatch(fd, folder, names|unix.IN_MODIFY|unix.IN_ONLYDIR); err != nil {
		return
	}
	stop := context.AfterFunc(ctx, func() { _ = queue.Close() }) // closing the queue interrupts the read
	defer stop()
	buffer := make([]byte, 16<<10)
	for {
		n, err := queue.Read(buffer)
		if err != nil {
			return
		}
		found, any := changeContent, false
		for rest := buffer[:n]; len(rest) >= unix.SizeofInotifyEvent; {
			mask := binary.NativeEndian.Uint32(rest[4:])
			length := binary.NativeEndian.Uint32(rest[12:])
			name, _, _ := strings.Cut(string(rest[unix.SizeofInotifyEvent:unix.SizeofInotifyEvent+length]), "\x00")
			rest = rest[unix.SizeofInotifyEvent+length:]
			if overflow := mask&unix.IN_Q_OVERFLOW != 0; !overflow && !wanted(name) {
				continue
			}
			any = true
			if mask&unix.IN_MODIFY == 0 {
				found = changeNames
			}
		}
		if !any {
			continue
		}
		select {
		case changes <- found: // meanwhile the kernel coalesces identical events
		case <-ctx.Done():
			return
		}
	}
}
