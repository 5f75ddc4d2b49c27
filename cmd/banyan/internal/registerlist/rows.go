package registerlist

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
	"banyan/internal/units"
	"banyan/model"
)

// point is one row of a list.
type point struct {
	line                           int
	name, title, description, unit string
	number                         int // the register's number in the list
	address                        int // the address on the wire
	area, format, order, values    string
	registers, bit                 int // bit is -1 for none
	scale, offset                  float64
	scaleIsFactor                  bool // the scale came from the unit or the decimals column, so it is never a divisor
	hasScale                       bool // the row gives a scale, which may be 1
	writable                       bool
}

// readPoints reads the rows, and notes those that it leaves out.
func (c *converter) readPoints(selected func(int) bool) (points []*point) {
	section := "" // the area that the last heading named
	for _, row := range c.table.Rows {
		filled := filledCells(row)
		if len(filled) == 1 && headingArea(filled[0].Text) != "" {
			section = headingArea(filled[0].Text)
			c.note(c.line(row), "the rows below %.60q are of the area %s, unless they name another", filled[0].Text, section)
			continue
		}
		p := &point{line: c.line(row), area: section, bit: -1, scale: 1, title: cmp.Or(c.cell(row, "name"), c.cell(row, "description"))}
		noted := len(c.notes)
		err := c.readRow(p, row)
		if err == nil && p.hasScale && !p.scaleIsFactor {
			c.scales = append(c.scales, p.scale)
		}
		switch number, known := c.startNumber(row); {
		case known && !selected(number):
			c.notes = c.notes[:noted]
		case err != nil:
			c.leaveOut(p.line, cmp.Or(p.title, filled[0].Text), err)
		default:
			// A spreadsheet takes 100.10 for a number, and drops its zero.
			n := len(points)
			followsHighBit := n > 0 && points[n-1].number == p.number && points[n-1].bit > 8
			if p.bit == 1 && followsHighBit && c.cell(row, "bit") == "" {
				p.bit = 10
				c.note(p.line, "%.60q is read as bit 10, because it follows bit %d", p.title, points[n-1].bit)
			}
			points = append(points, p)
		}
	}
	return points
}

// startNumber returns the number of a row's first register.
func (c *converter) startNumber(row []model.Cell) (int, bool) {
	m := addressForm.FindStringSubmatch(c.cell(row, "address"))
	if m == nil {
		return 0, false
	}
	number, err := c.parseAddress(m[1])
	return number, err == nil
}

// detectLayout determines from all rows whether addresses have bit suffixes, and whether the length
// in String[8] counts registers or characters. The distance to the next row's address decides that.
func (c *converter) detectLayout() {
	rows, votes := c.table.Rows, map[int]int{}
	for i, row := range rows {
		if m := addressForm.FindStringSubmatch(c.cell(row, "address")); m != nil && strings.Trim(m[2], "0") != "" {
			c.hasBits = true
		}
		if length := stringLength(c.cell(row, "type")); length > 1 && i+1 < len(rows) {
			at, _ := c.startNumber(row)
			switch next, _ := c.startNumber(rows[i+1]); next - at {
			case length:
				votes[1]++
			case (length + 1) / 2:
				votes[2]++
			}
		}
	}
	if votes[1] > 0 && votes[2] == 0 {
		c.charsPerRegister = 1
	} else if votes[2] > votes[1] {
		c.charsPerRegister = 2
	}
}

// stringLength is the number in a type such as String[8], or 0.
func stringLength(text string) (length int) {
	if m := sizedString.FindStringSubmatch(normalizeName(text)); m != nil {
		length, _ = strconv.Atoi(m[1])
	}
	return length
}

// detectConventions determines from all rows whether addresses are hexadecimal, and whether the
// size column counts registers, bytes or bits.
func (c *converter) detectConventions() {
	c.hex = strings.Contains(c.header("address"), "hex")
	votes := map[int]int{}
	for _, row := range c.table.Rows {
		address := c.cell(row, "address")
		c.hasWholeAddress = c.hasWholeAddress || c.table.Fit(row) && wholeNumber.MatchString(address)
		lettersAndDigits := strings.ContainsAny(address, "abcdefABCDEF") && strings.ContainsAny(address, "0123456789")
		if !c.hex {
			c.hex = c.table.Fit(row) && bareHex.MatchString(address) && lettersAndDigits
		}
		size, _ := strconv.Atoi(c.cell(row, "size"))
		if format, registers := formatOf(c.cell(row, "type")); registers > 0 && format != "bit" && size%registers == 0 {
			votes[size/registers]++
		}
	}
	switch header := c.header("size"); {
	case strings.Contains(header, "byte"):
		c.sizePerRegister = 2
	case strings.Contains(header, "word"), strings.Contains(header, "reg"), header == "quantity":
		c.sizePerRegister = 1
	default:
		for _, per := range []int{1, 2, 16} {
			if votes[per] > 0 && (c.sizePerRegister == 0 || votes[per] > votes[c.sizePerRegister]) {
				c.sizePerRegister = per
			}
		}
	}
	if c.hex {
		c.note(c.line(c.table.Header), "all addresses are read as hexadecimal")
	}
	c.detectLayout()
}

