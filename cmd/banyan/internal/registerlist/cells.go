package registerlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// formats are the driver's formats, with their size in registers and the names that vendors use.
var formats = []struct {
	name      string
	registers int
	aliases   string
}{
	{"uint16", 1, "u16 int16u uint16t unsigned16 unsignedint16 unsignedshort ushort word 16bitunsigned unsigned16bit enum enum16 bitfield16 bitmap16"},
	{"int16", 1, "s16 i16 sint16 int16s int16t signed16 signedint16 signedshort short 16bitsigned signed16bit"},
	{"uint32", 2, "u32 int32u uint32t unsigned32 unsignedint32 dword udint 32bitunsigned unsigned32bit enum32 bitfield32 bitmap32 acc32"},
	{"int32", 2, "s32 i32 sint32 int32s int32t signed32 signedint32 dint 32bitsigned signed32bit"},
	{"uint64", 4, "u64 int64u uint64t unsigned64 ulint qword acc64"},
	{"int64", 4, "s64 i64 sint64 int64s int64t signed64 lint"},
	{"float32", 2, "f32 fp32 float real real32 single ieee754 floatieee754 32bitfloat float32bit"},
	{"float64", 4, "f64 fp64 double lreal real64"},
	{"bit", 1, "bool boolean"},
	{"string", 0, "str ascii char text utf8"},
}

// widthless maps type names whose width differs between vendors to the prefix of their format.
var widthless = map[string]string{
	"int": "int", "integer": "int", "signed": "int", "sint": "int", "signedint": "int", "long": "int", "signedlong": "int",
	"uint": "uint", "unsigned": "uint", "unsignedint": "uint", "ulong": "uint", "unsignedlong": "uint", "bitmap": "uint", "bitfield": "uint",
}

// sizedString matches a type such as String[8], after normalizeName.
var sizedString = lazyregexp.New(`^(?:string|str|ascii|char)(\d{1,3})$`)

// formatOf returns the format that a type name stands for, or "", and its size in registers.
func formatOf(text string) (string, int) {
	text = normalizeName(text)
	for _, f := range formats {
		if f.name == text || slices.Contains(strings.Fields(f.aliases), text) ||
			f.name == "string" && sizedString.MatchString(text) {
			return f.name, f.registers
		}
	}
	return "", 0
}

// functionCode matches the code of a read function, such as 3, 03h, FC3 or 0x03.
var functionCode = lazyregexp.New(`^(?:fc ?|0x)?0?([1-4])(?:h|\.0+)?(?:$|[ ,/;&(])`)

// areaPrefix matches the start of MODBUS_INPUT_REGISTER, after normalizeName.
var areaPrefix = lazyregexp.New(`^(?:modbus|mb)`)

// byteType matches the 8-bit types, which are known and not converted.
var byteType = lazyregexp.New(`(?i)^(?:[usi]|[us]?int)8$|^byte$`)

// areaOf returns the area that a name or a read function's code stands for, or "".
func areaOf(text string) string {
	if m := functionCode.FindStringSubmatch(strings.ToLower(text)); m != nil {
		return [...]string{"coil", "discrete", "holding", "input"}[m[1][0]-'1']
	}
	switch name := strings.TrimPrefix(areaPrefix.ReplaceAllString(normalizeName(text), ""), "read"); {
	case strings.HasPrefix(name, "holding"), name == "hr", name == "h", name == "4x":
		return "holding"
	case strings.HasPrefix(name, "inputreg"), name == "input", name == "ir", name == "i", name == "3x":
		return "input"
	case strings.HasPrefix(name, "coil"), strings.HasPrefix(name, "discreteoutput"), name == "c", name == "0x":
		return "coil"
	case strings.HasPrefix(name, "discrete"), name == "inputstatus", name == "di", name == "d", name == "1x":
		return "discrete"
	}
	return ""
}

var areaHeading = lazyregexp.New(`(?i)\b(?:(?:holding|input) ?registers?\b|discrete (?:in|out)puts?\b|coils\b|coil(?: status)?$)`)

// headingArea returns the one area that a heading names, or "". It is stricter than areaOf: "Input" and
// "3 phase values" are headings of measurements.
func headingArea(text string) string {
	if found := areaHeading.FindAllString(text, 2); len(found) == 1 {
		return areaOf(found[0])
	}
	return ""
}

// orderOf returns the driver's name of a byte order, or "". "Little endian" is not accepted, because
// vendors use it for both cdab and dcba.
func orderOf(text string) string {
	switch name := normalizeName(text); name {
	case "abcd", "cdab", "badc", "dcba":
		return name
	case "highfirst", "highwordfirst", "mswfirst", "bigendian":
		return "abcd"
	case "lowfirst", "lowwordfirst", "lswfirst":
		return "cdab"
	}
	return ""
}

var (
	// addressForm matches an address, then optionally a bit (100.3) or the end of a range (100-103).
	addressForm = lazyregexp.New(`^(\w+)(?:[.:](\d{1,2})| ?(?:-|–|~|\.\.\.?|/|to) ?(\w+))?$`)
	// startsAsAddress tells the first row of a list from its header.
	startsAsAddress = lazyregexp.New(`^(?:\d|[A-Fa-f]{1,3}\d[[:xdigit:]]{0,2}[hH]?$)`)
	bareHex         = lazyregexp.New(`^(?:\d[0-9A-Fa-f]{0,3}|[0-9A-Fa-f]{4})$`)
)

var (
	wholeNumber   = lazyregexp.New(`^\d+$`)
	roundThousand = lazyregexp.New(`^\d+[,.]000$`)
	groupedNumber = lazyregexp.New(`^([1-9]|[1-6]\d)[,. '’](\d{3})$`)
)

// ungrouped removes the thousands separator that a spreadsheet puts into an address up to 65,535.
// It leaves 100,101 alone, which may be two registers, and 40.000 if the column may be formatted
// with three decimals.
func (c *converter) ungrouped(text string) string {
	if !c.hasWholeAddress && roundThousand.MatchString(text) {
		return text
	}
	return groupedNumber.ReplaceAllString(text, "$1$2")
}

// parseAddress reads an address: decimal, 0x64 or 64h.
func (c *converter) parseAddress(text string) (int, error) {
	digits := strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(text), "0x"), "h")
	base := 10
	if c.hex || len(digits) < len(text) {
		base = 16
	}
	n, err := strconv.ParseUint(digits, base, 20)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not an address", text)
	}
	return int(n), nil
}

var namedValue = lazyregexp.New(`^(-?\d{1,9}) ?[=:] ?([^=:]+)$`)

// namedValues converts "0=Off; 1=On" to the entries of a YAML mapping. It returns "" for any other
// text.
func namedValues(text string) string {
	var pairs []string
	seen := map[int]bool{}
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(";,|\n", r) }) {
		m := namedValue.FindStringSubmatch(strings.TrimSpace(part))
		if m == nil {
			return ""
		}
		n, _ := strconv.Atoi(m[1]) // nine digits fit
		if seen[n] || len(seen) == 1000 {
			return ""
		}
		seen[n] = true
		pairs = append(pairs, fmt.Sprintf("%d: %q", n, m[2]))
	}
	return strings.Join(pairs, ", ")
}
