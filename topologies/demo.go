package topologies

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
)

//go:embed demo-city.yaml
var demoCity []byte

// DemoConfig configures Demo.
type DemoConfig struct {
	// Config configures the network. If Dir is empty, a temporary directory is used and removed at
	// the end; otherwise the data stays in Dir. Detach is ignored.
	Config
	// File is the topology. If it is empty, the built-in city is used, in which something goes wrong
	// every 40 s.
	File string
	// Node is the node whose tree is shown; the first one of the file when empty.
	Node string
	// Out receives the tree. A terminal is redrawn until the demo ends; any other output gets
	// Refreshes frames.
	Out io.Writer
	// Program is this program's name in the command that the demo suggests; "banyan" when empty.
	Program string
	// Every is the refresh interval, default 1 s. Refreshes is the number of frames without a
	// terminal, default 5.
	Every     time.Duration
	Refreshes int

	keep bool // keep the data after the demo
}

func (c *DemoConfig) validate() error {
	if c.Out == nil {
		c.Out = os.Stdout
	}
	if c.Program == "" {
		c.Program = "banyan"
	}
	if c.Every == 0 {
		c.Every = time.Second
	}
	if c.Refreshes == 0 {
		c.Refreshes = 5
	}
	c.Detach = false
	if c.Progress == nil {
		c.Progress = func(line string) { _, _ = fmt.Fprintln(c.Out, line) } // if the reader has left, the demo ends soon anyway
	}
	return nil
}

// Demo starts a network and shows one node's view of it. It runs until ctx ends, or until SIGINT,
// SIGTERM or SIGHUP; without a terminal it ends by itself. All of these are clean exits that leave
// no process, port or temporary directory behind.
func Demo(ctx context.Context, cfg DemoConfig) (err error) {
	if err := cfg.validate(); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	// Turn SIGPIPE into a write error, so that the demo can clean up if its reader leaves.
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	defer signal.Stop(pipes)

	file, tidy, err := cfg.prepareDir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, tidy()) }()
	n, err := Up(ctx, cfg.Config, file)
	if err != nil {
		if ctx.Err() != nil {
			err = nil
		}
		return errors.Join(err, cfg.cleanUpFailedStart())
	}
	defer n.Close()
	err = cfg.show(ctx, n)
	if ctx.Err() != nil {
		err = nil
	}
	return errors.Join(err, n.Down(context.WithoutCancel(ctx), cfg.keep))
}

// prepareDir chooses the directory and the topology file. cleanUp removes the temporary ones.
func (c *DemoConfig) prepareDir() (file string, cleanUp func() error, err error) {
	base, err := os.MkdirTemp("", "banyan-demo-")
	if err != nil {
		return "", nil, err
	}
	cleanUp = func() error { return os.RemoveAll(base) }
	c.keep = c.Dir != ""
	if !c.keep {
		c.Dir = filepath.Join(base, "network")
	}
	if c.File != "" {
		return c.File, cleanUp, nil
	}
	file = filepath.Join(base, "demo-city.yaml")
	if err := os.WriteFile(file, demoCity, 0o600); err != nil {
		return "", nil, errors.Join(err, cleanUp())
	}
	return file, cleanUp, nil
}

// cleanUpFailedStart cleans up after a failed Up.
func (c *DemoConfig) cleanUpFailedStart() error {
	n, err := Open(c.Config)
	if model.KindOf(err) == model.KindNotFound {
		return nil // nothing was created
	}
	if err != nil {
		return err
	}
	defer n.Close()
	return n.Down(context.Background(), c.keep)
}

