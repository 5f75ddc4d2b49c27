package timeseries

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/historyfile"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// importOptions says how the node is to store the samples of a file.
type importOptions struct {
	hold            string
	dryRun, replace bool
}

func newHistoryImport(c *cli.Invocation) *cobra.Command {
	var o historyfile.Options
	var zone, lines string
	var statuses []string
	var options importOptions
	cmd := &cobra.Command{
		Use:   "import PATH:NAME FILE",
		Short: "Add past values of a variable from a CSV file or a workbook",
		Long: `Add past values to a variable, at the node that owns it. FILE is CSV or .xlsx, or - for standard
input. It has a column of times (or one of dates and one of times of day), a column of values and,
optionally, one of qualities: words, or the codes of OPC DA or UA. Rows may be intervals, or days
with a column for each time of day. An empty value is a gap.
Of a file with many variables, --column chooses a column and --tag chooses rows.

The whole file is checked before anything is sent. Where it is ambiguous, the error names the
lines and the flags that settle it. --dry-run shows how the file is read, and has the node check
rights, retention and disk space.

Stored samples stay unless you give --replace. An import can be repeated, and needs the right
configure.`,
		Example: `  banyan history import /devices/meter:power power-2025.csv --zone Europe/Berlin --dry-run
  banyan history import /devices/meter:energy export.xlsx --tag Hall.Energy --date-order mdy --zone UTC`,
		Args: cobra.ExactArgs(2),
	}
	flags := cmd.Flags()
	flags.BoolVar(&options.dryRun, "dry-run", false, "show how the file is read and what would be added, without storing anything")
	flags.BoolVar(&options.replace, "replace", false, "let the rows correct the stored samples of their times")
	flags.StringVar(&zone, "zone", "", "time `ZONE` of times that name none, like Europe/Berlin, +01:00 or UTC; such times need it")
	flags.StringVar(&options.hold, "hold", "", "how long a sample is valid if no other follows, as a `DURATION` (default three times their median interval)")
	flags.StringVar(&o.Column, "column", "", "`NAME` or number of the column with the values (default value, the variable's name, or the only one)")
	flags.StringVar(&o.TimeColumn, "time-column", "", "`NAME` or number of the column with the times, or DATE,TIME for two")
	flags.StringVar(&o.QualityColumn, "quality-column", "", "`NAME` or number of the column with the qualities, or none")
	flags.StringVar(&o.TagColumn, "tag-column", "", "`NAME` or number of the column that names each row's variable, or none")
	flags.StringVar(&o.Tag, "tag", "", "import only the rows of this `TAG`")
	flags.StringVar(&o.Unit, "unit", "", "`UNIT` of the file's numbers, which are converted to the variable's")
	flags.StringVar(&o.Sheet, "sheet", "", "`NAME` of the sheet of a workbook")
	flags.StringVar(&o.Encoding, "encoding", "", "`ENCODING` of a text file, like windows-1250")
	flags.StringArrayVar(&statuses, "status", nil, "what a status of the file means, as `TEXT=QUALITY` with good, uncertain, bad or gap; repeatable")
	flags.StringArrayVar(&o.Ignore, "ignore", nil, "`NAME` or number of a column to leave out; repeatable")
	flags.StringVar(&lines, "lines", "", "import only the rows in the lines `FROM-TO`, as of a file with several tables")
	choices := []struct {
		value       *string
		name, usage string
		allowed     []string
	}{
		{&o.At, "at", "`EDGE` of a row's interval at which it is stored", []string{"start", "end"}},
		{&o.DateOrder, "date-order", "`ORDER` of day, month and year", []string{"dmy", "mdy", "ymd"}},
		{&o.DateSystem, "date-system", "`YEAR` from which a spreadsheet's day numbers count", []string{"1900", "1904"}},
		{&o.RepeatedHour, "repeated-hour", "`WHICH` pass of the repeated hour in autumn is meant, if the order of rows does not tell", []string{"first", "second", "both"}},
		{&o.Decimal, "decimal", "decimal `MARK` of numbers like 1.234", []string{"point", "comma"}},
		{&o.QualityCodes, "quality-codes", "OPC `STANDARD` of numeric qualities", []string{"da", "ua"}},
		{&o.Empty, "empty", "`MEANING` of a row without a value", []string{"gap", "skip"}},
		{&o.Duplicates, "duplicates", "`WHICH` of different rows with the same time counts", []string{"first", "last"}},
	}
	for _, f := range choices {
		flags.StringVar(f.value, f.name, "", f.usage+": "+strings.Join(f.allowed, ", "))
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		address, err := cli.ParseAddress(cmd, args[0])
		if err != nil {
			return err
		}
		for _, f := range choices {
			if *f.value != "" && !slices.Contains(f.allowed, *f.value) {
				return cli.Usagef(cmd, "--%s %q: write one of %s", f.name, *f.value, strings.Join(f.allowed, ", "))
			}
		}
		if _, err := fmt.Sscanf(lines, "%d-%d", &o.Lines.From, &o.Lines.To); lines != "" && (err != nil || o.Lines.From < 1) {
			return cli.Usagef(cmd, "--lines %q: write the first and the last line, like 15-62", lines)
		}
		o.Statuses = map[string]string{}
		for _, pair := range statuses {
			text, level, _ := strings.CutLast(pair, "=")
			if !slices.Contains([]string{"good", "uncertain", "bad", "gap"}, level) {
				return cli.Usagef(cmd, "--status %q: write it like E=uncertain, with good, uncertain, bad or gap", pair)
			}
			o.Statuses[text] = level
		}
		if flags.Changed("zone") {
			if o.Zone, err = historyfile.ParseZone(zone); err != nil {
				return cli.Usagef(cmd, "--zone %q: write a time zone like Europe/Berlin, or an offset like +01:00", zone)
			}
		}
		return importFile(cmd.Context(), c, address, args[1], o, options)
	}
	return cmd
}

