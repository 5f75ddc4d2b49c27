package sourcetest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// helpers are the jobs that have one implementation below internal, with what a copy looks like.
var helpers = []struct {
	use     string
	word    string // occurs in every match, and is much faster to find
	copy    *regexp.Regexp
	example string   // of a copy
	except  []string // folders
}{
	{
		use: "internal/net/httpclient", word: "http.", copy: regexp.MustCompile(`\bhttp\.(Transport\{|DefaultTransport\b|DefaultClient\b)`),
		example: "t := &http.Transport{}",
		except:  []string{"topologies/bench", "topologies/hostile", "internal/net/tunnel"}, // load generators, malformed clients, and a transport over calls
	},
	{
		use: "internal/invalid", word: "invalid", copy: regexp.MustCompile(`\bfunc invalid\(`),
		example: "func invalid(detail string) error {",
	},
	{
		use: "internal/backoff", word: "min(",
		copy:    regexp.MustCompile(`(?i)min\((max\()?2 ?\* ?[\w.]*(pause|wait|backoff|retry|delay)|(pause|backoff|delay|second)[\w()]* ?<< ?min\(`),
		example: "pause = min(2*pause, lastPause)",
		except:  []string{"devices/snmp", "internal/command", "internal/testing/waittest"}, // they space requests or polls, and retry nothing
	},
	{
		use: "internal/text/clip", word: "ToValidUTF8", copy: regexp.MustCompile(`ToValidUTF8\(\w+\[:.*\], ""\)`),
		example: `strings.ToValidUTF8(text[:limit], "")`,
	},
	{
		use: "internal/net/capool", word: "AppendCertsFromPEM", copy: regexp.MustCompile(`AppendCertsFromPEM\(\[\]byte\(`),
		example: "pool.AppendCertsFromPEM([]byte(ca))",
	},
	{
		use: "internal/schedule", word: `"tue`, copy: regexp.MustCompile(`"mon(day)?", "tue`),
		example: `[]string{"sun", "mon", "tue"}`,
	},
	{
		use: "internal/text/severity", word: `"fatal"`, copy: regexp.MustCompile(`"fatal": +(\{?model\.Severity|"critical")`),
		example: `"fatal": model.SeverityCritical,`,
	},
}

// TestOneOfEachHelper keeps copies out: they start alike, and then accept different input or miss a fix.
func TestOneOfEachHelper(t *testing.T) {
	for _, h := range helpers {
		if !h.copy.MatchString(h.example) || !strings.Contains(h.example, h.word) {
			t.Errorf("the rule for %s misses %s", h.use, h.example)
		}
	}
	for _, file := range readModule(t) {
		if file.test || file.generated {
			continue
		}
		source, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file.path)))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(source)) {
			for _, h := range helpers {
				if !strings.Contains(line, h.word) || !h.copy.MatchString(line) {
					continue
				}
				if file.dir != h.use && !slices.Contains(h.except, file.dir) {
					t.Errorf("%s has %q: use %s", file.path, strings.TrimSpace(line), h.use)
				}
			}
		}
	}
}

// testHelpers are the same for tests. Their patterns may span lines.
var testHelpers = []struct {
	use     string
	copy    *regexp.Regexp
	example string // of a copy
}{
	{
		use: "internal/testing/seedtest", copy: regexp.MustCompile(`"BANYAN_SEED"`),
		example: `os.Getenv("BANYAN_SEED")`,
	},
	{
		use: "internal/testing/seedtest", copy: regexp.MustCompile(`seed :?= (uint64\()?(rand\.|time\.Now)`),
		example: "seed := uint64(time.Now().UnixNano())",
	},
	{
		use: "internal/testing/seedtest", copy: regexp.MustCompile(`rand\.New(PCG|Source)\((uint64\()?(rand\.|time\.Now)`),
		example: "rand.NewPCG(rand.Uint64(), 0)",
	},
	{
		use: "internal/testing/porttest", copy: regexp.MustCompile(`func (free|unused)\w*(Port|Addr).*\n(\t.*\n|\n)*?\t.*net\.Listen`),
		example: "func freePort() int {\n\tl, err := net.Listen(",
	},
	{
		use: "internal/testing/needs", copy: regexp.MustCompile(`devicetest\.Program\(|os\.Gete?uid\(\) != 0 \{\s+t\.(Skip|Fatal)`),
		example: "if os.Getuid() != 0 {\n\tt.Skip(",
	},
	{
		use: "internal/testing/porttest", copy: regexp.MustCompile(`devicetest\.FreePort`),
		example: "devicetest.FreePort(t)",
	},
	{
		use:     "internal/testing/waittest",
		copy:    regexp.MustCompile(`func (\(.*\) )?(eventually|until|wait\w*)\(.*func\(\) (bool|error)\).*\{\n(\t.*\n|\n)*?\t.*time\.(Sleep|After)\(`),
		example: "func until(holds func() bool) {\n\tfor !holds() {\n\t\ttime.Sleep(",
	},
}

// TestOneOfEachTestHelper keeps out three causes of flaky tests: a seed that cannot be set, a port
// that another test can take, and a wait that is too short for a busy machine. It also keeps
// the checks for root and for programs in one place.
func TestOneOfEachTestHelper(t *testing.T) {
	for _, h := range testHelpers {
		if !h.copy.MatchString(h.example) {
			t.Errorf("the rule for %s misses %s", h.use, h.example)
		}
	}

	for _, file := range readModule(t) {
		if !file.test || outside[file.dir] != "" {
			continue
		}
		source, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file.path)))
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range testHelpers {
			if found := h.copy.Find(source); found != nil && file.dir != h.use {
				t.Errorf("%s has %q: use %s", file.path, found, h.use)
			}
		}
	}
}
