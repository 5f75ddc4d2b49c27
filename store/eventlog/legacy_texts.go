package eventlog

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// removeTexts removes the files in which releases up to 0.3.0 stored their full-text indexes.
func (l *Log) removeTexts() error {
	names, err := filepath.Glob(filepath.Join(l.dir, "*.text*"))
	if err != nil {
		return err
	}
	for _, name := range names {
		of, _, _ := strings.Cut(filepath.Base(name), ".")
		if _, err := strconv.ParseUint(of, 10, 63); err != nil {
			continue
		}
		if err := os.Remove(name); err != nil {
			return err
		}
	}
	return nil
}
