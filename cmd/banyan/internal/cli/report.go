package cli

import (
	"cmp"
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// RunReport fetches a report, prints or saves it, and names its gaps.
func (c *Invocation) RunReport(cmd *cobra.Command, route string, query url.Values, output ReportOutput) error {
	format := cmp.Or(output.format, query.Get("format"), strings.ToLower(strings.TrimPrefix(filepath.Ext(output.file), ".")))
	if format == "" && output.file != "" {
		return Usagef(cmd, "--output needs an extension such as .pdf, or --format")
	}
	query.Set("format", cmp.Or(format, "json"))
	if !cmd.Flags().Changed("timeout") {
		c.Timeout = 130 * time.Second // a node gives a report two minutes
	}
	content, header, err := c.FetchRoute(cmd.Context(), cmd.Name(), route, query)
	switch {
	case err != nil:
		return err
	case output.file != "":
		err = ExplainFile(cmd.Name(), output.file, os.WriteFile(output.file, content, 0o666))
	case format == "" && !c.JSON:
		err = c.printReport(content, cmd.Name() != "table")
	case query.Get("format") == "json":
		err = c.PrintJSON(json.RawMessage(content))
	default:
		_, err = c.Out.Write(content)
	}
	for _, escaped := range header.Values("Banyan-Incomplete") {
		problem, _ := url.PathUnescape(escaped)
		c.Note("Incomplete: %s", Clean(problem))
	}
	if err == nil && header.Get("Banyan-Missing-Nodes") != "0" {
		return EndedWith{Code: ExitUnavailable}
	}
	return err
}

// ReportOutput says where a report is written, and how.
type ReportOutput struct{ file, format string }

// AddFlags adds the flags to a command.
func (o *ReportOutput) AddFlags(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.file, "output", "o", "", "write the result to this `FILE`")
	cmd.Flags().StringVar(&o.format, "format", "", "`FORMAT` of the file or of standard output: csv, xlsx, html, pdf or json")
}

// ReportOutputHelp is the paragraph of help about the flags of ReportOutput.
const ReportOutputHelp = `

--output writes a file in the format of its extension: csv, xlsx, html, pdf or json. Gaps in the
data are named in the result and on standard error. If a node did not answer, the exit code is 5.`

// printReport prints the tables of a report, with its title and figures if headed is set.
func (c *Invocation) printReport(content []byte, headed bool) error {
	var report struct {
		Title, Subtitle string
		Figures         []struct{ Label, Value string }
		Notes           []string
		Labels          map[string]string
		Tables          []struct {
			Title   string
			Columns []struct{ Name, Unit string }
			Rows    []struct{ Texts []string }
		}
	}
	if err := json.Unmarshal(content, &report); err != nil {
		return err
	}
	var out strings.Builder
	if headed {
		out.WriteString(Clean(report.Title+": "+report.Subtitle) + "\n")
	}
	for _, f := range report.Figures {
		out.WriteString(Clean(f.Label+": "+f.Value) + "\n")
	}
	for _, section := range report.Tables {
		if headed {
			out.WriteString("\n")
		}
		t, headings := &Table{}, []string{}
		for _, column := range section.Columns {
			headings = append(headings, strings.ToUpper(column.Name))
			if column.Unit != "" {
				headings[len(headings)-1] += " (" + column.Unit + ")"
			}
		}
		labelled := slices.ContainsFunc(section.Rows, func(row struct{ Texts []string }) bool { return report.Labels[row.Texts[0]] != "" })
		if labelled {
			headings = append(headings, "LABEL")
		}
		t.Add(headings...)
		for _, row := range section.Rows {
			if labelled {
				row.Texts = append(row.Texts, Clean(report.Labels[row.Texts[0]]))
			}
			for i := range row.Texts {
				row.Texts[i] = OrDash(row.Texts[i])
			}
			t.Add(row.Texts...)
		}
		_ = t.Write(&out) // a Builder does not fail
	}
	err := c.Printf("%s", out.String())
	for _, note := range report.Notes {
		c.Note("%s", Clean(note))
	}
	return err
}
