package auth

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"

	"banyan/internal/sys/atomicfile"
)

// The end of a session cannot be committed while the disk is full, so a restart would resume it. Meanwhile it
// is noted in a file of fixed size, which is overwritten in place and so needs no free space.
const (
	endedFile  = "sessions.ended"
	endedBytes = 4096
	// endedWidth is how much of a session's key identifies it there.
	endedWidth = 16
)

// allEnded stands for all sessions, when more have ended than the file holds.
var allEnded = bytes.Repeat([]byte("*"), endedWidth)

// endedSessions is the content of endedFile.
type endedSessions struct {
	path    string
	content []byte
}

// load reads the file, or reserves its space.
func (e *endedSessions) load(path string) error {
	e.path = path
	var err error
	e.content, err = os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		e.content = make([]byte, endedBytes)
		_ = atomicfile.Replace(path, e.content, 0o600) // a full disk must not keep the node from starting
		return nil
	}
	return err
}

func (e *endedSessions) has(key string) bool {
	for entry := range slices.Chunk(e.content, endedWidth) {
		if bytes.Equal(entry, allEnded) || bytes.HasPrefix([]byte(key), entry) {
			return true
		}
	}
	return false
}

// store makes the file list the keys of the sessions whose end is not committed.
func (e *endedSessions) store(keys []string) error {
	content := make([]byte, endedBytes)
	if len(keys) > endedBytes/endedWidth {
		keys = []string{string(allEnded)}
	}
	for i, key := range slices.Sorted(slices.Values(keys)) {
		copy(content[i*endedWidth:][:endedWidth], key)
	}
	if bytes.Equal(content, e.content) {
		return nil
	}

	file, err := os.OpenFile(e.path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.Write(content); err != nil {
		return err
	}
	if err := atomicfile.Sync(file); err != nil {
		return err
	}
	e.content = content
	return nil
}
