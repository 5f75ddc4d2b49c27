package admin

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"banyan/internal/doctor"
	"banyan/server"
)

const (
	// diskTimeout is how long a disk may take to answer, the same as for a running single node.
	diskTimeout = 10 * time.Second
	probeFlag   = "probe-disk"
)

// programKey is the context key of this program's path. It is absent where run is not called by main.
type programKey struct{}

// WithProgram adds the path of this program to ctx, so that doctor can probe a disk in a child
// process.
func WithProgram(ctx context.Context) context.Context {
	if path, err := os.Executable(); err == nil {
		return context.WithValue(ctx, programKey{}, path)
	}
	return ctx
}

// CheckLocal runs the health checks on a node's directory, and detects a hung disk. Checking a large
// database may take any time, so diskTimeout applies to test writes before and during the checks.
func CheckLocal(ctx context.Context, config string, probe func(context.Context, string)) ([]doctor.Finding, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var file server.File
	var err error
	if !endsWithin(diskTimeout, func() { file, err = server.LoadFile(config) }) {
		return hungDisk(filepath.Dir(config)), nil
	}
	if err != nil {
		return nil, err
	}
	var examined chan []doctor.Finding
	for endsWithin(diskTimeout, func() { probe(ctx, file.Data) }) {
		if examined == nil {
			examined = make(chan []doctor.Finding, 1)
			go func() { examined <- server.Examine(ctx, file) }()
		}
		select {
		case found := <-examined:
			return found, nil
		case <-time.After(diskTimeout / 2):
		}
	}
	return hungDisk(file.Data), nil
}

func hungDisk(dir string) []doctor.Finding {
	return []doctor.Finding{doctor.Found("disk", doctor.Failed, "check the disk and the kernel log; the other checks need the disk",
		"the disk of %s has not answered for %s", dir, diskTimeout)}
}

// endsWithin reports whether do returns in time. If not, do goes on in the background.
func endsWithin(limit time.Duration, do func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	select {
	case <-done:
		return true
	case <-time.After(limit):
		return false
	}
}

// probeDisk makes a test write in a child process, because a process cannot exit while one of its
// threads waits for a hung disk.
func probeDisk(ctx context.Context, dir string) {
	path, known := ctx.Value(programKey{}).(string)
	if !known || exec.CommandContext(ctx, path, "doctor", "--"+probeFlag, dir).Run() != nil && ctx.Err() == nil {
		writeProbe(dir)
	}
}

// writeProbe ignores errors: a disk that refuses a write does not hang.
func writeProbe(dir string) {
	if file, err := os.CreateTemp(dir, ".probe"); err == nil {
		_ = os.Remove(file.Name())
		_, _ = file.WriteString("\n")
		_ = file.Sync()
		_ = file.Close()
	}
}
