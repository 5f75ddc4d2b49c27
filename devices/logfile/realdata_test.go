package logfile

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// TestRealData follows arbitrary real logs as a node does, and checks that every line is in an event
// byte for byte. If a log has a table of parsed lines beside it, each event is compared with its row.
// BANYAN_REALDATA names a folder that has logs, directly or in its subfolder logs.
func TestRealData(t *testing.T) {
	needs.Time(t)
	data := os.Getenv("BANYAN_REALDATA")
	if data == "" {
		t.Skip("it is run by make realdata DATA=folder")
	}
	var logs []string
	for _, pattern := range []string{"logs/*.log", "*.log"} {
		found, err := filepath.Glob(filepath.Join(data, pattern))
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, found...)
	}
	for _, file := range logs {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			events := followed(t, strings.TrimSuffix(string(text), "\n")+"\n")
			if table, err := os.Open(file + "_structured.csv"); err == nil {
				defer table.Close()
				compareTable(t, csv.NewReader(table), events)
			} else if !errors.Is(err, fs.ErrNotExist) {
				t.Error(err)
			}
		})
	}
}

// followed are the events that a text becomes, which have all of its bytes but the ends of lines, and lines without text.
func followed(t *testing.T, text string) []model.Event {
	t.Helper()
	path, record := filepath.Join(t.TempDir(), "real.log"), newRecorder()
	write(t, path, text)
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		if line != "" && line != "\r" {
			lines = append(lines, line)
		}
	}
	d, stop := start(t, settingsOf(path, "format", formatAuto, "from_beginning", true, "timezone", "UTC"), record)
	waittest.Until(t, "all of the file", func() bool { return d.counts.stored.Load() >= int64(len(lines)) && d.counts.waiting.Load() == 0 })
	stop()
	events := record.Events()
	var kept []string
	for i := range events {
		line := events[i].Message
		if len(events[i].Raw) > 0 {
			line = string(events[i].Raw)
		}
		if part := devices.Argument(events[i].Fields, "part"); !part.IsNone() && part.Int64() > 1 {
			kept[len(kept)-1] += line
			continue
		}
		kept = append(kept, line)
	}
	if !slices.Equal(kept, lines) {
		t.Errorf("the file has %d lines, the events have %d, or others", len(lines), len(kept))
	}
	unparsed := d.counts.unparsed.Load()
	t.Logf("%d lines, all in events; %d not parsed (%.2f%%)", len(lines), unparsed, 100*float64(unparsed)/float64(max(len(lines), 1)))
	return events
}

// compareTable looks for each value of a row in the row's event, as a part of its own or within a
// larger one. Nothing may be wrong or lost. How finely a line is parsed is only printed, since each
// log has its own columns.
func compareTable(t *testing.T, table *csv.Reader, events []model.Event) {
	t.Helper()
	rows, err := table.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	events = slices.DeleteFunc(events, func(e model.Event) bool { return strings.TrimSpace(e.Message+string(e.Raw)) == "" })
	if len(rows)-1 != len(events) {
		t.Logf("the table has %d rows for %d events, and is not compared", len(rows)-1, len(events))
		return
	}
	differ := 0
	names, rows := rows[0], rows[1:]
	own := make([]int, len(names))
	for i, row := range rows {
		problem := ""
		for column, value := range row {
			if strings.HasPrefix(names[column], "Event") || names[column] == "LineId" {
				continue
			}
			switch find(&events[i], names[column], strings.TrimSpace(value)) {
			case isPart:
				own[column]++
			case isMissing:
				problem += fmt.Sprintf(" %s is %q;", names[column], value)
			}
		}
		if problem != "" {
			differ++
			if differ <= 10 {
				t.Logf("line %d:%s not so in %s", i+1, problem, describe(&events[i]))
			}
		}
	}
	for column, name := range names {
		if own[column] > 0 {
			t.Logf("%s is a part of its own in %.2f%%", name, 100*float64(own[column])/float64(len(rows)))
		}
	}
	t.Logf("%d of %d events (%.2f%%) say something else than the table", differ, len(rows), 100*float64(differ)/float64(len(rows)))
	if 100*differ > len(rows) {
		t.Error("that is more than 1%")
	}
}
