package collection

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/registerlist"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newImportModbusRegisters(c *cli.Invocation) *cobra.Command {
	var o registerlist.Options
	var name string
	var bare bool
	cmd := &cobra.Command{
		Use:   "modbus-registers FILE",
		Short: "Convert a list of Modbus registers into a profile",
		Long: `Convert a vendor's register list, as CSV or .xlsx, into a profile for modbus devices, and
print it as a settings file for "banyan apply". - reads standard input.

What the list leaves open is asked at a terminal; elsewhere the command fails and names the
flags. Columns are found by their headers. --column gives the header or number of one for a
role: address, end, name, description, type, area, size, unit, scale, decimals, offset, access,
bit, order or values. A list without a header needs at least --column address=NUMBER.`,
		Example: `  banyan import modbus-registers meter.xlsx > meter.yaml
  banyan import modbus-registers meter.csv --numbering 1 --word-order low-first --area input`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			title := strings.TrimSuffix(filepath.Base(args[0]), filepath.Ext(args[0]))
			if args[0] == "-" {
				title = "registers"
			}
			name = cmp.Or(name, registerlist.ProfileName(title))
			if err := model.CheckName(name); err != nil {
				return err
			}
			result, err := convertRegisters(c, args[0], title, o)
			if err != nil {
				return err
			}
			if result.Points == 0 {
				return model.Errorf(model.KindInvalid, "%s: no register could be converted", args[0])
			}
			c.Note("The profile %s has %d points. Compare a few values with the device's own display.", name, result.Points)
			if bare {
				return c.Printf("%s", result.Profile)
			}
			source := strings.ReplaceAll(strings.TrimSpace(result.Profile), "\n", "\n        ")
			return c.Printf("path: /profiles/%s\ncontexts:\n  /profiles/%[1]s:\n    kind: device-profile\n    settings:\n      source: |\n        %s\n", name, source)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Numbering, "numbering", "", "number of the list's `FIRST` register: 0, 1, or reference for 40001 and 30001")
	flags.StringVar(&o.WordOrder, "word-order", "", "`ORDER` of registers in a value: high-first, low-first, or abcd, cdab, badc, dcba")
	flags.StringVar(&o.Area, "area", "", "`AREA` of rows that name none: holding, input, coil or discrete")
	flags.StringVar(&o.Type, "type", "", "`TYPE` of rows that name none, like int16; also the width of int and uint")
	flags.StringVar(&o.Scale, "scale", "", "what the scale column does to a raw value, as an `OPERATION`: multiply, divide, or exponent for a power of ten")
	flags.StringToStringVar(&o.Columns, "column", nil, "the column for a role, as `ROLE=HEADER` or ROLE=NUMBER; none leaves the role out")
	flags.StringVar(&o.Registers, "registers", "", "convert only these `RANGES` of the list's numbers, like 800-899,2600")
	flags.BoolVar(&o.Writable, "writable", false, "allow writes to the registers that the list calls writable")
	flags.BoolVar(&o.SkipInvalid, "skip-invalid", false, "leave out rows with a cell that does not fit its column, instead of failing")
	flags.StringVar(&o.Sheet, "sheet", "", "`NAME` of the sheet of a workbook")
	flags.StringVar(&o.Encoding, "encoding", "", "`ENCODING` of a text file, like windows-1250")
	flags.StringVar(&name, "name", "", "`NAME` of the profile; by default that of the file")
	flags.BoolVar(&bare, "bare", false, "print only the profile, as a file for a node's profiles folder")
	return cmd
}

// convertRegisters converts a file, and reports how it was read. Without a terminal, all questions become one error.
func convertRegisters(c *cli.Invocation, file, title string, o registerlist.Options) (*registerlist.Result, error) {
	source, err := c.ReadFile(file)
	if refused := (*model.Error)(nil); errors.As(err, &refused) {
		refused.Remedy = "name a CSV file or a workbook"
	}
	if err != nil {
		return nil, err
	}
	var missingFlags []string
	answers := bufio.NewReader(c.In)
	o.Ask = func(q registerlist.Question) (string, error) {
		if file != "-" && c.Typist() != nil {
			return askRegisters(c, answers, q)
		}
		c.Note("%s", cli.Clean(q.Text))
		for _, choice := range q.Choices {
			if strings.ContainsAny(choice.Value, " ()") {
				choice.Value = `"` + choice.Value + `"`
			}
			c.Note("  %s%s: %s", q.Flag, cli.Clean(choice.Value), choice.Meaning)
		}
		missingFlags = append(missingFlags, strings.Fields(q.Flag)[0])
		return "", nil
	}
	result, err := registerlist.Parse(source, title, o)
	if err != nil {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: file, Err: err}
	}

	c.Note("%s: %s", file, cli.Clean(result.Report))
	notes := result.Notes
	if missingFlags != nil || result.Problems != nil {
		notes = result.Problems
	}
	for _, note := range notes {
		c.Note("%s:%d: %s", file, note.Line, cli.Clean(note.Text))
	}
	switch {
	case missingFlags != nil:
		return nil, &model.Error{Kind: model.KindInvalid, Detail: file + " is ambiguous", Remedy: "give " + strings.Join(slices.Compact(missingFlags), ", ")}
	case result.Problems != nil:
		return nil, &model.Error{Kind: model.KindInvalid, Detail: file + " has cells that do not fit their columns", Remedy: "correct them, or leave out their rows with --skip-invalid"}
	}
	return result, nil
}

// askRegisters asks until the answer is the start of exactly one choice. There is no default, since
// any could be wrong.
func askRegisters(c *cli.Invocation, answers *bufio.Reader, q registerlist.Question) (string, error) {
	c.Note("%s (%s)", cli.Clean(q.Text), strings.Fields(q.Flag)[0])
	for _, choice := range q.Choices {
		c.Note("  %-12s %s", cli.Clean(choice.Value), choice.Meaning)
	}
	for {
		_, _ = fmt.Fprint(c.Errs, "> ")
		line, err := answers.ReadString('\n')
		if err != nil {
			return "", fmt.Errorf("no answer: %w", err)
		}
		if value := q.Match(line); value != "" {
			return value, nil
		}
	}
}
