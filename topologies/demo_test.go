package topologies

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// demo runs a demonstration as a program with a folder of its own for temporary files.
func demo(t *testing.T, out *os.File) (cmd *exec.Cmd, temporary string) {
	t.Helper()
	temporary = t.TempDir()
	cmd = exec.Command(os.Args[0], "demo", "-")
	cmd.Env = append(os.Environ(), "TMPDIR="+temporary, "TERM=xterm")
	cmd.Stderr = os.Stderr
	if out != nil {
		cmd.Stdin, cmd.Stdout = out, out
	}
	return cmd, temporary
}

// checkGone checks that no process still runs in the folder, and that it is empty.
func checkGone(t *testing.T, temporary string) {
	t.Helper()
	left, err := os.ReadDir(temporary)
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		if where, err := os.Readlink(link); err == nil && strings.HasPrefix(where, temporary) {
			t.Errorf("%s is still in %s", link, where)
		}
	}
}

// checkFurnished looks at hq of a running demo for its dashboards and yesterday's values.
func checkFurnished(t *testing.T, temporary string) error {
	t.Helper()
	dirs, _ := filepath.Glob(filepath.Join(temporary, "*", "network"))
	n, err := Open(Config{Dir: strings.Join(dirs, " ")})
	if err != nil {
		return err
	}
	defer n.Close()
	client, err := n.Client(t.Context(), "hq", "admin")
	if err != nil {
		return err
	}
	defer client.Close()
	const berlin = "/regions/north/sites/berlin"
	for _, path := range []string{
		"/dashboards/city", "/dashboards/pump", berlin + "/dashboards/waterworks", berlin + "/dashboards/waterworks/pump-hall",
		berlin + "/dashboards/station/station", "/regions/south/sites/paris/dashboards/air-handler/air-handler",
	} {
		if _, err := client.describe(t.Context(), model.MustPath(path)); err != nil {
			return err
		}
	}
	past, err := callAPI(t.Context(), client, client.History.History, &apiv1.HistoryRequest{
		Address: berlin + "/devices/meter:power", Until: model.TimeOf(time.Now().Add(-23 * time.Hour)).String(),
	})
	if err == nil && len(past.GetSamples()) != 30 {
		t.Errorf("the first hour of the day has %d samples, want 30", len(past.GetSamples()))
	}
	return err
}

// TestDemo: the city shows its sites, moving values and a sign-in link, and its first incident
// becomes an alert at hq.
func TestDemo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	cmd, temporary := demo(t, nil)
	cmd.Args[1] = "long-demo"
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var shown strings.Builder
	office := regexp.MustCompile(`access-002 +cpu \d(?s:.*)Air handler 1 +subscribed [1-9]`)
	for lines := bufio.NewScanner(out); !(strings.Contains(shown.String(), "Booster pump: bearing at") && office.MatchString(shown.String())) && lines.Scan(); {
		shown.WriteString(lines.Text() + "\n")
	}
	if err := checkFurnished(t, temporary); err != nil {
		t.Error(err)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended, which the checks below report
	_, _ = io.Copy(io.Discard, out)
	if err := cmd.Wait(); err != nil {
		t.Errorf("it ends with %v", err)
	}
	checkGone(t, temporary)
	for _, want := range []string{
		`^http://127\.0\.0\.1:\d+/#ticket=\S+$`, `^ +Oslo Lane tram depot +link up$`, `^ +critical +berlin .* Booster pump: bearing at \d+`, `^ +Syslog receiver +received [1-9]`,
		office.String(),
	} {
		if !regexp.MustCompile("(?m)" + want).MatchString(shown.String()) {
			t.Errorf("no line matches %s:\n%s", want, shown.String())
		}
	}
	flows := map[string]bool{}
	for _, match := range regexp.MustCompile(`Intake pump 1 +flow (\S+) m³/h`).FindAllStringSubmatch(shown.String(), -1) {
		flows[match[1]] = true
	}
	if len(flows) < 2 {
		t.Errorf("the flow stands still: %v", flows)
	}
}

// TestDemoOfAFile checks that without a terminal the demo prints five refreshes in which both probes'
// values change, and exits cleanly.
func TestDemoOfAFile(t *testing.T) {
	needs.Time(t)
	// Not parallel: it expects fresh values in each of five frames.
	cmd, temporary := demo(t, nil)
	cmd.Args[2] = "three-tier.yaml"
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	checkGone(t, temporary)
	if frames := regexp.MustCompile(`(?m)^three-tier, seen at hq .* \(\d of 5\)$`).FindAll(out, -1); len(frames) != 5 {
		t.Errorf("%d refreshes", len(frames))
	}
	if bytes.Contains(out, []byte("\x1b")) {
		t.Error("control sequences, and no terminal")
	}
	shown := regexp.MustCompile(`(?m)^ +cpu_percent +(\S+) % +(\S+) +(\S+)s  (\S+Z)$`).FindAllSubmatch(out, -1)
	if len(shown) != 10 {
		t.Fatalf("cpu_percent is shown %d times:\n%s", len(shown), out)
	}
	for probe := range 2 {
		times := map[string]bool{}
		for i := probe; i < len(shown); i += 2 {
			times[string(shown[i][4])] = true
			if string(shown[i][2]) != "good" {
				t.Errorf("quality: %s", shown[i][0])
			}
		}
		if len(times) < 3 {
			t.Errorf("probe %d: source times stand still: %v", probe, times)
		}
	}
}

