package syslog

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// TestRealData reads real logs, of which somebody else has written down what each line says. DATA, a folder, comes from `make realdata`.
func TestRealData(t *testing.T) {
	needs.Time(t)
	data := os.Getenv("BANYAN_REALDATA")
	if data == "" {
		t.Skip("it is run by make realdata DATA=folder")
	}
	if below := filepath.Join(data, "logs"); isFolder(below) {
		data = below
	}
	compareLog(t, filepath.Join(data, "Linux_2k.log"), "Level", "PID")
	compareLog(t, filepath.Join(data, "OpenSSH_2k.log"), "Component", "Pid")
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// compareLog compares a log with the table beside it. What the columns of host and process are called differs.
func compareLog(t *testing.T, log, host, process string) {
	t.Helper()
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(log + "_structured.csv")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimRight(string(text), "\r\n"), "\n")
	if len(lines) != len(rows)-1 {
		t.Fatalf("%s has %d lines, and the table %d", log, len(lines), len(rows)-1)
	}
	unparsed, other := 0, 0
	for i, line := range lines {
		e, understood := Parser{Zone: time.UTC}.Parse([]byte(line), sender, seen)
		if !understood {
			unparsed++
		}
		column := func(name string) string { return strings.TrimSpace(rows[i+1][slices.Index(rows[0], name)]) }
		app := "sshd"
		if host != "Component" {
			app = column("Component")
		}
		got := [...]string{e.Source, fieldOf(e, fieldAppName), fieldOf(e, fieldProcID), strings.TrimSpace(e.Message)}
		if want := [...]string{column(host), app, column(process), column("Content")}; got != want {
			other++
			if other <= 20 {
				t.Logf("%q\n says      %q\n the table %q", line, got, want)
			}
		}
	}
	t.Logf("%s: %d lines, %d not parsed (%.1f%%), %d with something else than in the table", filepath.Base(log), len(lines),
		unparsed, 100*float64(unparsed)/float64(len(lines)), other)
	if 200*max(unparsed, other) > len(lines) { // there are tags with a blank in them
		t.Errorf("%s: that is more than 0.5%%", log)
	}
}
