package cli

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/model"

	"github.com/spf13/cobra"
)

// Sortable adds --sort to a command that prints its table with PrintListing.
func (c *Invocation) Sortable(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.sort, "sort", "", "sort the listed rows by this `COLUMN`, in natural order; -COLUMN reverses it")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if c.sort != "" && c.JSON {
			return Usagef(cmd, "--sort orders a table and cannot be used with --json")
		}
		return nil
	}
}

// PrintListing prints a table whose first row is its header, in the order that --sort asks for.
func (c *Invocation) PrintListing(cmd *cobra.Command, t *Table) error {
	if err := c.SortListing(cmd, t); err != nil {
		return err
	}
	return t.Write(c.Out)
}

// SortListing orders the rows of a table as --sort asks.
func (c *Invocation) SortListing(cmd *cobra.Command, t *Table) error {
	if c.sort == "" {
		return nil
	}
	name, reverse := strings.CutPrefix(c.sort, "-")
	column := slices.IndexFunc(t.Rows[0], func(head string) bool { return strings.EqualFold(head, name) })
	if column < 0 {
		return Usagef(cmd, "--sort: there is no column %q; use one of %s", name, strings.ToLower(strings.Join(t.Rows[0], ", ")))
	}
	t.sortBy(column, reverse)
	return nil
}

// NoteUnsorted says that --sort did not cover the rows beyond --limit.
func (c *Invocation) NoteUnsorted() {
	if c.sort != "" {
		c.Note("Only the listed rows are sorted; raise --limit to sort all.")
	}
}

// sortBy sorts the rows below the header. In both directions empty cells are last, and equal ones
// keep their order.
func (t *Table) sortBy(column int, reverse bool) {
	head := t.Rows[0][column]
	slices.SortStableFunc(t.Rows[1:], func(x, y []string) int {
		a, b := "", ""
		if column < len(x) && x[column] != "-" {
			a = x[column]
		}
		if column < len(y) && y[column] != "-" {
			b = y[column]
		}
		if a == "" || b == "" {
			return cmp.Compare(len(b), len(a))
		}
		if reverse {
			a, b = b, a
		}
		return cmp.Or(cmp.Compare(cellValue(head, a), cellValue(head, b)), compareNatural(a, b))
	})
}

// cellValue returns the number by which a cell of a column sorts, or infinity if it sorts as text.
// The column decides, because a name such as 1.10 or 5m is no quantity.
func cellValue(head, cell string) float64 {
	switch head {
	case "SEVERITY":
		if severity, err := model.ParseSeverity(cell); err == nil {
			return -float64(severity) // the worst first, as in the console
		}
	case "IN", "OUT", "SPEED", "LOAD":
		amount, unit, _ := strings.Cut(cell, " ")
		if n, err := strconv.ParseFloat(amount, 64); err == nil {
			return n * math.Pow(1000, float64(max(slices.Index(bitRateUnits, unit), 0)))
		}
	case "AGE", "NEWEST", "STALE", "VALUE", "WARNING", "CRITICAL":
		amount, _, _ := strings.Cut(cell, " ") // a unit may follow
		if n, err := strconv.ParseFloat(amount, 64); err == nil {
			return n
		}
		if d, err := model.ParseDuration(amount); err == nil {
			return d.Seconds()
		}
	}
	return math.Inf(1)
}

// compareNatural compares texts regardless of case, with their digits read as numbers: Gi0/2 comes
// before Gi0/10.
func compareNatural(a, b string) int {
	const digits = "0123456789"
	a, b = strings.ToLower(a), strings.ToLower(b)
	for a != "" && b != "" {
		i := len(a) - len(strings.TrimLeft(a, digits))
		j := len(b) - len(strings.TrimLeft(b, digits))
		if i == 0 || j == 0 {
			i, j = 1, 1
		}
		x, y := a[:i], b[:j]
		if i > 1 || j > 1 {
			x = strings.TrimLeft(x, "0")
			y = strings.TrimLeft(y, "0")
		}
		if order := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); order != 0 {
			return order
		}
		a, b = a[i:], b[j:]
	}
	return cmp.Compare(len(a), len(b))
}
