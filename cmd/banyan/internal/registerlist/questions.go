package registerlist

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// reference splits a Modicon reference number, such as 40001 or 400001, into its area and address.
// The area is empty if number is not a valid reference.
func reference(number int) (area string, address int) {
	span := 10_000
	if number >= 100_000 {
		span = 100_000
	}
	if number%span == 0 {
		return "", 0
	}
	return map[int]string{0: "coil", 1: "discrete", 3: "input", 4: "holding"}[number/span], number%span - 1
}

// numbering returns how the list numbers its registers: "0", "1" or "reference". It asks the user,
// except in two clear cases: the list has a register 0 and nothing that looks like a reference
// number, or all its numbers are too large to be addresses.
func (c *converter) numbering(points []*point) string {
	lowest := slices.MinFunc(points, func(a, b *point) int { return a.number - b.number }).number
	sample, references := points[0].number, false
	for _, p := range points {
		area, _ := reference(p.number)
		looksLikeReference := area != "" && area != "coil" && !c.hex
		if !references && looksLikeReference {
			sample, references = p.number, true
		}
	}
	switch {
	case c.Numbering != "":
	case lowest == 0 && !references:
		return "0"
	case lowest > 100_000:
		return "reference"
	}
	q := Question{Flag: "--numbering ", Text: "Does the list number its registers from 0 or from 1?", Choices: []Choice{
		{"0", fmt.Sprintf("register %d is sent as address %d", sample, sample)},
		{"1", fmt.Sprintf("register %d is sent as address %d", sample, sample-1)},
	}}
	if area, address := reference(sample); references {
		q.Choices = slices.Insert(q.Choices, 0, Choice{"reference", fmt.Sprintf("%d is %s register %d", sample, area, address)})
	}
	return c.answer(&c.Numbering, q)
}

// locate completes the area, address and format of each point, and returns those that can be read.
func (c *converter) locate(points []*point) []*point {
	if len(points) == 0 {
		return nil
	}
	numbering := c.numbering(points)
	return slices.DeleteFunc(points, func(p *point) bool {
		err := c.locateOne(p, numbering)
		if err != nil {
			c.leaveOut(p.line, p.title, err)
		}
		return err != nil
	})
}

func (c *converter) locateOne(p *point, numbering string) error {
	p.address = p.number
	switch numbering {
	case "1":
		p.address--
	case "reference":
		area, address := reference(p.number)
		if area == "" || p.area != "" && p.area != area {
			return fmt.Errorf("%d is not a reference number of its area", p.number)
		}
		p.area, p.address = area, address
	}
	if p.area = cmp.Or(p.area, c.Area); p.area == "" {
		p.area = c.answer(&c.Area, Question{Flag: "--area ", Text: "Which registers are those whose rows do not say?" + c.unknownAreas(), Choices: []Choice{
			{"holding", "read with function 3"}, {"input", "function 4"}, {"coil", "function 1"}, {"discrete", "function 2"},
		}})
	}
	needsRegister := p.registers > 1 || p.bit >= 0 || p.format == "string"
	switch bits := p.area == "coil" || p.area == "discrete"; {
	case bits && needsRegister:
		return fmt.Errorf("a %s is one bit", p.area)
	case bits:
		p.format = "bit"
		p.registers = 1
		p.values = ""
	case p.format == "bit" && p.bit < 0:
		p.format = "uint16" // a whole register that is 0 or 1
	case p.format == "":
		format, registers := formatOf(c.answer(&c.Type, Question{Flag: "--type ", Text: "Which type have the rows that name none?", Choices: []Choice{
			{"uint16", "0 to 65535"}, {"int16", "-32768 to 32767"}, {"uint32", "two registers"}, {"int32", "two registers, signed"}, {"float32", "two registers, IEEE 754"},
		}}))
		if p.registers != 0 && p.registers != registers {
			return fmt.Errorf("it names no type, and has %d registers", p.registers)
		}
		p.format, p.registers = format, registers
	}
	if err := c.applyScale(p); err != nil {
		return err
	}
	scaled := p.scale != 1 || p.offset != 0
	switch {
	case p.address < 0 || p.address+p.registers > 1<<16:
		return fmt.Errorf("its address %d is outside of 0 to 65535", p.address)
	case scaled && (p.format == "bit" || p.format == "string"):
		return errors.New("a " + p.format + " cannot be scaled")
	}
	return nil
}