// readRow fills p from a row. An error says why the row is left out.
func (c *converter) readRow(p *point, row []model.Cell) error {
	access := normalizeName(c.cell(row, "access"))
	_, hasNumber := c.startNumber(row)
	switch {
	case c.cell(row, "address") == "", len(filledCells(row)) == 1 && !hasNumber:
		return errors.New("it has no address")
	case !c.table.Fit(row):
		return misfitf("the row has %d cells, the header %d", len(row), len(c.table.Header))
	case slices.Contains([]string{"reserved", "reserve", "unused", "notused", "spare"}, normalizeName(p.title)),
		c.cell(row, "type") == "" && slices.ContainsFunc(row, func(cell model.Cell) bool { return normalizeName(cell.Text) == "reserved" }):
		return errors.New("it has no value")
	case slices.Contains([]string{"w", "wo", "write", "writeonly"}, access):
		return errors.New("it cannot be read")
	}
	if text := c.cell(row, "area"); text != "" {
		if p.area = areaOf(text); p.area == "" {
			return misfitf("%.40q is not a register area or a read function; --column area=none with --area gives all rows one", text)
		}
	}
	p.description, p.writable = c.cell(row, "description"), slices.Contains([]string{"rw", "wr", "readwrite"}, access) ||
		strings.HasPrefix(c.header("access"), "writ") && slices.Contains([]string{"yes", "y", "true", "x"}, access)
	if err := c.readAddress(p, row); err != nil {
		return err
	}
	if err := cmp.Or(c.readFormat(p, row), c.readScale(p, row)); err != nil {
		return err
	}
	if text := c.cell(row, "order"); text != "" && p.registers > 1 && p.format != "string" {
		if p.order = orderOf(text); p.order == "" && c.WordOrder == "" {
			return misfitf("the order %.40q is not clear: give --word-order", text)
		}
	}
	role := "values"
	if c.cell(row, role) == "" && namedValueStart.MatchString(p.unit) { // some lists put named values in the unit column
		role, p.unit = "unit", ""
	}
	if c.cell(row, role) != "" {
		text := row[c.columns[role]].Text
		p.values = namedValues(text)
		scaled := p.scale != 1 && p.scale != 0 || p.offset != 0
		if p.values == "" || scaled || !strings.Contains(p.format, "int") {
			p.values = ""
			c.note(p.line, "%.60q keeps its numbers: the values %.60q are not converted", p.title, text)
		}
	}
	return nil
}

// readAddress reads the address, the bit, and the size if the row gives one.
func (c *converter) readAddress(p *point, row []model.Cell) (err error) {
	address := c.cell(row, "address")
	m := addressForm.FindStringSubmatch(address)
	switch {
	case roundThousand.MatchString(address):
		return misfitf("%.40q is not an address: its zeros may be thousands or decimals, so write it without a separator", address)
	case m == nil:
		return misfitf("%.40q is not an address", address)
	}
	if p.number, err = c.parseAddress(m[1]); err != nil {
		return misfit{err}
	}
	if format, _ := formatOf(c.cell(row, "type")); !c.hasBits && format != "bit" {
		m[2] = "" // 100.0 is how some programs write a number
	}
	if text := cmp.Or(m[2], c.cell(row, "bit")); text != "" {
		if p.bit, err = strconv.Atoi(text); err != nil || p.bit < 0 || p.bit > 15 {
			return fmt.Errorf("%.40q is not one bit from 0 to 15", text)
		}
	}
	if text := c.cell(row, "size"); text != "" && !strings.ContainsAny(text, "0123456789") {
		return misfitf("%.40q is not a size; --column size=none ignores the column", text)
	}
	if size, _ := strconv.Atoi(c.cell(row, "size")); size > 0 && size < 1<<16 && c.sizePerRegister > 0 {
		p.registers = (size + c.sizePerRegister - 1) / c.sizePerRegister
	}
	if length := stringLength(c.cell(row, "type")); p.registers == 0 && c.charsPerRegister > 0 {
		p.registers = (length + c.charsPerRegister - 1) / c.charsPerRegister
	}
	if end := cmp.Or(m[3], c.cell(row, "end")); end != "" {
		last, err := c.parseAddress(end)
		if err != nil || last < p.number {
			return misfitf("%.40q is not a range of addresses", m[0])
		}
		p.registers = last - p.number + 1
	}
	return nil
}

