package main

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// TestDocs runs the examples in the documentation: each page from top to bottom, in its own shell
// and on its own network, where every port is free.
//
//   - In a `console` block, each line that begins with "$ " is a command. The lines up to the next
//     one are its expected output, where "..." matches any text, or any lines if it stands alone.
//     The command must succeed, unless an output line begins with "banyan:".
//   - A block labelled with a language and a file name (`yaml meter.yaml`) creates that file.
//   - A comment that begins with "test" holds commands that readers need not see.
func TestDocs(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	err := filepath.WalkDir("../../docs", func(page string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "networks": // TestHeavyReferenceNetworks runs these
			return fs.SkipDir
		case filepath.Ext(page) == ".md" && !slices.Contains(firstSteps, page):
			runPage(t, page)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

var firstSteps = []string{"../../docs/guides/getting-started.md", "../../docs/guides/remote-site.md"}

// TestGettingStarted runs the pages that are part of the gate: a first node, and a link to a second.
func TestGettingStarted(t *testing.T) {
	t.Parallel()
	for _, page := range firstSteps {
		if !runPage(t, page) {
			t.Errorf("%s has no examples", page)
		}
	}
}

// runPage starts a parallel subtest for a page's examples, and reports whether it has any.
func runPage(t *testing.T, page string) bool {
	source, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return runExamples(t, page, string(source))
}

func runExamples(t *testing.T, page, source string) bool {
	steps := stepsOf(source)
	if len(steps) == 0 {
		return false
	}

	t.Run(strings.TrimSuffix(filepath.Base(page), ".md"), func(t *testing.T) {
		t.Parallel()
		sh := startShell(t)
		for _, s := range steps {
			if !sh.do(t, s) {
				t.Fatalf("%s:%d: the page does not go on from here", page, s.line)
			}
		}
	})
	return true
}

// step is a command on a page, or a file to write.
type step struct {
	line    int
	command string
	prints  []string
	checked bool   // what it prints is compared
	file    string // to be written instead
	content string
}

// showsError reports whether the command is expected to fail. A hint can follow the error.
func (s step) showsError() bool {
	return slices.ContainsFunc(s.prints, func(line string) bool { return strings.HasPrefix(line, "banyan:") })
}

// stepsOf reads a page.
func stepsOf(page string) []step {
	var steps []step
	var hidden, block []string
	form := "" // of the block that is read; "hidden" within a comment
	begun := 0
	for i, line := range strings.Split(page, "\n") {
		switch {
		case form == "" && strings.HasPrefix(line, "<!-- test"):
			form, begun, hidden = "hidden", i+1, nil
		case form == "hidden" && strings.HasPrefix(line, "-->"):
			steps = append(steps, step{line: begun, command: strings.Join(hidden, "\n")})
			form = ""
		case form == "hidden":
			hidden = append(hidden, line)
		case form == "" && strings.HasPrefix(line, "```"):
			form, begun, block = strings.TrimPrefix(line, "```")+" ", i+1, nil
		case form != "" && strings.HasPrefix(line, "```"):
			language, file, _ := strings.Cut(strings.TrimSpace(form), " ")
			if language == "console" {
				steps = append(steps, commands(block, begun)...)
			} else if file != "" {
				steps = append(steps, step{line: begun, file: file, content: strings.Join(block, "\n") + "\n"})
			}
			form = ""
		case form != "":
			block = append(block, line)
		}
	}
	return steps
}

// commands are those of a console block.
func commands(block []string, begun int) []step {
	var steps []step
	for i, line := range block {
		if command, is := strings.CutPrefix(line, "$ "); is {
			steps = append(steps, step{line: begun + i + 1, command: command, checked: true})
			continue
		}
		if len(steps) == 0 {
			continue
		}
		last := &steps[len(steps)-1]
		if strings.HasSuffix(last.command, "\\") && len(last.prints) == 0 {
			last.command += "\n" + line
			continue
		}
		last.prints = append(last.prints, line)
	}
	return steps
}

// shell is a bash in namespaces of its own: its processes end with it.
type shell struct {
	in  io.Writer
	out *bufio.Reader
}

func startShell(t *testing.T) *shell {
	t.Helper()
	needs.Program(t, "ip")
	dir := t.TempDir()
	program, err := exec.LookPath("banyan") // TestMain's copy: a link would lead to the tests, and those are what its nodes would run
	if err != nil {
		t.Fatal(err)
	}
	run := []string{"unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash", "--noprofile", "--norc"}
	if os.Geteuid() != 0 {
		run = append([]string{"unshare", "--user", "--map-root-user"}, run[1:]...)
	}
	bash := exec.Command(run[0], run[1:]...)
	bash.Dir = dir
	bash.Env = []string{
		"HOME=" + dir, "PATH=" + filepath.Dir(program) + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "BANYAN_CONFIG=" + filepath.Join(dir, "config"), "TERM=dumb", "LC_ALL=C.UTF-8",
		"GORACE=" + os.Getenv("GORACE"),
	}
	in, err := bash.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	bash.Stdout, bash.Stderr = write, write
	if err := bash.Start(); err != nil {
		t.Fatalf("a shell in namespaces of its own, by unshare of the package util-linux: %v", err)
	}
	_ = write.Close()
	t.Cleanup(func() {
		// The shell exits at the end of its input, and unshare only once the namespace is empty.
		// Killing unshare would leave nodes writing to the folder while it is being removed.
		_ = in.Close()
		_ = bash.Wait()
		_ = out.Close()
	})
	s := &shell{in: in, out: bufio.NewReader(out)}
	s.do(t, step{command: "ip link set lo up"})
	return s
}

const endMark = "--- end of the command ---"

// do runs one step and compares its output.
func (s *shell) do(t *testing.T, step step) bool {
	t.Helper()
	if step.file != "" {
		step.command = fmt.Sprintf("mkdir -p \"$(dirname '%s')\"; cat >'%s' <<'END OF FILE'\n%sEND OF FILE", step.file, step.file, step.content)
	}
	if _, err := fmt.Fprintf(s.in, "{ %s\n} </dev/null; code=$?; echo; echo '%s' $code\n", step.command, endMark); err != nil {
		t.Fatal(err)
	}
	printed, code := s.read(t, step)
	fails := step.checked && step.showsError()
	if (code != "0") != fails {
		t.Errorf("line %d: %s\nended with %s and printed\n%s", step.line, step.command, code, printed)
		return false
	}
	if step.checked && !matches(step.prints, printed) {
		t.Errorf("line %d: %s\nprinted\n%s\nthe page says\n%s", step.line, step.command, printed, strings.Join(step.prints, "\n"))
	}
	return true
}

func (s *shell) read(t *testing.T, step step) (printed, code string) {
	t.Helper()
	late := time.AfterFunc(2*time.Minute, func() { panic("line " + fmt.Sprint(step.line) + " of a page does not end: " + step.command) })
	defer late.Stop()
	var lines []string
	for {
		line, err := s.out.ReadString('\n')
		if err != nil {
			t.Fatalf("line %d: %s\nended the shell (%v) and printed\n%s", step.line, step.command, err, strings.Join(lines, "\n"))
		}
		line = strings.TrimRight(line, " \n")
		if end, is := strings.CutPrefix(line, endMark+" "); is {
			return strings.TrimRight(strings.Join(lines, "\n"), "\n"), end
		}
		lines = append(lines, line)
	}
}

// matches compares what was printed with what a page says.
func matches(want []string, printed string) bool {
	var pattern strings.Builder
	pattern.WriteString(`\A`)
	for _, line := range want {
		line = strings.TrimRight(line, " ")
		if line == "..." {
			pattern.WriteString(`(?:.*\n)*?`)
			continue
		}
		parts := strings.Split(line, "...")
		for i := range parts {
			// Column widths depend on their contents.
			parts[i] = regexp.MustCompile(`\\? {2,}`).ReplaceAllString(regexp.QuoteMeta(parts[i]), ` {2,}`)
		}
		pattern.WriteString(strings.Join(parts, ".*") + `\n`)
	}
	pattern.WriteString(`\z`)
	if printed != "" {
		printed += "\n"
	}
	return regexp.MustCompile(pattern.String()).MatchString(printed)
}

func TestDocsMatch(t *testing.T) {
	for _, c := range []struct {
		want    string
		printed string
		fits    bool
	}{
		{"12.5 %  good  ...", "12.5 %  good  0.3s", true}, {"12.5 %  good  ...", "13 %  good  0.3s", false}, {"a\n...\nd", "a\nb\nc\nd", true}, {"a\n...\nd", "a\nd", true},
		{"a", "a\nb", false}, {"", "", true}, {"", "x", false}, {"a  b", "a      b", true}, {"a  b", "a b", false}, {"...", "", true},
	} {
		var want []string
		if c.want != "" {
			want = strings.Split(c.want, "\n")
		}
		if got := matches(want, c.printed); got != c.fits {
			t.Errorf("%q fits %q: %v", c.printed, c.want, got)
		}
	}
}