// maxImportBytes is about what the most cells of a file take.
const maxImportBytes = 128 << 20

func readImport(from io.Reader, name string) ([]byte, error) {
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		from = file
	}
	source, err := io.ReadAll(io.LimitReader(from, maxImportBytes+1))
	if len(source) > maxImportBytes {
		return nil, model.Errorf(model.KindInvalid, "%s has more than %d MiB: split it", name, maxImportBytes>>20)
	}
	return source, err
}

func importFile(ctx context.Context, c *cli.Invocation, address model.Address, name string, o historyfile.Options, options importOptions) error {
	source, err := readImport(c.In, name)
	if err != nil {
		return err
	}
	_, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	about, err := cli.AskPage(ctx, client, "history import", address, historyClient(client).History, &apiv1.HistoryRequest{Address: address.String(), Limit: 1})
	if err != nil {
		return err
	}
	o.Variable = address.Name
	o.VariableUnit = about.GetUnit()
	if o.Type, err = model.ParseType(about.GetType()); err != nil {
		return err
	}
	file, err := historyfile.Parse(source, o)
	if err != nil && strings.Contains(err.Error(), "\n") { // several questions; the file's own texts are quoted
		return cli.Refusals{Kind: model.KindInvalid, Lines: strings.Split(name+": "+strings.ReplaceAll(err.Error(), "\n", "\n"+name+": "), "\n")}
	} else if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	options.hold = cmp.Or(options.hold, file.DefaultHold().String())
	if options.dryRun {
		return dryImport(ctx, c, client, address, file, options)
	}
	for _, note := range file.Notes {
		c.Note("%s", cli.Clean(note))
	}
	c.Note("Each sample is valid for at most %s (--hold).", cli.Clean(options.hold))
	return importHistory(ctx, c, client, address, file.Samples, options)
}

