package keptlog

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"banyan/internal/logging"
)

const (
	// The runtime writes a panic to crashFile, and the next start renames it.
	crashFile, lastCrashFile = "crash.txt", "last-crash.txt"
	maxCrashBytes            = 256 << 10
)

// catchCrashes logs a crash of the previous run, and has the runtime record the next one. The log works
// without that, so errors are ignored.
func (l *Log) catchCrashes() {
	path := filepath.Join(l.dir, crashFile)
	if status, err := os.Stat(path); err == nil && status.Size() > 0 {
		_ = os.Rename(path, filepath.Join(l.dir, lastCrashFile))
		cause, _, _ := bytes.Cut(l.LastCrash(), []byte("\n"))
		l.Add(logging.Line{
			Time: time.Now(), Level: "error", Message: "the previous run crashed; the support bundle has its stack trace",
			Fields: [][2]string{{"at", status.ModTime().UTC().Format(time.RFC3339)}, {"cause", string(cause)}},
		})
	}

	if file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err == nil {
		_ = debug.SetCrashOutput(file, debug.CrashOptions{})
		_ = file.Close() // the runtime has a duplicate
	}
}

// LastCrash returns the first 256 KiB of what the runtime printed at the latest crash, or nothing.
func (l *Log) LastCrash() []byte {
	file, err := os.Open(filepath.Join(l.dir, lastCrashFile))
	if err != nil {
		return nil
	}
	defer file.Close()
	trace, _ := io.ReadAll(io.LimitReader(file, maxCrashBytes)) // a part is still of use
	return trace
}
