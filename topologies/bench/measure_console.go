package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// consoleResult is the lines that console/tests/bench.ts prints.
type consoleResult []string

// measureConsole runs the measurements that need a browser. They are written in TypeScript, beside
// the console's stories, and run from the root of the checkout.
func measureConsole(ctx context.Context, _ *options) (consoleResult, error) {
	printed, err := exec.CommandContext(ctx, "make", "--silent", "console-bench").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("make console-bench: %w\n%s", err, printed)
	}
	var result consoleResult
	for line := range strings.Lines(string(printed)) {
		if strings.HasPrefix(line, "P9 ") {
			result = append(result, line)
		}
	}
	return result, nil
}

func (r consoleResult) report() { fmt.Print(strings.Join(r, "")) }
