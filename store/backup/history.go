package backup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// History is history.db, and the immutable block files in a folder beside it.
const (
	partHistory = "history.db"
	blockDir    = partHistory + "-blocks"

	maxBlockFiles = 1 << 18
	// maxBlockEntry bounds the bytes that a block file adds to the manifest.
	maxBlockEntry = 160
)

var blockFile = regexp.MustCompile(`^history\.db-blocks/[0-9a-f]{16}\.seg$`)

// historyParts copies the node's history into scratch, lists the files, and counts the block files in
// the header. A file with an unexpected name is listed too, so that the backup fails instead of
// silently omitting it.
func (s *Source) historyParts(ctx context.Context, scratch string, m *Manifest) ([]partSource, error) {
	database := filepath.Join(scratch, partHistory)
	if err := s.History(ctx, database); err != nil {
		return nil, err
	}
	var parts []partSource
	if _, err := os.Stat(database); err == nil {
		parts = append(parts, partSource{name: partHistory, file: database, copied: true})
	}

	if len(parts) > 0 && s.VerifyHistory != nil {
		problem, err := s.VerifyHistory(ctx, database)
		if err != nil {
			return nil, err
		}
		m.HistoryProblem = problem
	}

	entries, err := os.ReadDir(filepath.Join(scratch, blockDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		name := blockDir + "/" + entry.Name()
		parts = append(parts, partSource{name: name, file: filepath.Join(scratch, name), linked: true})
		m.BlockFiles++
		m.BlockBytes += info.Size()
	}
	return parts, nil
}

// checkBlocks compares the block files of a manifest with its header.
func (m *Manifest) checkBlocks() error {
	files, size, database := 0, int64(0), false
	for _, p := range m.Parts {
		database = database || p.Name == partHistory
		if blockFile.MatchString(p.Name) {
			files++
			size += p.Size
		}
	}

	switch {
	case files != m.BlockFiles || size != m.BlockBytes:
		return damaged("its header does not match the block files that it lists")
	case files > 0 && !database:
		return damaged("it has block files, but no " + partHistory)
	}
	return nil
}
