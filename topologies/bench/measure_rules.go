package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
)

// The events per second that 1,000 rules evaluate on one CPU, with and without their index. The
// figure comes from the package's Go benchmark.
const wantedRuleRate = 100_000

type rulesResult struct{ indexed, unindexed float64 } // events a second

var ruleRateLine = regexp.MustCompile(`index=(true|false)\S*\s.*?([0-9.]+) events/s`)

func measureRules(ctx context.Context) (r *rulesResult, err error) {
	run := exec.CommandContext(ctx, "go", "test", "-run", "^$", "-bench", "Observe", "-benchtime", "3s", "-cpu", "1", "banyan/server/internal/events/rules")
	run.Stderr = os.Stderr
	out, err := run.Output()
	if err != nil {
		return nil, fmt.Errorf("the benchmark of rules, which needs the sources around: %w", err)
	}
	r = &rulesResult{}
	for _, found := range ruleRateLine.FindAllStringSubmatch(string(out), -1) {
		rate, _ := strconv.ParseFloat(found[2], 64)
		if found[1] == "true" {
			r.indexed = rate
		} else {
			r.unindexed = rate
		}
	}
	if r.indexed == 0 || r.unindexed == 0 {
		return nil, errors.New("the benchmark of rules says nothing")
	}
	return r, nil
}

func (r *rulesResult) report() {
	fmt.Printf("RULES  a thousand rules with 100,000 keys, on one processor: %.0f events/s; without their index %.0f/s (bar: %d/s): %s\n", r.indexed, r.unindexed, wantedRuleRate,
		verdictOf(r.indexed >= wantedRuleRate))
}