// show draws the tree until ctx ends or the last frame is written.
func (c *DemoConfig) show(ctx context.Context, n *Network) error {
	node := c.Node
	if node == "" {
		node = n.topology.Names()[0]
	}
	client, err := n.Client(ctx, node, server.AdminName)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := c.awaitFirstPolls(ctx, client); err != nil {
		return err
	}
	console, err := n.consoleLink(ctx, node)
	if err != nil {
		return err
	}
	screen := newScreen(c.Out)
	defer screen.close()
	draw := func(ctx context.Context, head string) error {
		tree, err := readBranch(ctx, client, model.Root, &apiv1.Entry{Parent: true})
		if err != nil {
			return err
		}
		return screen.draw(head, tree)
	}
	if c.File == "" {
		if err := seedDemo(ctx, n); err != nil {
			return err
		}
		if err := shareRecoveryKey(ctx, n); err != nil {
			return err
		}
		stopOnCall, err := setUpOnCall(ctx, n)
		if err != nil {
			return err
		}
		defer stopOnCall()
		draw = overview{client: client, screen: screen}.draw
		stop, err := startIncidents(ctx, n)
		if err != nil {
			return err
		}
		defer stop()
		closeOffice, err := openOffice(ctx, n)
		if err != nil {
			return err
		}
		defer closeOffice()
	}
	ticker := time.NewTicker(c.Every)
	defer ticker.Stop()
	for shown := 1; ; shown++ {
		head := fmt.Sprintf("%s, seen at %s  %s", n.topology.Name, node, time.Now().UTC().Format(time.RFC3339))
		if screen.terminal {
			// The hint gets its own line, because a window of 80 columns would cut it off.
			head += "  (Ctrl-C ends it)\nmeanwhile: " + c.Program + " --net " + n.cfg.Dir + " --node " + node + " tree"
		} else {
			head += fmt.Sprintf("  (%d of %d)", shown, c.Refreshes)
		}
		if console != "" {
			head += "\nconsole, signs in once:\n" + console
		}
		err := draw(ctx, head)
		if screen.terminal && errors.Is(err, syscall.EIO) {
			return nil // the terminal was closed, and SIGHUP has not arrived yet
		}
		if err != nil || !screen.terminal && shown >= c.Refreshes {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// firstPollTimeout is how long the first frame waits for the devices' first polls.
const firstPollTimeout = 3 * time.Second

func (c *DemoConfig) awaitFirstPolls(ctx context.Context, client *Client) error {
	for until := time.Now().Add(firstPollTimeout); ctx.Err() == nil && time.Now().Before(until); sleep(ctx, linkPollInterval) {
		tree, err := readBranch(ctx, client, model.Root, &apiv1.Entry{Parent: true})
		if err != nil || !tree.hasUnpolledDevice() {
			return err
		}
	}
	return nil
}

// draw shows a tree below head. On a terminal it shows as much as fits.
func (s *screen) draw(head string, tree *branch) error {
	now := time.Now()
	width, height := s.size()
	heads := append(strings.Split(head, "\n"), "")
	rows := flatten(nonTerminalDetail.prune(tree), 0, nonTerminalDetail.variables, now)
	for i := 0; s.terminal && i < len(details); i++ {
		rows = flatten(details[i].prune(tree), 0, details[i].variables, now)
		if len(rows)+len(heads) <= height {
			break
		}
	}
	lines := s.lines(rows)
	if left := len(lines) + len(heads) - height; s.terminal && left > 0 {
		lines = append(lines[:max(height-len(heads)-1, 0)], fmt.Sprintf("and %d more lines, on a taller window", left+1))
	}
	return s.frame(append(heads, lines...), width)
}

// lines aligns rows and colours them.
func (s *screen) lines(rows []row) []string {
	var name, value, quality, age int
	for _, r := range rows {
		name = max(name, 2*r.indent+len(r.name))
		if r.quality != "" {
			value = max(value, len([]rune(r.value)))
			quality = max(quality, len(r.quality))
			age = max(age, len(r.age))
		}
	}
	lines := make([]string, len(rows))
	for i, r := range rows {
		text := strings.Repeat("  ", r.indent) + r.name
		if r.quality == "" {
			lines[i] = s.paint(bold, text) + " " + s.paint(dim, r.value)
			continue
		}
		colour := green
		switch {
		case strings.HasPrefix(r.quality, "uncertain"):
			colour = yellow
		case strings.HasPrefix(r.quality, "bad"):
			colour = red
		}
		lines[i] = fmt.Sprintf("%s  %s  %s  %*s  %s", pad(text, name), pad(r.value, value), s.paint(colour, pad(r.quality, quality)), age, r.age, s.paint(dim, r.source))
	}
	return lines
}

func pad(text string, width int) string {
	return text + strings.Repeat(" ", max(width-len([]rune(text)), 0))
}
