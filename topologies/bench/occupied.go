package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
)

// occupiedIn returns the size of an SQLite database without its free pages and its write-ahead log,
// both of which grow at first and are then reused. The node locks other connections out, so this reads
// the newest header from the files (https://sqlite.org/fileformat2.html).
func occupiedIn(name string) (float64, error) {
	const databaseHeader, logHeader, frameHeader = 100, 32, 24
	log, err := os.ReadFile(name + "-wal")
	if err != nil {
		return 0, err
	}
	file, err := os.Open(name)
	if err != nil {
		return 0, err
	}
	header := make([]byte, databaseHeader)
	_, err = file.ReadAt(header, 0)
	if err := errors.Join(err, file.Close()); err != nil {
		return 0, err
	}

	pageSize := int(binary.BigEndian.Uint16(header[16:]))
	for at := logHeader; at+frameHeader+pageSize <= len(log); at += frameHeader + pageSize {
		frame := log[at:]
		current := bytes.Equal(frame[8:16], log[16:24]) // the salt changes when the log is reused
		if page := binary.BigEndian.Uint32(frame); current && page == 1 {
			header = frame[frameHeader:]
		}
	}

	pages := binary.BigEndian.Uint32(header[28:])
	free := binary.BigEndian.Uint32(header[36:])
	return float64(pages-free) * float64(pageSize), nil
}