// scaleOperation returns how the list's scales apply to a raw value: multiply, divide or exponent.
// If no scale exceeds 1, they are factors, unless the header says otherwise. If all are small whole
// numbers and one is 0 or less, they may be powers of ten. In unclear cases the user is asked.
func (c *converter) scaleOperation() string {
	q := Question{Flag: "--scale ", Text: "What does the scale do to a raw value?", Choices: []Choice{
		{"multiply", "230 with the scale 10 is 2300"}, {"divide", "230 with the scale 10 is 23"},
	}}
	header := c.header("scale")
	suggestsExponents := func() bool {
		return slices.Min(c.scales) <= 0 || header == "sf" || strings.Contains(header, "exponent")
	}
	switch {
	case c.Scale != "":
	case strings.HasPrefix(header, "divi"):
		c.Scale = "divide"
	case suggestsExponents() && !slices.ContainsFunc(c.scales, func(s float64) bool { return !isExponent(s) }):
		q.Choices = slices.Insert(q.Choices, 0, Choice{"exponent", "230 with the scale -1 is 23"})
	case header == "multiplier", header == "resolution", !slices.ContainsFunc(c.scales, func(s float64) bool { return math.Abs(s) > 1 }):
		c.Scale = "multiply"
	}
	return c.answer(&c.Scale, q)
}

func isExponent(scale float64) bool { return scale == math.Trunc(scale) && math.Abs(scale) <= 9 }

// applyScale turns a point's scale into a factor.
func (c *converter) applyScale(p *point) error {
	if !p.hasScale || p.scaleIsFactor {
		return nil
	}
	switch operation := c.scaleOperation(); {
	case operation == "exponent" && isExponent(p.scale):
		p.scale = math.Pow10(int(p.scale))
	case operation == "exponent", p.scale == 0:
		return fmt.Errorf("its scale %v does not fit --scale %s", p.scale, operation)
	case operation == "divide":
		p.scale = 1 / p.scale
	}
	if p.scale != 1 && p.values != "" {
		p.values = ""
		c.note(p.line, "%.60q keeps its numbers, because they are scaled", p.title)
	}
	return nil
}

// completePoints sets the word order, the write access and the name of each point.
func (c *converter) completePoints(points []*point) {
	taken, readOnly := takenNames(), 0
	for i, p := range points {
		if p.registers > 1 && p.format != "string" && p.order == "" {
			p.order = orderOf(c.answer(&c.WordOrder, Question{Flag: "--word-order ", Text: "Which register of a 32-bit or 64-bit value comes first?", Choices: []Choice{
				{"high-first", "0x12345678 is 0x1234, 0x5678 (abcd)"}, {"low-first", "0x12345678 is 0x5678, 0x1234 (cdab)"},
			}}))
		}
		numeric := p.format != "bit" && p.format != "string"
		canWrite := p.area == "coil" || p.area == "holding" && numeric
		switch {
		case p.writable && !canWrite:
			c.note(p.line, "%.60q is read-only: only coils and numbers in holding registers can be written", p.title)
		case p.writable && !c.Writable:
			readOnly++
		}
		p.writable = p.writable && canWrite && c.Writable
		p.name = nameOf(p, taken)
		taken = append(taken, p.name)
		if at := slices.IndexFunc(points[:i], p.overlaps); at >= 0 {
			c.note(p.line, "%.60q shares a register with line %d: check their types", p.title, points[at].line)
		}
	}
	if readOnly > 0 {
		c.note(c.line(c.table.Header), "the registers that the list calls writable (%d) are read-only without --writable", readOnly)
	}
}

func (p *point) overlaps(other *point) bool {
	sharesRegisters := p.address < other.address+other.registers && other.address < p.address+p.registers
	return p.area == other.area && p.bit == other.bit && sharesRegisters
}