// readFormat reads the type. p.format stays empty if the row names no type.
func (c *converter) readFormat(p *point, row []model.Cell) error {
	text := c.cell(row, "type")
	format, registers := formatOf(text)
	if start := widthless[normalizeName(text)]; start != "" {
		if format, registers = formatOf(start + strconv.Itoa(16*p.registers)); format == "" {
			_, width := formatOf(c.Type)
			if format, registers = formatOf(start + strconv.Itoa(16*width)); format == "" {
				return fmt.Errorf("the width of %.40q is not given: add a size column, or give --type", text)
			}
		}
	}
	if format == "float32" && p.registers == 4 && !strings.Contains(text, "32") {
		format, registers = "float64", 4
	}
	switch {
	case p.bit >= 0 && (registers > 1 || format == "string"):
		return fmt.Errorf("it is a bit of a %s, and only bits of single registers are converted", format)
	case p.bit >= 0:
		format, registers = "bit", 1
	case text == "":
		return nil
	case format == "":
		return fmt.Errorf("the type %.40q is not supported", text)
	case format == "string" && (p.registers < 1 || p.registers > 125):
		return errors.New("a string needs its length, 1 to 125 registers, as a range or in a size column")
	case format == "string":
		registers = p.registers
	case p.registers != 0 && p.registers != registers:
		return misfitf("a %s has %d registers, but the list gives it %d", format, registers, p.registers)
	}
	p.format, p.registers = format, registers
	return nil
}

var (
	namedValueStart = lazyregexp.New(`^-?\d+ ?=`)
	// scaledUnit matches 0.1 V and 10W, and dividedUnit matches V/10 and 1/10 V. Both forms give the
	// value of one raw count.
	scaledUnit  = lazyregexp.New(`^(-?(?:0[.,]\d{1,9}|10{0,9}|1[.,]00?)) ?([\pL°%℃].*)?$`)
	dividedUnit = lazyregexp.New(`^(?:1/(10{1,9}) ?([\pL°%℃].*)?|([\pL°%℃]+) ?/ ?(10{1,9}))$`)
	// unitWithNumber matches the other units that may have a scale, such as 5 min and V/256, but not 1/min.
	unitWithNumber = lazyregexp.New(`^(?:[x×*/] ?|1/)?\d[\d.,]* ?[\pL°%℃]*$|^[\pL°%℃]+ ?[×*/] ?\d[\d.,]*$`)
	// timesUnit matches x10 V and V*10, which vendors use for a factor as well as for a divisor.
	timesUnit = lazyregexp.New(`^(?:[x×*] ?(0[.,]\d{1,9}|10{1,9}) ?([\pL°%℃].*)?|([\pL°%℃]+?) ?[x×*] ?(0[.,]\d{1,9}|10{1,9}))$`)
)

// splitUnit splits a text such as "0.1 V" into the unit and the number. isFactor is false if the
// number could be a divisor.
func splitUnit(text string) (unit string, number float64, isFactor, found bool) {
	parse := func(digits string) float64 {
		v, _ := strconv.ParseFloat(strings.Replace(digits, ",", ".", 1), 64)
		return v
	}
	if m := scaledUnit.FindStringSubmatch(text); m != nil {
		return m[2], parse(m[1]), true, true
	}
	if m := dividedUnit.FindStringSubmatch(text); m != nil {
		return m[2] + m[3], 1 / parse(m[1]+m[4]), true, true
	}
	if m := timesUnit.FindStringSubmatch(text); m != nil {
		number = parse(m[1] + m[4])
		return m[2] + m[3], number, number < 1, true
	}
	return text, 1, false, false
}