// TestDemoTerminal checks that on a terminal the demo is redrawn until it is stopped, by any means.
func TestDemoTerminal(t *testing.T) {
	needs.Time(t)
	for _, end := range []struct {
		name string
		do   func(cmd *exec.Cmd, terminal *os.File) error
	}{
		{"Ctrl-C", func(_ *exec.Cmd, terminal *os.File) error { _, err := terminal.Write([]byte{3}); return err }},
		{"SIGTERM", func(cmd *exec.Cmd, _ *os.File) error { return cmd.Process.Signal(syscall.SIGTERM) }},
		{"closed terminal", func(_ *exec.Cmd, terminal *os.File) error { return terminal.Close() }},
	} {
		t.Run(end.name, func(t *testing.T) {
			t.Parallel()
			terminal, inside := openTerminal(t)
			cmd, temporary := demo(t, inside)
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			_ = inside.Close() // the program has it
			shown := &collector{}
			go func() { _, _ = io.Copy(shown, terminal) }()
			for until := time.Now().Add(90 * time.Second); strings.Count(shown.String(), "seen at hq") < 3; sleep(t.Context(), 20*time.Millisecond) {
				if time.Now().After(until) {
					t.Fatalf("it is not redrawn:\n%s", shown.String())
				}
			}
			began := time.Now()
			if err := end.do(cmd, terminal); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Wait(); err != nil {
				t.Errorf("it ends with %v", err)
			}
			if took := time.Since(began); took > 10*time.Second {
				t.Errorf("it took %s to end", took)
			}
			checkGone(t, temporary)
			text := shown.String()
			if !strings.Contains(text, enterAltScreen+home) || !strings.Contains(text, green) {
				t.Errorf("it does not look like a terminal's page: %.200q", text)
			}
			if !strings.Contains(text, "\nmeanwhile: banyan --net ") {
				t.Errorf("it does not tell, on a line of its own, how to look at it elsewhere: %.300q", text)
			}
			if end.name != "closed terminal" && !strings.Contains(text, leaveAltScreen) {
				t.Error("the terminal is not as it was before")
			}
		})
	}
}

// TestDemoEarlyEnd stops the demo while it is starting.
func TestDemoEarlyEnd(t *testing.T) {
	needs.Time(t)
	for _, after := range []time.Duration{50 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond} {
		t.Run(after.String(), func(t *testing.T) {
			t.Parallel()
			cmd, temporary := demo(t, nil)
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			sleep(t.Context(), after)
			if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			var exit *exec.ExitError
			if err := cmd.Wait(); err != nil && (!errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM) {
				t.Errorf("it ends with %v", err) // a signal kills it before its handler is installed
			}
			checkGone(t, temporary)
		})
	}
}

// TestDemoReaderLeaves: `banyan demo | head -3` cleans up as well.
func TestDemoReaderLeaves(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	cmd, temporary := demo(t, nil)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(out, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	_ = out.Close() // that is the test
	_ = cmd.Wait()  // a write error is an acceptable result
	checkGone(t, temporary)
}

type collector struct {
	mu   sync.Mutex // guards text
	text bytes.Buffer
}

func (c *collector) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.Write(p)
}

func (c *collector) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.String()
}

// openTerminal makes a pseudo-terminal, see pty(7).
func openTerminal(t *testing.T) (outside, inside *os.File) {
	t.Helper()
	outside, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no terminals here: %v", err)
	}
	var number, locked int32
	size := [4]uint16{50, 120}
	for request, with := range map[uintptr]unsafe.Pointer{
		syscall.TIOCSPTLCK: unsafe.Pointer(&locked), syscall.TIOCGPTN: unsafe.Pointer(&number), syscall.TIOCSWINSZ: unsafe.Pointer(&size),
	} {
		if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, outside.Fd(), request, uintptr(with)); errno != 0 {
			t.Fatal(errno)
		}
	}
	inside, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = outside.Close() }) // mostly it is closed already
	return outside, inside
}

func TestClip(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		line  string
		width int
		want  string
	}{
		{"abc", 3, "abc"}, {"abcd", 3, "abc"}, {"ärger", 2, "är"}, {green + "abc" + resetStyle, 3, green + "abc" + resetStyle},
		{green + "abcd" + resetStyle, 3, green + "abc" + resetStyle}, {"", 0, ""},
	} {
		if got := clip(test.line, test.width); got != test.want {
			t.Errorf("%q at %d: %q, want %q", test.line, test.width, got, test.want)
		}
	}
}
