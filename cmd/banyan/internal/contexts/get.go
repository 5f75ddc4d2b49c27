package contexts

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newGet(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "get PATH:NAME... | PATH...",
		Short: "Read a setting, a variable or a whole context",
		Long: `Print the value, unit, quality and age of a setting or variable. PATH alone prints the whole
context: its settings, variables, and functions with their parameters. With --json, each
result is one line.`,
		Example: `  banyan get /regions/north/sites/berlin/devices/local:cpu_percent
  banyan get /devices/local:cpu_percent --json
  banyan get /devices/local`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameReadable),
		RunE: func(cmd *cobra.Command, args []string) error {
			var asked []model.Address
			for _, arg := range args {
				address, err := model.ParseAddress(arg)
				if err != nil {
					return cli.Usagef(cmd, "%v", err)
				}
				asked = append(asked, address)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			for _, address := range asked {
				if err := get(ctx, c, client, address, len(asked) > 1); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func get(ctx context.Context, c *cli.Invocation, client *cli.Client, address model.Address, named bool) error {
	if address.Name == "" {
		info, err := client.Describe(ctx, address.Path)
		if err != nil {
			return err
		}
		return printContext(c, info)
	}
	got, err := cli.Ask(ctx, client, "get", address, client.Trees.Get, &apiv1.GetRequest{Address: address.String()})
	if err != nil {
		return err
	}
	r := cli.Reading{Reading: got}
	switch {
	case c.JSON:
		return c.PrintJSON(r)
	case onTerminal(c) && got.GetType() == model.TypeTable.String() && got.GetValue().GetStructValue() != nil: // scripts get one line
		content := cli.ReadTable(got.GetValue())
		if err := c.Printf("%s  %s\n", cli.Clean(r.Address()), r.Standing(time.Now())); err != nil {
			return err
		}
		return content.Print(content.Names...).Write(c.Out)
	case named:
		return c.Printf("%s  %s\n", cli.Clean(r.Address()), r.Line(time.Now()))
	}
	return c.Printf("%s\n", r.Line(time.Now()))
}

// printContext prints a context with its settings, variables and functions.
func printContext(c *cli.Invocation, info *apiv1.ContextInfo) error {
	if c.JSON {
		return c.PrintJSON(contextForm(info))
	}
	now, t := time.Now(), &cli.Table{}
	about := []string{info.GetPath(), info.GetKind()}
	if info.GetLabel() != "" {
		about = append(about, info.GetLabel())
	}
	if len(info.GetVia()) > 0 {
		about = append(about, "at "+cli.Route(info.GetVia()))
	}
	if stale := cli.Age(info.GetStale(), now); stale != "" {
		about = append(about, strings.TrimSpace("stale since "+stale+" "+info.GetHop()))
	}
	t.Add(strings.Join(about, "  "))
	if asOf := cli.Age(info.GetFreshness().GetAsOf(), now); asOf != "" {
		t.Add("last confirmed " + asOf)
	}
	if info.GetDescription() != "" {
		t.Add(info.GetDescription())
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}
	t = &cli.Table{}
	for _, s := range info.GetSettings() {
		r := cli.Reading{Reading: s.GetReading()}
		marks := []string{s.GetRight()}
		value := r.Short(60)
		if s.GetSecret() {
			value = "(secret)"
			marks = append(marks, "secret")
		}
		if s.GetLocal() {
			marks = append(marks, "local")
		}
		t.Add("  "+r.GetName(), value, r.Quality(now), strings.Join(marks, ","), s.GetDescription())
	}
	if err := printSection(c, "settings", t); err != nil {
		return err
	}
	t = &cli.Table{}
	for _, v := range info.GetVariables() {
		r := cli.Reading{Reading: v.GetReading()}
		t.Add("  "+r.GetName(), r.Short(60), r.Quality(now), r.Newest(now), v.GetRight(), v.GetDescription())
	}
	if err := printSection(c, "variables", t); err != nil {
		return err
	}
	t = &cli.Table{}
	for _, f := range info.GetFunctions() {
		t.Add("  "+f.GetName()+"("+fieldsText(f.GetParameters())+")", f.GetRight(), f.GetDescription())
	}
	return printSection(c, "functions", t)
}

func printSection(c *cli.Invocation, title string, t *cli.Table) error {
	if len(t.Rows) == 0 {
		return nil
	}
	if err := c.Printf("%s\n", title); err != nil {
		return err
	}
	return t.Write(c.Out)
}

// fieldsText formats parameters as name=type, with optional ones in brackets.
func fieldsText(fields []*apiv1.FieldInfo) string {
	var parts []string
	for _, f := range fields {
		part := f.GetName() + "=" + f.GetType()
		if f.GetOptional() {
			part = "[" + part + "]"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " ")
}

type settingJSON struct {
	Reading     json.Marshaler `json:"reading"`
	Description string         `json:"description,omitempty"`
	Right       string         `json:"right,omitempty"`
	Secret      bool           `json:"secret,omitempty"`
	Local       bool           `json:"local,omitempty"`
	Writable    bool           `json:"writable,omitempty"`
}

type fieldJSON struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	Unit        string `json:"unit,omitempty"`
	Description string `json:"description,omitempty"`
	Optional    bool   `json:"optional,omitempty"`
}

type functionJSON struct {
	Name        string      `json:"name"`
	Description string      `json:"description,omitempty"`
	Right       string      `json:"right,omitempty"`
	Parameters  []fieldJSON `json:"parameters,omitempty"`
	Results     []fieldJSON `json:"results,omitempty"`
	Idempotent  bool        `json:"idempotent,omitempty"`
	Local       bool        `json:"local,omitempty"`
}

type contextJSON struct {
	Path        string         `json:"path"`
	ID          string         `json:"id"`
	Kind        string         `json:"kind"`
	Label       string         `json:"label,omitempty"`
	Revision    string         `json:"revision,omitempty"`
	Description string         `json:"description,omitempty"`
	Via         []string       `json:"via,omitempty"`
	Stale       string         `json:"stale,omitempty"`
	Hop         string         `json:"hop,omitempty"`
	AsOf        string         `json:"as_of,omitempty"`
	Position    *positionJSON  `json:"position,omitempty"`
	Tags        model.Tags     `json:"tags,omitempty"`
	Settings    []settingJSON  `json:"settings,omitempty"`
	Variables   []settingJSON  `json:"variables,omitempty"`
	Functions   []functionJSON `json:"functions,omitempty"`
}

// contextForm converts a context for --json output, with the same keys and order as the API.
func contextForm(info *apiv1.ContextInfo) contextJSON {
	form := contextJSON{
		Path: info.GetPath(), ID: info.GetId(), Kind: info.GetKind(), Label: info.GetLabel(), Revision: info.GetRevision(),
		Description: info.GetDescription(), Via: info.GetVia(), Stale: info.GetStale(), Hop: info.GetHop(), AsOf: info.GetFreshness().GetAsOf(),
		Position: positionForm(info.GetPosition()), Tags: info.GetTags(),
	}
	for _, s := range info.GetSettings() {
		form.Settings = append(form.Settings, settingJSON{
			Reading: cli.Reading{Reading: s.GetReading()}, Description: s.GetDescription(), Right: s.GetRight(), Secret: s.GetSecret(), Local: s.GetLocal(),
		})
	}
	for _, v := range info.GetVariables() {
		form.Variables = append(form.Variables, settingJSON{
			Reading: cli.Reading{Reading: v.GetReading()}, Description: v.GetDescription(), Right: v.GetRight(), Writable: v.GetWritable(),
		})
	}
	for _, f := range info.GetFunctions() {
		form.Functions = append(form.Functions, functionJSON{
			Name: f.GetName(), Description: f.GetDescription(), Right: f.GetRight(), Parameters: fieldForms(f.GetParameters()),
			Results: fieldForms(f.GetResults()), Idempotent: f.GetIdempotent(), Local: f.GetLocal(),
		})
	}
	return form
}

func fieldForms(fields []*apiv1.FieldInfo) []fieldJSON {
	var forms []fieldJSON
	for _, f := range fields {
		forms = append(forms, fieldJSON{f.GetName(), f.GetType(), f.GetUnit(), f.GetDescription(), f.GetOptional()})
	}
	return forms
}