// dryImport shows how a file was read, with its first and last samples, and what the node would do.
func dryImport(ctx context.Context, c *cli.Invocation, client *cli.Client, address model.Address, file *historyfile.File, options importOptions) error {
	const previewRows = 5
	type sample struct {
		Time    string          `json:"time"`
		Value   json.RawMessage `json:"value"`
		Quality string          `json:"quality"`
	}
	if d, err := model.ParseText(model.TypeDuration, options.hold); err != nil || d.Duration() < time.Millisecond {
		return model.Errorf(model.KindInvalid, "--hold %q is not a duration like 15m", options.hold)
	}
	form := struct {
		Samples      int            `json:"samples"`
		Qualities    map[string]int `json:"qualities"`
		Hold         string         `json:"hold"`
		Notes        []string       `json:"notes"`
		Preview      []sample       `json:"preview"`
		*importTotal                // absent if the node cannot tell
	}{Samples: len(file.Samples), Qualities: map[string]int{}, Hold: options.hold, Notes: file.Notes}
	t := &cli.Table{}
	t.Add("TIME", "VALUE", "QUALITY")
	for i, s := range file.Samples {
		value, _ := json.Marshal(s.Wire.GetValue().AsInterface()) // it was made from JSON
		shown := sample{s.Wire.GetTime(), value, cmp.Or(s.Wire.GetQuality(), "good")}
		form.Qualities[shown.Quality]++
		if i < previewRows || i >= len(file.Samples)-previewRows {
			form.Preview = append(form.Preview, shown)
			t.Add(shown.Time, cli.Clean(string(value)), shown.Quality)
		} else if i == previewRows {
			t.Add("...", "", "")
		}
	}
	total, refusal := sendImport(ctx, client, address, file.Samples, options)
	if refusal == nil && total.checked {
		form.importTotal = &total
	}
	if c.JSON && refusal != nil {
		return refusal
	} else if c.JSON {
		return c.PrintJSON(form)
	}
	for _, note := range file.Notes {
		c.Note("%s", cli.Clean(note))
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}
	q := form.Qualities
	err := c.Printf("%d rows read (%d good, %d uncertain, %d bad, %d gaps), each valid for at most %s; nothing was stored\n", form.Samples, q["good"], q["uncertain"], q["bad"], q["gap"], options.hold)
	if err != nil || form.importTotal == nil {
		return cmp.Or(err, refusal)
	}
	noteSkipped(c, total)
	return c.Printf("%d samples would be added, %s\n", total.Added, total.notAddedText())
}

// importTotal counts the outcomes of the samples of a file.
type importTotal struct {
	Added       int32 `json:"added"`
	Skipped     int32 `json:"skipped"`
	Conflicting int32 `json:"conflicting,omitempty"`
	Replaced    int32 `json:"replaced,omitempty"`

	checked bool // the node supports dry runs
}

// notAddedText describes the samples that were replaced or skipped.
func (t importTotal) notAddedText() string {
	if t.Replaced > 0 {
		return fmt.Sprintf("%d replaced, %d skipped", t.Replaced, t.Skipped)
	}
	return fmt.Sprintf("%d skipped", t.Skipped)
}

func sendImport(ctx context.Context, client *cli.Client, address model.Address, samples []historyfile.Sample, options importOptions) (total importTotal, err error) {
	for len(samples) > 0 {
		var batch []*apiv1.HistorySample
		for _, s := range samples[:historyfile.FirstBatch(samples)] {
			batch = append(batch, s.Wire)
		}
		samples = samples[len(batch):]
		q := &apiv1.ImportHistoryRequest{Address: address.String(), Hold: options.hold, Replace: options.replace, Samples: batch, Following: int64(len(samples))}
		if options.dryRun {
			q.Samples, q.DryRunSamples = nil, batch
		}
		done, err := cli.AskPage(ctx, client, "history import", address, historyClient(client).ImportHistory, q)
		if err != nil {
			return total, err
		}
		total.Added += done.GetAdded()
		total.Skipped += done.GetSkipped()
		total.Conflicting += done.GetConflicting()
		total.Replaced += done.GetReplaced()
		total.checked = done.GetDryRun()
	}
	return total, nil
}

func importHistory(ctx context.Context, c *cli.Invocation, client *cli.Client, address model.Address, samples []historyfile.Sample, options importOptions) error {
	total, err := sendImport(ctx, client, address, samples, options)
	if err != nil {
		if total.Added > 0 {
			c.Note("%d samples were added before the error. The import can be repeated.", total.Added)
		}
		return err
	}
	if c.JSON {
		return c.PrintJSON(total)
	}
	noteSkipped(c, total)
	return c.Printf("%d samples added, %s\n", total.Added, total.notAddedText())
}

func noteSkipped(c *cli.Invocation, total importTotal) {
	if total.Conflicting > 0 {
		c.Note("%d of the skipped samples differ from what is stored at their time, which stays. To correct it, add --replace.", total.Conflicting)
	} else if total.Skipped > 0 {
		c.Note("Skipped samples have the time of a stored one.")
	}
}
