package registerlist

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"banyan/internal/text/lazyregexp"
	"banyan/internal/text/sheet"
	"banyan/model"
)

// role is a meaning that a column can have. headers lists its usual headers, as normalizeName
// returns them.
type role struct{ name, headers string }

var roles = []role{
	{"address", `address addr register reg registeraddress regaddress regaddr modbusaddress modbusregister registernumber registerno regno
		startaddress startregister registerstart addresshex hexaddress addressdec decaddress decimaladdress pduaddress protocoladdress
		reference adresse registeradresse`},
	{"end", "endaddress addressend addrend endregister registerend lastaddress lastregister"},
	{"name", "name parameter parametername variable variablename signal signalname registername point pointname tag tagname label measurement bezeichnung"},
	{"description", "description comment comments remark remarks note notes meaning beschreibung"},
	{"type", "type datatype format dataformat valuetype datentyp typ"},
	{"area", "area registertype regtype table objecttype function functioncode readfunction fc funktionscode"},
	{"size", "size length len words registers quantity count bytes numberofregisters noofregisters wordcount länge"},
	{"unit", "unit units engineeringunit engineeringunits uom einheit"},
	{"scale", "scale scaling scalefactor scalingfactor factor gain multiplier resolution divisor divider faktor skalierung"},
	{"decimals", "decimals decimalplaces decimalpoint dp nachkommastellen"},
	{"offset", "valueoffset offset"},
	{"access", "access rw readwrite accesstype permission writable writeable zugriff"},
	{"bit", "bit bitnumber bitno"},
	{"order", "order wordorder byteorder endianness"},
	{"values", "values enum enumeration states"},
}

// hints are parts of headers that suggest a role. Overlooking such a column would give wrong values.
var hints = map[string]*lazyregexp.Regexp{
	"scale": lazyregexp.New(`(?i)scal|fa[ck]tor|gain|multipl|divi|coeff|ratio\b|resolution|precision|accuracy|magnif|exponent|\bsf\b`),
	"unit":  lazyregexp.New(`(?i)[ _-]units?$`),
}

// normalizeName keeps the letters and digits of a text, in lower case.
func normalizeName(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// candidates returns the columns that have one of the role's usual headers. A remark in brackets
// is ignored.
func (r role) candidates(header []model.Cell) (found []int) {
	usual := strings.Fields(r.headers)
	for i, cell := range header {
		text, _, _ := strings.Cut(strings.ReplaceAll(cell.Text, "[", "("), "(")
		if slices.Contains(usual, normalizeName(text)) {
			found = append(found, i)
		}
	}
	return found
}

// readTable parses the file. The header is the first row that has an address column.
func (c *converter) readTable(source []byte) error {
	o := c.Options.Options
	var wanted []string
	if name := c.Columns["address"]; name != "" {
		wanted, o.Columns = []string{name}, []string{name}
	} else {
		o.Fits = func(table *model.Sheet) bool {
			return roles[0].candidates(table.Header) != nil ||
				slices.ContainsFunc(table.Rows[:min(len(table.Rows), 20)], func(row []model.Cell) bool { return roles[0].candidates(row) != nil })
		}
	}
	text, err := sheet.Read(source, o)
	if err != nil {
		return sheet.WithFlag(err)
	}
	if c.table, err = model.ParseSheet(text, wanted); err != nil {
		return err
	}
	if wanted == nil && roles[0].candidates(c.table.Header) == nil {
		for _, row := range c.table.Rows[:min(len(c.table.Rows), 20)] {
			if found := roles[0].candidates(row); found != nil {
				if c.table, err = model.ParseSheet(text, []string{row[found[0]].Text}); err != nil {
					return err
				}
				break
			}
		}
	}
	switch {
	case c.table.Truncated:
		return errors.New("it has too many cells")
	case len(c.table.Header) == 0:
		return errors.New("it is empty")
	}
	return nil
}

// assignColumns gives each role its column: the one that --column names, or else one with a usual
// header.
func (c *converter) assignColumns() error {
	header := c.table.Header
	c.columns = map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(c.Columns)) {
		found := c.table.Find(c.Columns[name])
		switch {
		case !slices.ContainsFunc(roles, func(r role) bool { return r.name == name }):
			return fmt.Errorf("--column: %.40q is not a role; see --help", name)
		case len(found) == 1:
			c.columns[name] = found[0]
		case c.Columns[name] != "none":
			return c.headerError("%d columns are called %.40q", len(found), c.Columns[name])
		}
	}
	for _, r := range roles {
		if _, given := c.Columns[r.name]; !given {
			c.chooseColumn(r)
		}
	}
	if !c.has("address") {
		return c.headerError("no column looks like the register's address: name it with --column address=HEADER")
	}
	for i, cell := range header {
		if !c.used(i) && cell.Text != "" {
			c.note(c.line(header), "the column %.60q is not used; --column ROLE=HEADER gives it a role", cell.Text)
		}
	}
	return nil
}

