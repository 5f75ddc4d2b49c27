// Package keptlog stores the latest lines of a node's log in two small rotating files, so that they
// can be read remotely and after a restart. It does not decide who may read which lines.
//
// Logging never waits for the disk. Lines are dropped if the disk is full or the hourly write budget
// is spent, and a line in their place says how many were dropped.
package keptlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"banyan/internal/logging"
	"banyan/internal/text/clip"

	"golang.org/x/time/rate"
)

const (
	// Folder is the name of its folder in a node's directory.
	Folder = "log"
	// The older file is replaced when the newer one has reached FileBytes.
	olderFile, newerFile = "older.log", "newer.log"
	FileBytes            = 1 << 20

	// bytesPerHour bounds the wear of a flash disk by a node that keeps logging.
	bytesPerHour = 2 * FileBytes
	// maxTextBytes leaves room for a stack trace.
	maxTextBytes = 8 << 10
	maxWaiting   = 1024
)

// Entry is a line with its number, which rises by one with each line and goes on after a restart.
type Entry struct {
	Number uint64
	logging.Line
}

// Log is the stored log of one process.
type Log struct {
	dir     string
	waiting chan logging.Line
	dropped atomic.Int64
	budget  atomic.Pointer[rate.Limiter]

	mu      sync.Mutex // guards the rest, and the files
	file    *os.File   // nil unless Run has opened it
	size    int64
	last    uint64
	problem error         // why the latest line was not written
	written chan struct{} // closed and replaced by each line
}

// New returns the log of the node in a directory. It only collects lines until Run is called.
func New(data string) *Log {
	l := &Log{dir: filepath.Join(data, Folder), waiting: make(chan logging.Line, maxWaiting), written: make(chan struct{})}
	l.RenewBudget()
	return l
}

// RenewBudget refills the write budget, for the lines that a user is about to ask for.
func (l *Log) RenewBudget() {
	l.budget.Store(rate.NewLimiter(bytesPerHour/rate.Limit(time.Hour.Seconds()), bytesPerHour))
}

// Add takes a line without waiting.
func (l *Log) Add(line logging.Line) {
	select {
	case l.waiting <- line:
	default:
		l.dropped.Add(1)
	}
}

// Run writes lines until ctx ends, and then those that are waiting. A failure shows in Read.
func (l *Log) Run(ctx context.Context) {
	release, err := l.lockFolder()
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.problem = err
		return
	}
	defer release()

	for ctx.Err() == nil || len(l.waiting) > 0 {
		var gapDue <-chan time.Time
		if l.dropped.Load() > 0 {
			gapDue = time.After(time.Minute)
		}
		select {
		case line := <-l.waiting:
			l.store(line)
		case <-gapDue:
			l.noteGap()
		case <-ctx.Done():
		}
	}
	l.noteGap()
}

// lockFolder locks the folder, since a second process on the same node must not write there.
func (l *Log) lockFolder() (release func(), err error) {
	if err := os.Mkdir(l.dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	lock, err := os.Open(l.dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(errors.New("another process writes it"), lock.Close())
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.eachStored(0, func(e Entry) bool {
		l.last = e.Number
		return true
	})
	l.catchCrashes()
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.closeFile()
		_ = lock.Close() // it was only read
	}, nil
}

func (l *Log) store(line logging.Line) {
	line.Message = shorten(line.Message)
	for i := range line.Fields {
		line.Fields[i][1] = shorten(line.Fields[i][1])
	}
	encoded, _ := json.Marshal(line) // texts and a time always encode

	// After a flood, writing resumes only once the budget allows several lines in a row.
	budget := l.budget.Load()
	isRecovering := l.dropped.Load() > 0 && budget.Tokens() < 4*maxTextBytes
	if isRecovering || !budget.AllowN(time.Now(), len(encoded)) {
		l.dropped.Add(1)
		return
	}
	l.noteGap()
	if !l.write(encoded) {
		l.dropped.Add(1)
	}
}

func shorten(text string) string {
	if len(text) <= maxTextBytes {
		return text
	}
	return clip.Prefix(text, maxTextBytes) + fmt.Sprintf("... (%d bytes in all)", len(text))
}

func (l *Log) noteGap() {
	dropped := l.dropped.Swap(0)
	if dropped == 0 {
		return
	}
	encoded, _ := json.Marshal(logging.Line{ // texts and a time always encode
		Time: time.Now(), Level: "warn", Message: "lines are missing here, because they came too fast or the disk failed",
		Fields: [][2]string{{"count", strconv.FormatInt(dropped, 10)}},
	})
	if !l.write(encoded) {
		l.dropped.Add(dropped)
	}
}

// write appends a line as its number and its JSON. The line break comes first, so that a line which a
// crash has torn spoils no other.
func (l *Log) write(encoded []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.problem = l.openFile(); l.problem != nil {
		return false
	}

	var n int
	n, l.problem = fmt.Fprintf(l.file, "\n%d %s", l.last+1, encoded)
	l.size += int64(n)
	if l.problem != nil {
		return false
	}
	l.last++
	close(l.written)
	l.written = make(chan struct{})
	return true
}

// openFile makes sure that the newer file is open and has room.
func (l *Log) openFile() (err error) {
	newer := filepath.Join(l.dir, newerFile)
	if l.file != nil && l.size >= FileBytes {
		l.closeFile()
		if err := os.Rename(newer, filepath.Join(l.dir, olderFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	if l.file != nil {
		return nil
	}

	if l.file, err = os.OpenFile(newer, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err != nil {
		return err
	}
	status, err := l.file.Stat()
	if err == nil {
		l.size = status.Size()
	}
	return err
}

func (l *Log) closeFile() {
	if l.file != nil {
		_ = l.file.Close() // each write has reported its own error
		l.file = nil
	}
}
