package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// failuresFolder has the output of each failure. No run empties it, since a rare failure may not come again.
const failuresFolder = "bin/failures"

var unfitForFileNames = regexp.MustCompile(`[^\w.]+`)

// saveOutput stores the output of what failed in a new file, and prints a line that names it.
func saveOutput(out io.Writer, what, seed string, output []byte) {
	file, err := writeOutput(what, fmt.Appendf(nil, "%s, with BANYAN_SEED=%s\n\n%s", what, seed, output))
	if err != nil {
		fmt.Fprintf(out, "WARNING the output of %s was not kept: %v\n", what, err)
		return
	}
	fmt.Fprintf(out, "OUTPUT of %s: %s\n", what, file)
}

func writeOutput(what string, text []byte) (name string, err error) {
	folder, err := filepath.Abs(failuresFolder)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return "", err
	}

	pattern := time.Now().UTC().Format("20060102T150405Z") + "-" + unfitForFileNames.ReplaceAllString(what, "-") + "-*.log"
	file, err := os.CreateTemp(folder, pattern)
	if err != nil {
		return "", err
	}
	if _, err := file.Write(text); err != nil {
		_ = file.Close()
		return "", err
	}
	return file.Name(), file.Close()
}
