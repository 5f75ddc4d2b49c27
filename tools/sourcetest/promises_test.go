package sourcetest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// promiseIDs are all promises, in the order of docs/develop/promises.md. One is added
// here first; none goes away silently.
var promiseIDs = strings.Fields(`
	D1 D2 D3 D4 D5 D6 D7 D8 D9 D10 D11 D12 D13 D14
	E1 E2 E3 E4 E5 E6 E7 E8 E9 E11 E12 E13 E14 E15 E16 E17 E18 E19 E20 E21 E22 E23 G3
	X1 X2 X3 X4 X5 X6 X7 X8 X9 X10 X11 X12 X13 X14 X15 G4
	A1 A2 A3 A4 A5 A6 A7 A8 A9 A10 A11 A12 A13
	W1 W2 W3 W4 W5 W6 W7 W8 W9 W10 W11 W12 W13 W14 W15 W16 W17 G6 G7 G8 G1
	I1 I2 I3
	H1 H2 H3 H4 H5 H6 H7 H8 H9 H10 H11 H12 H13 H14 H15 H16 H17 H18 H19 H20 H21 H22 H23 H24 H25 H26 H27 H28 H29 H30 H31 H32
	L1 L2 L3 L4 L5 L6 L7 L8 L9 L10
	N1 N2 N3 N4 N5 N6 N7 G2
	J1 J2
	K1 K2 K3 K4 K5 K6 K7 K8 K9
	RP1 RP2 RP3 RP4 RP5 RP6
	Q1 Q2
	MQ1 MQ2 MQ3 MQ4 MQ5 MQ6 MQ7 MQ8 MQ9
	T1 T2 T3 T4 T5 T6 T7 T9
	U1 U2 U3 U4 U5 U6 U7 U8 U9 U10 U11 U12 U13 U14 U15 U16 U17 U18 U19 U20 U21 U22
	M1 M2 M3 M4 M5 M6
	R1 R2 R3 R4 R6 R7 R8 G5
	S1 S2 S3
	C1 C2 C3 C4 C5 C6 C7 C8 C9`)

// promise is one row of docs/develop/promises.md.
type promise struct {
	id, text string
	tests    []string // as written there: "store.TestName"
	notYet   bool
}

var (
	promiseRow = regexp.MustCompile(`^\| ([A-Z]+[0-9]+) \| (.*?) \| (.*) \|$`)
	testName   = regexp.MustCompile("`([a-z0-9_/.]+\\.(?:Test|Fuzz)[A-Za-z0-9_]+)`")
)

func parsePromises(document []byte) []promise {
	var promises []promise
	for line := range bytes.Lines(document) {
		row := promiseRow.FindStringSubmatch(strings.TrimSpace(string(line)))
		if row == nil {
			continue
		}
		p := promise{id: row[1], text: row[2], notYet: strings.Contains(row[3], "not yet")}
		for _, match := range testName.FindAllStringSubmatch(row[3], -1) {
			p.tests = append(p.tests, match[1])
		}
		promises = append(promises, p)
	}
	return promises
}

// promiseProblems compares the table with the promises that there are to be
// and the tests that there are.
func promiseProblems(promises []promise, wantIDs []string, tests map[string]bool) []string {
	var problems []string
	var ids []string
	for _, p := range promises {
		ids = append(ids, p.id)
		if len(p.text) < 10 {
			problems = append(problems, fmt.Sprintf("%s promises nothing", p.id))
		}
		if len(p.tests) == 0 && !p.notYet {
			problems = append(problems, fmt.Sprintf("%s names no test and does not say \"not yet\"", p.id))
		}
		for _, name := range p.tests {
			if !tests[name] {
				problems = append(problems, fmt.Sprintf("%s names the test %s, which does not exist", p.id, name))
			}
		}
	}
	if !slices.Equal(ids, wantIDs) {
		problems = append(problems, fmt.Sprintf("the table has the promises %v, wanted are %v", ids, wantIDs))
	}
	return problems
}

// TestPromises: the table of promises cannot name a test that is not there,
// and no promise is missing from it.
func TestPromises(t *testing.T) {
	document, err := os.ReadFile(filepath.Join(root, "docs", "develop", "promises.md"))
	if err != nil {
		t.Fatal(err)
	}
	tests := map[string]bool{}
	for _, file := range readModule(t) {
		if !file.test {
			continue
		}
		for _, function := range file.functions {
			tests[file.dir+"."+function] = true
		}
	}
	for _, problem := range promiseProblems(parsePromises(document), promiseIDs, tests) {
		t.Errorf("docs/develop/promises.md: %s", problem)
	}
}

func TestPromiseProblems(t *testing.T) {
	there := map[string]bool{"store.TestKill": true, "model.FuzzPath": true}
	const good = "| D1 | Nothing confirmed is lost. | `store.TestKill` (20 kills), `model.FuzzPath`; power loss not yet |\n"
	tests := []struct {
		name, document string
		problems       int
	}{
		{"a good row", good, 0},
		{"not yet", "| D1 | Nothing confirmed is lost. | not yet |\n", 0},
		{"a test that is not there", "| D1 | Nothing confirmed is lost. | `store.TestKilled` |\n", 1},
		{"a test of another folder", "| D1 | Nothing confirmed is lost. | `tree.TestKill` |\n", 1},
		{"a name without marks is no name", "| D1 | Nothing confirmed is lost. | store.TestKill |\n", 1},
		{"no test at all", "| D1 | Nothing confirmed is lost. |  |\n", 1},
		{"no promise", "| D1 |  | not yet |\n", 1},
		{"a row twice", good + good, 1},
		{"a row too many", good + strings.Replace(good, "D1", "D2", 1), 1},
		{"an empty table", "", 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			problems := promiseProblems(parsePromises([]byte(test.document)), []string{"D1"}, there)
			if len(problems) != test.problems {
				t.Errorf("got %d problems, want %d: %q", len(problems), test.problems, problems)
			}
		})
	}
}
