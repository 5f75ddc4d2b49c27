package server

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

var writeReference = flag.Bool("write-reference", false, "replace the generated pages of the manual")

// TestGeneratedReference checks that the manual's generated pages match the declarations.
func TestGeneratedReference(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq").Node
	for name, text := range map[string]string{
		"device-settings.md": deviceSettingsPage(n),
		"settings.md":        otherSettingsPage(n),
		"kinds.md":           kindsPage(n),
		"built-in-alerts.md": builtInAlertsPage(t, n),
		"node-metrics.md":    nodeMetricsPage(t, n),
	} {
		checkGenerated(t, "../docs/reference/"+name, "<!-- Generated from the declarations by `make gen`. Do not edit. -->\n\n"+text)
	}
	checkGenerated(t, "../console/src/views/alerts/builtInWords.ts", builtInAlertsModule())
}

func checkGenerated(t *testing.T, file, text string) {
	t.Helper()
	if *writeReference {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if committed, err := os.ReadFile(file); err != nil || string(committed) != text {
		t.Errorf("%s is stale: run 'make gen'", file)
	}
}

var markdownText = strings.NewReplacer(`\`, `\\`, "|", `\|`, "*", `\*`, "<", `\<`, "[", `\[`, "__", `\_\_`)

func markdownRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// markdownTable returns a blank line and a table, or nothing if there are no rows.
func markdownTable(columns string, rows []string) string {
	if len(rows) == 0 {
		return ""
	}
	rule := slices.Repeat([]string{"---"}, strings.Count(columns, "|")+1)
	return "\n" + markdownRow(columns) + markdownRow(rule...) + strings.Join(rows, "")
}

func deviceKinds(n *Node) []*model.Schema {
	return slices.DeleteFunc(declaredKinds(n), func(s *model.Schema) bool { return !n.kinds.IsDevice(s.Kind) })
}

// sharedRows returns the rows whose name every kind of device has, in the wording that most have.
func sharedRows(n *Node, rowsOf func(*model.Schema) []string) (shared []string) {
	kinds := deviceKinds(n)
	var all []string
	byName, byText := map[string]int{}, map[string]int{}
	for _, s := range kinds {
		for _, row := range rowsOf(s) {
			if byText[row] == 0 {
				all = append(all, row)
			}
			byText[row]++
			byName[rowName(row)]++
		}
	}

	for _, row := range all {
		if byName[rowName(row)] == len(kinds) && byText[row] > len(kinds)/2 {
			shared = append(shared, row)
		}
	}
	return shared
}

func rowName(row string) string { return strings.Split(row, "`")[1] }

func withoutRows(rows, shared []string) []string {
	return slices.DeleteFunc(rows, func(row string) bool { return slices.Contains(shared, row) })
}
