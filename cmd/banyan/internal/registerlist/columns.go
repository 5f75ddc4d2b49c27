package registerlist

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/text/lazyregexp"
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
	{"name", "name parameter parametername variable variablename signal signalname registername point pointname tag tagname label title measurement bezeichnung"},
	{"description", "description comment comments remark remarks note notes info meaning beschreibung"},
	{"type", "type datatype format dataformat valuetype datentyp typ"},
	{"area", "area registertype regtype table objecttype function functioncode readfunction fc funktionscode"},
	{"size", "size length len words registers quantity count bytes numberofregisters noofregisters wordcount länge"},
	{"unit", "unit units engineeringunit engineeringunits uom einheit"},
	{"scale", "scale scaling scalefactor scalingfactor factor gain multiplier resolution divisor divider divisionfactor faktor skalierung"},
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

// assignColumns gives each role its column: the one that --column names, or else one with a usual
// header.
func (c *converter) assignColumns() error {
	c.columns = map[string]int{}
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(c.Columns)) {
		if err := c.assignColumn(name, c.Columns[name]); err != nil {
			problems = append(problems, fmt.Sprintf("--column %.40s: %v", name, err))
		}
	}
	for _, r := range roles {
		if _, given := c.Columns[r.name]; !given && problems == nil {
			c.chooseColumn(r)
		}
	}
	if problems == nil && !c.has("address") {
		problems = append(problems, "no column looks like the register's address: give its header or its number with --column address=")
	}
	if problems == nil {
		return nil
	}

	var names []string
	for _, cell := range c.table.Header[:min(len(c.table.Header), 30)] {
		names = append(names, cell.Text)
	}
	return &model.SheetError{Line: c.line(c.table.Header), Column: 1, Detail: fmt.Sprintf("%s; the columns are %.40q", strings.Join(problems, "; "), names)}
}

// assignColumn gives a role the column with a header or a number.
func (c *converter) assignColumn(name, column string) error {
	found := c.table.Find(column)
	if number, _ := strconv.Atoi(column); number >= 1 && number <= len(c.table.Header) {
		found = []int{number - 1}
	}
	switch {
	case !slices.ContainsFunc(roles, func(r role) bool { return r.name == name }):
		return errors.New("there is no such role, see --help")
	case column == "none":
	case len(found) == 0:
		return fmt.Errorf("there is no column %.40q", column)
	case len(found) > 1:
		return fmt.Errorf("%d columns are called %.40q, so give a number, such as %d", len(found), column, found[0]+1)
	case c.used(found[0]):
		return fmt.Errorf("%s already has a role", c.table.ColumnName(found[0]))
	default:
		c.columns[name] = found[0]
	}
	return nil
}

// report says which columns are used for what, and which columns and lines are not.
func (c *converter) report() string {
	roles := map[int]string{}
	for role, column := range c.columns {
		roles[column] = role
	}
	return c.table.Report(roles, c.workbook)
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
	switch r.name { // a column called "Type", "Register type" or "Size" can have several roles, so its cells decide
	case "area":
		found = slices.DeleteFunc(slices.Concat(roleNamed("type").candidates(c.table.Header), found), func(i int) bool {
			return c.used(i) || !c.mostlyHas(i, isArea)
		})
	case "type":
		if found = slices.DeleteFunc(found, func(i int) bool { return c.mostlyHas(i, isArea) }); len(found) > 0 {
			break
		}
		for i := range c.table.Header {
			if !c.used(i) && c.mostlyHas(i, isType) {
				found = append(found, i)
			}
		}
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
		q.Choices = append(q.Choices, Choice{c.columnValue(i), fmt.Sprintf("column %d", i+1)})
	}
	if offersNone {
		q.Choices = append(q.Choices, Choice{"none", none})
	}
	chosen := c.answer(new(string), q)
	if at := slices.IndexFunc(found, func(i int) bool { return c.columnValue(i) == chosen }); at >= 0 {
		c.columns[r.name] = found[at]
	}
}

// plainHeader matches a header that --column and a shell take as it is, within double quotes.
var plainHeader = lazyregexp.New(`^\pL[\pL\d ()./_-]*$`)

// columnValue returns what --column needs to name a column: its header, or else its number.
func (c *converter) columnValue(column int) string {
	if name := c.table.Header[column].Text; plainHeader.MatchString(name) && name != "none" && len(c.table.Find(name)) == 1 {
		return name
	}
	return strconv.Itoa(column + 1)
}

func isArea(text string) bool { return areaOf(text) != "" }

func isType(text string) bool {
	format, _ := formatOf(text)
	return format != "" || byteType.MatchString(text)
}

// mostlyHas reports whether most filled cells of a column pass a test.
func (c *converter) mostlyHas(column int, test func(string) bool) bool {
	votes := 0
	for _, row := range c.table.Rows {
		switch {
		case column >= len(row) || row[column].Text == "":
		case test(row[column].Text):
			votes++
		default:
			votes--
		}
	}
	return votes > 0
}

// unknownAreas returns a sentence about an unused column that is called like one of areas, or "".
func (c *converter) unknownAreas() string {
	for _, i := range roleNamed("area").candidates(c.table.Header) {
		at := slices.IndexFunc(c.table.Rows, func(row []model.Cell) bool { return i < len(row) && row[i].Text != "" && !isArea(row[i].Text) })
		if !c.used(i) && at >= 0 {
			return fmt.Sprintf(" The column %s is not used, since %.40q is not a known area.", c.table.ColumnName(i), c.table.Rows[at][i].Text)
		}
	}
	return ""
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