func roleNamed(name string) role {
	return roles[slices.IndexFunc(roles, func(r role) bool { return r.name == name })]
}

// hinted returns the unused columns whose header matches the hint of a role, and is not a usual
// header of any role.
func (c *converter) hinted(name string) (found []int) {
	for i, cell := range c.table.Header {
		usual := slices.ContainsFunc(roles, func(r role) bool { return r.candidates([]model.Cell{cell}) != nil })
		hint := hints[name]
		suggestsRole := hint != nil && hint.MatchString(cell.Text)
		if suggestsRole && !usual && !c.used(i) {
			found = append(found, i)
		}
	}
	return found
}

// chooseColumn picks the column of a role, and asks the user if the choice is ambiguous.
func (c *converter) chooseColumn(r role) {
	found := slices.DeleteFunc(r.candidates(c.table.Header), c.used)
	if r.name == "type" || r.name == "area" { // a column called "Type" can have either role, so its cells decide
		found = slices.DeleteFunc(slices.Concat(roleNamed("type").candidates(c.table.Header), roleNamed("area").candidates(c.table.Header)), func(i int) bool {
			if c.used(i) || c.namesAreas(i) != (r.name == "area") {
				return true
			}
			return r.name == "type" && !slices.Contains(found, i)
		})
	}
	q := Question{Flag: "--column " + r.name + "=", Text: "Which column has the " + r.name + "?"}
	none := "" // what the answer "none" means, if that answer is offered
	switch {
	case len(found) == 0:
		found = c.hinted(r.name)
		if r.name == "scale" {
			none = "raw values are not scaled by a column"
		}
	case r.name == "offset" && len(found) == 1 && normalizeName(c.table.Header[found[0]].Text) == "offset":
		q.Text = "Which column is added to the value?"
		none = "it is the offset of the address"
	case r.name == "decimals" && c.has("scale"):
		return
	case r.name == "decimals":
		q.Text = "Which column moves the decimal point, so that 230 with 1 is 23.0?"
		none = "it is only for display"
	}
	offersNone := none != ""
	unambiguous := len(found) == 1 && !offersNone
	firstWillDo := len(found) > 1 && (r.name == "description" || r.name == "name")
	if unambiguous || firstWillDo {
		c.columns[r.name] = found[0]
		return
	}
	if len(found) == 0 {
		return
	}
	for _, i := range found {
		q.Choices = append(q.Choices, Choice{c.table.Header[i].Text, fmt.Sprintf("column %d", i+1)})
	}
	if offersNone {
		q.Choices = append(q.Choices, Choice{"none", none})
	}
	chosen := c.answer(new(string), q)
	if at := slices.IndexFunc(found, func(i int) bool { return c.table.Header[i].Text == chosen }); at >= 0 {
		c.columns[r.name] = found[at]
	}
}

// namesAreas reports whether most filled cells of a column are register areas or function codes.
func (c *converter) namesAreas(column int) bool {
	votes := 0
	for _, row := range c.table.Rows {
		switch {
		case column >= len(row) || row[column].Text == "":
		case areaOf(row[column].Text) != "":
			votes++
		default:
			votes--
		}
	}
	return votes > 0
}

func (c *converter) headerError(format string, args ...any) error {
	return &model.SheetError{Line: c.line(c.table.Header), Column: 1, Detail: fmt.Sprintf(format, args...)}
}

func (c *converter) used(column int) bool {
	return slices.Contains(slices.Collect(maps.Values(c.columns)), column)
}

func (c *converter) has(role string) bool {
	_, there := c.columns[role]
	return there
}

// header returns the normalized header of a role's column, or "".
func (c *converter) header(role string) string { return normalizeName(c.cell(c.table.Header, role)) }

// cell returns the text that a row has in a role's column. Dashes and N/A count as empty.
func (c *converter) cell(row []model.Cell, role string) string {
	column, there := c.columns[role]
	if !there || column >= len(row) {
		return ""
	}
	text := strings.Join(strings.Fields(row[column].Text), " ")
	if slices.Contains([]string{"-", "--", "---", "–", "—", "/", "n/a", "none"}, strings.ToLower(text)) {
		return ""
	}
	if role == "address" || role == "end" {
		return c.ungrouped(text)
	}
	return text
}
