package contexts

import (
	"os"
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"

	"golang.org/x/term"
	"google.golang.org/protobuf/types/known/structpb"
)

// printPlan prints what changes.
func printPlan(c *cli.Invocation, plan *settingsfile.Plan) error {
	if plan.Empty() {
		c.Note("Nothing differs.")
		return nil
	}
	if err := printLines(c, plan.Heading()); err != nil {
		return err
	}
	for i := range plan.Batches {
		if err := printBatch(c, &plan.Batches[i]); err != nil {
			return err
		}
	}
	return nil
}

// printBatch prints what a batch changes: in JSON an object for each context.
func printBatch(c *cli.Invocation, b *settingsfile.Batch) error {
	if !c.JSON {
		return printLines(c, b.Lines())
	}
	for _, e := range b.Edits {
		if err := c.PrintJSON(editJSON(e)); err != nil {
			return err
		}
	}
	return nil
}

func printLines(c *cli.Invocation, lines []settingsfile.Line) error {
	if c.JSON {
		return nil
	}
	colours := diffColours(c)
	for _, line := range lines {
		text := cli.Clean(line.Text)
		if line.Sign != ' ' && line.Sign != '@' {
			text = string(line.Sign) + text
		}
		if colour := colours[line.Sign]; colour != "" {
			text = colour + text + "\x1b[0m"
		}
		if err := c.Printf("%s\n", text); err != nil {
			return err
		}
	}
	return nil
}

func onTerminal(c *cli.Invocation) bool {
	file, is := c.Out.(*os.File)
	return is && term.IsTerminal(int(file.Fd()))
}

// diffColours returns the escape codes of diff lines, or nil without a terminal or with NO_COLOR.
func diffColours(c *cli.Invocation) map[rune]string {
	if !onTerminal(c) || os.Getenv("NO_COLOR") != "" || os.Getenv("TERM") == "dumb" {
		return nil
	}
	return map[rune]string{'-': "\x1b[31m", '+': "\x1b[32m", '@': "\x1b[36m"}
}

// editForm is the JSON form of an edit. It has the new settings, null for a default, and only the
// names of secrets.
type editForm struct {
	Op       string                     `json:"op"`
	Path     string                     `json:"path"`
	Kind     string                     `json:"kind,omitempty"`
	Label    *string                    `json:"label,omitempty"`
	Settings map[string]*structpb.Value `json:"settings,omitempty"`
	Tags     map[string]string          `json:"tags,omitempty"`
	Secrets  []string                   `json:"secrets,omitempty"`
	At       string                     `json:"at,omitempty"`
}

func editJSON(e *settingsfile.Edit) editForm {
	form := editForm{Op: e.Op.String(), Path: e.Path.String(), Kind: e.Kind, Label: e.Label, Tags: e.Tags, Settings: map[string]*structpb.Value{}, Secrets: e.Secrets, At: e.Owner}
	for _, a := range e.Settings {
		if slices.Contains(e.Secrets, a.Name) {
			continue
		}
		form.Settings[a.Name] = structpb.NewNullValue()
		if value, err := cli.ParseJSON(string(a.Value.JSON())); err == nil {
			form.Settings[a.Name] = value
		}
	}
	return form
}
