package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"banyan/internal/testplan"
)

// recordsFolder has a file for each suite, so that runs of different suites merge cleanly.
const recordsFolder = "tools/records"

type result string

const (
	passed  result = "passed"
	failed  result = "failed"
	skipped result = "skipped" // nothing failed, but some or all of the suite did not run
)

// record is the last run of a suite. A suite that never ran has only its name.
type record struct {
	suite   string
	Commit  string    `json:"commit"`
	Result  result    `json:"result"`
	Started time.Time `json:"started"`
	Seconds int       `json:"seconds"`
	Seed    string    `json:"seed"`
	Notes   []string  `json:"notes,omitempty"`
}

func (r record) file() string { return filepath.Join(recordsFolder, r.suite+".json") }

// write stores the record. It refuses to replace a failure with a skip, which proves nothing.
func (r record) write() error {
	if last, err := lastRecord(r.suite); err == nil && last.Result == failed && r.Result == skipped {
		return fmt.Errorf("FAILED suite %s: its last failure stands until it runs without skips", r.suite)
	}

	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(recordsFolder, 0o750), os.WriteFile(r.file(), append(text, '\n'), 0o644))
}

func lastRecord(suite string) (record, error) {
	r := record{suite: suite}
	text, err := os.ReadFile(r.file())
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, fmt.Errorf("reading %s: %w", r.file(), err)
	}
	return r, nil
}

func readRecords(plan testplan.Plan) ([]record, error) {
	var records []record
	for _, suite := range plan.Suites {
		r, err := lastRecord(suite.Name)
		if err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, nil
}
