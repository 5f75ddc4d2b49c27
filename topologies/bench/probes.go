package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"banyan/topologies"

	"github.com/hashicorp/go-hclog"
)

// probesResponse is a response of the probes' process: how long the command took, and how many links are
// up.
type probesResponse struct {
	Up   int
	Took time.Duration
}

// runProbes runs lightweight probes. It reads one token per probe and joins, and then executes input
// lines: "up" waits until all are linked, and "cut" resets all connections and waits again.
func runProbes(o *options) error {
	stopProfile, err := profileTo(o.profile, "probes")
	if err != nil {
		return err
	}
	defer stopProfile()
	commands := bufio.NewScanner(os.Stdin)
	commands.Buffer(nil, 64<<20)
	if !commands.Scan() {
		return errors.New("there are no tokens")
	}
	var tokens []string
	if err := json.Unmarshal(commands.Bytes(), &tokens); err != nil {
		return err
	}
	probes, err := topologies.JoinProbes(context.Background(), topologies.ProbesConfig{
		Dir: o.dir, Tokens: tokens, Contexts: o.contexts, Logger: hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: os.Stderr}),
	})
	if err != nil {
		return err
	}
	defer probes.Close()
	out := json.NewEncoder(os.Stdout)
	if err := out.Encode(probesResponse{}); err != nil {
		return err
	}
	lines := make(chan string)
	go func() {
		defer close(lines)
		for commands.Scan() {
			lines <- commands.Text()
		}
	}()
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	for {
		select {
		case line, more := <-lines:
			if !more {
				return nil // the parent has exited
			}
			if err := executeCommand(line, len(tokens), probes, out); err != nil {
				return err
			}
		case <-end:
			return nil
		}
	}
}

// probesTimeout is how long all probes may take to be linked.
const probesTimeout = 150 * time.Second

// executeCommand executes "up" or "cut", and writes the response once all probes are linked.
func executeCommand(line string, count int, probes *topologies.Probes, out *json.Encoder) error {
	began, since := time.Now(), time.Time{}
	if line == "cut" {
		since = began
		probes.Cut()
	}
	for up := probes.Up(since); up < count; up = probes.Up(since) {
		if time.Since(began) > probesTimeout {
			return fmt.Errorf("after %s %d of %d probes are linked", probesTimeout, up, count)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return out.Encode(probesResponse{count, time.Since(began)})
}