// readScale reads the unit, the scale and the offset.
func (c *converter) readScale(p *point, row []model.Cell) (err error) {
	p.unit = c.cell(row, "unit")
	if text := c.cell(row, "offset"); text != "" {
		if p.offset, err = c.decimal("offset", text); err != nil {
			return err
		}
	}
	scaleUnit := ""
	if text := c.cell(row, "scale"); text != "" {
		if p.scale, scaleUnit, err = c.resolution(strings.TrimLeft(text, "xX×* "), p.unit); err != nil {
			return err
		}
		p.hasScale = true
	} else if text := c.cell(row, "decimals"); text != "" && !strings.HasPrefix(p.format, "float") {
		places, err := strconv.Atoi(text)
		if err != nil || places < 0 || places > 9 {
			return misfitf("%.40q is not a number of decimals: write one from 0 to 9", text)
		}
		p.scale, p.scaleIsFactor = math.Pow10(-places), true
	}
	if scaleUnit != "" {
		return p.resolveUnit(scaleUnit)
	}
	if unit, number, isFactor, found := splitUnit(p.unit); found && number == 1 {
		p.unit = unit
	} else if found {
		agrees := p.scale == 1 || p.scale == number || p.scale == 1/number
		if !agrees || number == 0 {
			return misfitf(unitDisagrees, p.unit)
		}
		p.scale = number
		p.unit = unit
		p.scaleIsFactor = isFactor
		p.hasScale = true
	} else if unitWithNumber.MatchString(p.unit) {
		return misfitf("the number in its unit %.40q may be a scale: move it to a scale column", p.unit)
	}
	return nil
}

const unitDisagrees = "its unit %.40q and its scale disagree: correct one of them"

// resolutionForm matches a number or a fraction, and optionally its unit, as in 10 Wh, 1/10 and 0.1 V/bit.
var resolutionForm = lazyregexp.New(`^(-?[\d.,]+)(?: ?/ ?(\d+))? ?([\pL°%℃].*?)?(?i: ?(?:/|per) ?(?:bit|lsb|digit|count))?$`)

// resolution reads the text of a scale. Its unit, if it has one, must be known, or be that of the row.
func (c *converter) resolution(text, rowUnit string) (scale float64, unit string, err error) {
	rowUnit, _, _, _ = splitUnit(rowUnit)
	m := resolutionForm.FindStringSubmatch(text)
	if m == nil || !slices.Contains([]string{"", rowUnit}, m[3]) && !units.Known(m[3]) {
		m = []string{text, text, "", ""}
	}
	if scale, err = c.decimal("scale", m[1]); err != nil {
		return 0, "", err
	}
	divisor, err := strconv.ParseUint(cmp.Or(m[2], "1"), 10, 64)
	if err != nil || divisor == 0 {
		return 0, "", misfitf("its scale %.40q is not a usable number", text)
	}
	return scale / float64(divisor), m[3], nil
}

// resolveUnit converts a scale that has a unit of its own, and so is the value of one raw count, to the row's unit.
func (p *point) resolveUnit(scaleUnit string) error {
	unit, number, _, _ := splitUnit(p.unit)
	unit = cmp.Or(unit, scaleUnit)
	zero, _ := units.Convert(0, scaleUnit, unit) // a scale is a difference, so 1 K is 1 °C
	one, isCompatible := units.Convert(1, scaleUnit, unit)
	scale, _ := strconv.ParseFloat(strconv.FormatFloat(p.scale*(one-zero), 'g', 12, 64), 64) // without rounding errors
	if !isCompatible || scale == 0 || !slices.Contains([]float64{1, scale, 1 / scale}, number) {
		return misfitf(unitDisagrees, p.unit)
	}
	p.scale, p.unit, p.scaleIsFactor = scale, unit, true
	return nil
}

func (c *converter) decimal(role, text string) (float64, error) {
	v, err := c.table.Value(model.TypeFloat64, c.columns[role], text)
	switch {
	case err != nil && strings.HasSuffix(strings.ToUpper(text), "SF"): // as SunSpec calls them
		return 0, fmt.Errorf("its %s is in another register, %.40q", role, text)
	case errors.Is(err, model.ErrAmbiguousNumber):
		return 0, misfitf("its %s: %w", role, err)
	case err != nil:
		return 0, misfitf("its %s %.40q is not understood: write a number like 0.1", role, text)
	}
	size := math.Abs(v.Float64())
	outOfRange := size > 1e30 || size != 0 && size < 1e-30
	if v.IsNone() || math.IsNaN(size) || outOfRange {
		return 0, misfitf("its %s %.40q is not a usable number", role, text)
	}
	return v.Float64(), nil
}
