package cli

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// MaxListed is the maximum number of rows in a listing.
const MaxListed = 10_000

// Listing is a table of the children of a path that have certain kinds, with selected settings and
// variables as columns.
type Listing struct {
	Path    model.Path
	Kinds   []string
	Head    string
	Columns []Column
}

// Column shows a setting or a variable. A time is shown as how long ago it was, or how far ahead it is.
type Column struct {
	Head, Name string
	Text       func(r Reading, now time.Time) string // nil: value with unit
	Whole      func(info *apiv1.ContextInfo) string  // replaces name and text: a summary of several values
}

// Since shows a time as how long ago it was.
func Since(r Reading, now time.Time) string { return Age(ValueText(r.GetType(), r.GetValue()), now) }

// Lag shows a duration rounded to 0.1 ms.
func Lag(r Reading, _ time.Time) string {
	text := ValueText(r.GetType(), r.GetValue())
	if took, err := time.ParseDuration(text); err == nil {
		return took.Round(100 * time.Microsecond).String()
	}
	return text
}

// Size shows a byte count with a decimal prefix.
func Size(r Reading, _ time.Time) string {
	if r.GetValue() == nil {
		return ""
	}
	n, err := strconv.ParseInt(ValueText(r.GetType(), r.GetValue()), 10, 64)
	if err != nil {
		return ""
	}
	return BytesText(n)
}

// Until shows the time remaining.
func Until(r Reading, now time.Time) string {
	text := Age(ValueText(r.GetType(), r.GetValue()), now)
	if ahead, is := strings.CutPrefix(text, "-"); is {
		return "in " + ahead
	}
	if text != "" {
		text = "over"
	}
	return text
}

// Command is the command that shows a listing.
func (l Listing) Command(c *Invocation, use, short, long, example string) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *Client, _ []string) error {
			return l.Show(ctx, c, client)
		}),
	}
}

// Show fetches the listing and prints it.
func (l Listing) Show(ctx context.Context, c *Invocation, client *Client) error {
	infos, err := l.Read(ctx, client)
	if err != nil {
		return err
	}
	if c.JSON {
		for _, info := range infos {
			if err := c.PrintJSON(l.Form(info)); err != nil {
				return err
			}
		}
		return nil
	}
	t, now := &Table{}, time.Now()
	heads := []string{l.Head}
	for _, column := range l.Columns {
		heads = append(heads, column.Head)
	}
	t.Add(heads...)
	for _, info := range infos {
		t.Add(l.row(info, now)...)
	}
	return t.Write(c.Out)
}

// Read fetches all contexts of the listing.
func (l Listing) Read(ctx context.Context, client *Client) ([]*apiv1.ContextInfo, error) {
	entries, _, err := client.List(ctx, l.Path, "", MaxListed)
	if err != nil {
		return nil, err
	}
	var infos []*apiv1.ContextInfo
	for _, e := range entries {
		if !slices.Contains(l.Kinds, e.GetKind()) {
			continue
		}
		path, err := model.ParsePath(e.GetPath())
		if err != nil {
			return nil, err
		}
		info, err := client.Describe(ctx, path)
		if model.KindOf(err) == model.KindNotFound {
			continue // removed in the meantime
		}
		if err != nil {
			return nil, err
		}
		infos = append(infos, info)
	}
	return infos, nil
}

func (l Listing) row(info *apiv1.ContextInfo, now time.Time) []string {
	row := []string{info.GetPath()}
	if path, err := model.ParsePath(info.GetPath()); err == nil {
		row[0] = path.Base()
	}
	for i, column := range l.Columns {
		r, found := ReadingOf(info, column.Name)
		switch {
		case column.Whole != nil:
			row = append(row, OrDash(column.Whole(info)))
		case !found || r.GetType() == model.TypeNone.String():
			row = append(row, "-")
		case column.Text != nil:
			row = append(row, OrDash(column.Text(r, now)))
		case i == len(l.Columns)-1: // the last column is not cut: it often has a cause and a hint
			row = append(row, OrDash(r.Short(math.MaxInt)))
		default:
			row = append(row, OrDash(r.Short(60)))
		}
	}
	return row
}

// Form returns the JSON form of a context of the listing: its path, its kind, and its settings and
// variables by name. Secrets are left out.
func (l Listing) Form(info *apiv1.ContextInfo) any {
	values := map[string]json.RawMessage{}
	for _, r := range readingsOf(info) {
		values[r.GetName()] = ValueJSON(r.GetType(), r.GetValue())
	}
	return struct {
		Path   string                     `json:"path"`
		Kind   string                     `json:"kind"`
		Label  string                     `json:"label,omitempty"`
		Values map[string]json.RawMessage `json:"values"` // in the order of names
	}{info.GetPath(), info.GetKind(), info.GetLabel(), values}
}

func readingsOf(info *apiv1.ContextInfo) []Reading {
	var all []Reading
	for _, s := range info.GetSettings() {
		if !s.GetSecret() {
			all = append(all, Reading{s.GetReading()})
		}
	}
	for _, v := range info.GetVariables() {
		all = append(all, Reading{v.GetReading()})
	}
	return all
}

// ReadingOf returns the named setting or variable of a context.
func ReadingOf(info *apiv1.ContextInfo, name string) (Reading, bool) {
	for _, r := range readingsOf(info) {
		if r.GetName() == name {
			return r, true
		}
	}
	return Reading{}, false
}
