package registerlist

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/modbus"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"

	"github.com/xuri/excelize/v2"
)

// convert returns the points and notes of a list, and the flags of the questions that it raised.
func convert(t *testing.T, list string, o Options) (result *Result, text, asked string) {
	t.Helper()
	o.Ask = func(q Question) (string, error) {
		asked += q.Flag
		return "", nil
	}
	result, err := Parse([]byte(list), "Meter", o)
	if err != nil {
		t.Fatal(err)
	}
	if result.Points > 0 {
		devicetest.Profile(t, modbus.Check, result.Profile)
	}
	return result, fmt.Sprint(result.Profile, result.Notes, " problems ", result.Problems, result.Report), strings.TrimSpace(asked)
}

func TestAsksOnlyWhatIsOpen(t *testing.T) {
	for list, want := range map[string]string{
		"Address,Name,Type,FC\n0,a,u16,3\n":                       "",
		"Address,Name,Type,FC\n1,a,u16,3\n":                       "--numbering",
		"Address,Name,Type\n400001,a,float\n":                     "--word-order",
		"Address,Name,Type\n40001,a,float\n":                      "--numbering --word-order",
		"Address,Name,Type,Byte order\n300001,a,float,CDAB\n":     "",
		"Address,Name\n0,a\n":                                     "--area --type",
		"Address,Name,Type,Gain\n400001,a,u16,10\n":               "--scale",
		"Address,Name,Type,Divisor\n400001,a,u16,10\n":            "",
		"Register,Address,Name,Type,FC\n1,0,a,u16,3\n":            "--column address=--numbering",
		"Register,Offset,Name,Type\n400001,0,a,u16\n":             "--column offset=",
		"Address,Name,Type,Format\n0,a,Input register,UINT16\n":   "",
		"Address,Name,Type\nHolding registers,,\n0,a,UINT16\n":    "",
		"Meter,v2\nDate,today\nAddress,Name,Type\n400001,a,u16\n": "",
	} {
		if result, text, asked := convert(t, list, Options{}); asked != want || result.Points != 1 {
			t.Errorf("%q: asked %q, want %q\n%s", list, asked, want, text)
		}
	}
}

func TestRows(t *testing.T) {
	const header = "Address;Name;Type;Size;Unit;Scale;R/W\n"
	for rows, want := range map[string]string{
		"10;Außen Température;S16;1;°C;0,1;R":           `aussen_temperature: {register: 9, area: holding, format: int16, scale: 0.1, unit: "°C"`,
		"0x10;a;u16;;0.01 kWh;;":                        `register: 15, area: holding, format: uint16, scale: 0.01, unit: "kWh"`,
		"000A;a;u16;;;;\n0010;b;u16;;;;":                "b: {register: 15,",
		"1;a;u32;4;;;\n3;b;String;16;;;":                "format: string, length: 8",
		"1,105;a;u16;;;;":                               "a: {register: 1104,",
		"12 010;a;u16;;;;":                              "a: {register: 12009,",
		"99,100;a;u32;;;;":                              "is not an address",
		"40.000;a;u16;;;;":                              "is not an address",
		"3,000;a;u16;;;;\n3,001;b;u16;;;;":              "a: {register: 2999,",
		"999;a;u16;;;;\n1.000;b;u16;;;;":                "b: {register: 999,",
		"3,000;a;u16;;;;\n4,000;b;u16;;;;":              "may be thousands or decimals",
		"1-2;a;int;;;;":                                 "format: int32, order: abcd",
		"5.3;a;bool;;;;":                                "format: bit, bit: 3",
		"1;State;u16;;;;\n2;a;u16;;;;\n3;a;u16;;;;":     "state_1: {",
		"1;a;u16;;;;RW":                                 "read-only without --writable",
		"1;a;u32;;;;\n2;b;u16;;;;":                      `{3 "b" shares a register with line 2`,
		"1;a;int;;;;":                                   `{2 "a" is left out: the width of "int" is not given`,
		"1;a;BCD;;;;":                                   `the type "BCD" is not supported`,
		"1;a;u16;;;A_SF;":                               "is left out: its scale is in another register",
		"1;a;u16;;;;W":                                  "it cannot be read",
		"1;a;u16":                                       "the row has 3 cells",
		"0;a;u16;;;;":                                   "its address -1 is outside",
		"1;a;u16;1;;;\n2;b;u16;1;;;\n3;c;float64;2;;;R": "a float64 has 4 registers, but the list gives it 2",
	} {
		o := Options{Numbering: "1", Area: "holding", WordOrder: "high-first"}
		if _, text, asked := convert(t, header+rows, o); !strings.Contains(text, want) || asked != "" {
			t.Errorf("%q: asked %q, want %q in\n%s", rows, asked, want, text)
		}
	}
}

// TestVendorsHabits has forms that real lists use, and that would give plausible wrong values.
func TestVendorsHabits(t *testing.T) {
	for _, c := range []struct{ list, scale, asked, want string }{
		{"Address;Name;Type;Scale factor\n0;a;u16;-1\n1;b;u16;1\n2;c;u16;0", "", "--scale", "scale: 0.1"},
		{"Address;Name;Type;Scale factor\n0;a;u16;-1\n1;b;u16;1\n2;c;u16;0", "exponent", "", `scale: 10, description: "b"`},
		{"Address;Name;Type;Scale factor\n0;a;s16;-10", "divide", "", "scale: -0.1"},
		{"Address;Name;Type;Scale factor\n0;a;s16;0", "multiply", "", "its scale 0 does not fit"},
		{"Address;Name;Type;Multiplication factor\n0;a;u16;0.1", "", "--column scale=", "scale: 0.1"},
		{"Address;Name;Type;Decimals\n0;a;u16;2", "", "--column decimals=", "scale: 0.01"},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;V;0.1 V", "", "", `scale: 0.1, unit: "V"`},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;0.1 V;0,1V/bit", "", "", `scale: 0.1, unit: "V"`},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;kWh;10 Wh", "", "", `scale: 0.01, unit: "kWh"`},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;°C;0.5 K", "", "", `scale: 0.5, unit: "°C"`},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;°C;1/10", "", "", `scale: 0.1, unit: "°C"`},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;0.1 V;1 V", "", "", "disagree"},
		{"Address;Name;Type;Unit;Resolution\n0;a;u16;V;0.1 A", "", "", "disagree"},
		{"Address;Name;Type;Resolution\n0;a;u16;1/0", "", "", "not a usable number"},
		{"Address;Name;Type;Resolution\n0;a;u16;10 times", "", "", "write a number like 0.1"},
		{"Address;Name;Type;Scale\n0;a;u16;1/256 A", "", "", `scale: 0.00390625, unit: "A"`},
		{"Address;Name;Type;Gain\n0;a;u16;25 W", "divide", "", `scale: 25, unit: "W"`},
		{"Address;Name;Type;Unit\n0;a;u16;V/10", "", "", `scale: 0.1, unit: "V"`},
		{"Address;Name;Type;Unit\n0;a;u16;1/100 A", "", "", `scale: 0.01, unit: "A"`},
		{"Address;Name;Type;Unit\n0;a;u16;0.010s", "", "", `scale: 0.01, unit: "s"`},
		{"Address;Name;Type;Unit\n0;a;s16;-1W", "", "", `scale: -1, unit: "W"`},
		{"Address;Name;Type;Unit\n0;a;u16;1kWh", "", "", `uint16, unit: "kWh"`},
		{"Address;Name;Type;Unit\n0;a;u16;1/min", "", "", `uint16, unit: "1/min"`},
		{"Address;Name;Type;Unit\n0;a;u16;Volt*10", "divide", "", `scale: 0.1, unit: "Volt"`},
		{"Address;Name;Type;Unit\n0;a;u16;x10 V", "", "--scale", `unit: "V"`},
		{"Address,Name,Type,dbus-unit\n0,a,u16,0=Open;1=Closed", "", "", `uint16, values: {0: "Open", 1: "Closed"}`},
		{"Address;Name;Type\n0;a;string[6]\n6;b;u16", "", "", "length: 6"},
		{"Address;Name;Type\n0;a;STR(6)\n3;b;u16", "", "", "length: 3"},
		{"Address;Name;Type\n0;a;string[6]\n9;b;u16", "", "--numbering", "a string needs its length"},
		{"Address;End address;Name;Type\n0;4;a;ASCII", "", "", "length: 5"},
		{"Address,Name,Type\n0.0,a,u16\n1.0,b,u16", "", "", "b: {register: 1, area: holding, format: uint16"},
		{"Address,Name,Type\n0.0,z,u16\n0.9,a,bool\n0.1,b,bool", "", "", "b: {register: 0, area: holding, format: bit, bit: 10"},
		{"Address;Name;Type\nInput;;\n0;a;u16", "", "", "area: holding"},
		{"Address;Name;Type\n2 Phase values;;\n0;a;u16", "", "", "area: holding"},
		{"Address;Name;Type\n4.1 Discrete outputs;;\n0;a;bool", "", "", "area: coil"},
		{"Address;Name;Type\n0;a;u16\n40001;b;u16", "", "--numbering", "b: {register: 0,"},
		{"Address;Name;Type;\n0;a;u16;\n1;b;u16;a note", "", "", "b: {register: 1,"},
	} {
		if _, text, asked := convert(t, c.list, Options{Area: "holding", Scale: c.scale}); asked != c.asked || !strings.Contains(text, c.want) {
			t.Errorf("%q: asked %q, want %q and %q in\n%s", c.list, asked, c.asked, c.want, text)
		}
	}
}

// TestColumnsAndMisfits: every column is accounted for, and a cell that does not fit stops the conversion.
func TestColumnsAndMisfits(t *testing.T) {
	const header = "Address;Name;Type;Unit;Scale\n0;a;u16;;\n"
	for _, c := range []struct {
		list, columns string
		points        int
		want          string
	}{
		{"Pump;;;\nTitle;Register type;Register;Size of variable;Min\na;MODBUS_INPUT_REGISTER;0;s16;1", "", 1,
			`columns used: "Title" as name, "Register type" as area, "Register" as address, "Size of variable" as type; columns left out: "Min"; lines left out: 1 "Pump"`},
		{"Register type;Register;Size\nMODBUS_INPUT_REGISTER;0;s16", "", 1, "area: input, format: int16"},
		{"0;a;s16\n1;b;u16", "address=1 name=2", 2, "a: {register: 0, area: holding, format: int16"},
		{"Pump\nID;Name;Type\n0;a;s16", "address=1", 1, `"ID" as address, "Name", "Type"`},
		{"Address;X;X\n0;u16;s16", "type=3", 1, "format: int16"},
		{header + "x;b;u16;;\n2;c;u16;;ten", "", 0, `problems [{3 "b": "x" is not an address } {4 "c": its scale "ten" is not understood`},
		{header + "1;b;u16;;ten", "scale=none", 2, `columns left out: "Scale"`},
		{header + "1;b;u16;V/256;", "", 0, "may be a scale"},
		{header + "1;b;u16;V/256;", "unit=none", 2, ""},
		{header + "Alarms;;;;\n1;b;u16;;", "", 2, `"Alarms" is left out`},
		{header + strings.Repeat("1;b;u8;;\n", 9), "", 1, `{7 "b" is left out: the type "u8" is not supported (also 4 more rows)`},
	} {
		o := Options{Area: "holding", Columns: map[string]string{}}
		for pair := range strings.FieldsSeq(c.columns) {
			role, column, _ := strings.Cut(pair, "=")
			o.Columns[role] = column
		}
		if result, text, asked := convert(t, c.list, o); asked != "" || result.Points != c.points || !strings.Contains(text, c.want) {
			t.Errorf("%q: asked %q, want %d points and %q in\n%s", c.list, asked, c.points, c.want, text)
		}
		o.SkipInvalid = true
		if result, text, _ := convert(t, c.list, o); result.Points == 0 {
			t.Errorf("%q with --skip-invalid: %s", c.list, text)
		}
	}

	_, err := Parse([]byte(header), "Meter", Options{Columns: map[string]string{"name": "Name", "type": "2", "unit": "Einheit"}})
	if want := `--column type: "Name" already has a role; --column unit: there is no column "Einheit"`; err == nil || !strings.Contains(err.Error(), want) {
		t.Error(err)
	}
}

// TestNoAdviceDropsAScale: without its column, a scale or an offset would be missing from every value.
func TestNoAdviceDropsAScale(t *testing.T) {
	for _, cells := range []string{"V;ten;;", "V/256;;;", "0.1 V;0.5;;", "V;;two;", "V;;;forty"} {
		o := Options{Area: "holding", Columns: map[string]string{"decimals": "6", "offset": "7"}}
		result, text, _ := convert(t, "Address;Name;Type;Unit;Scale;Decimals;Offset\n0;a;u16;"+cells, o)
		if len(result.Problems) != 1 || strings.Contains(text, "=none") {
			t.Errorf("%q: %s", cells, text)
		}
	}
}

// TestLongWorkbook has a list of more rows than a profile takes, between sheets with other tables.
func TestLongWorkbook(t *testing.T) {
	book := excelize.NewFile()
	_, _ = book.NewSheet("Fields")
	set := func(sheet string, row int, cells ...any) {
		if err := book.SetSheetRow(sheet, fmt.Sprint("A", row), &cells); err != nil {
			t.Fatal(err)
		}
	}
	set("Sheet1", 1, "Version", "Changes")
	set("Sheet1", 2, 1, "First")
	set("Fields", 1, "See the FAQ", nil, "Register list")
	set("Fields", 2, "Description", "Address", "Type", "Scalefactor", "Writable")
	set("Fields", 3, "Voltage", 0, "uint16", 10, "no")
	for i := 1; i < 600; i++ {
		set("Fields", 3+i, fmt.Sprint("Power ", i), i, "int16", 0.1, "yes")
	}
	file, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	if result, text, _ := convert(t, file.String(), Options{}); result.Points != 500 || !strings.Contains(text, `{503 "Power 500" and the 99 points after it are left out`) {
		t.Errorf("%d points: %v", result.Points, result.Notes)
	}
	// The scale of a row that is not selected still shows that 0.1 may be a divisor.
	o := Options{Numbering: "0", Area: "holding", Registers: "7,590-599", Writable: true}
	if result, _, asked := convert(t, file.String(), o); result.Points != 11 || asked != "--scale" {
		t.Errorf("%d points, asked %q", result.Points, asked)
	}
	o.Scale = "divide"
	if _, text, _ := convert(t, file.String(), o); !strings.Contains(text, "power_599: {register: 599, area: holding, format: int16, scale: 10, writable: true") {
		t.Error(text)
	}
}

// TestImportedListReadsPymodbus polls the server of the driver's tests, whose registers are known.
func TestImportedListReadsPymodbus(t *testing.T) {
	needs.Program(t, "/usr/lib/python3/dist-packages/pymodbus")
	const list = `Register,Name,Data type,Words,Unit,Gain,Byte order,Values
40001,Voltage,UINT16,1,V,10,,
40002,Temperature,INT16,1,°C,10,,
40003,Energy,UINT32,2,Wh,1,,
40007,Balance,INT64,4,Wh,1,,
40021,Swapped,UINT32,2,,,low word first,
40031,Model,ASCII,8,,,,
40041.2,Alarm,BIT,1,,,,
40051,Mode,ENUM,1,,,,"1=manual; 2=auto"
30101,Feed,FLOAT,2,A,,,
00001,Relay,BOOL,1,,,,
10001,Door,BOOL,1,,,,
`
	result, text, asked := convert(t, list, Options{Numbering: "reference", WordOrder: "high-first", Scale: "divide"})
	if asked != "" || len(result.Notes) > 0 {
		t.Fatal(asked, text)
	}
	port := porttest.ReservePort(t)
	address := net.JoinHostPort("127.0.0.1", port)
	server := exec.CommandContext(t.Context(), "/usr/bin/python3", "../../../../devices/modbus/testdata/server.py", "127.0.0.1", port)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	devicetest.Eventually(t, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return fmt.Errorf("pymodbus, of the package python3-pymodbus: %w", err)
		}
		return conn.Close()
	})
	polled := devicetest.Poll(t, modbus.Driver{Profiles: devicetest.Profile(t, modbus.Check, result.Profile)},
		devices.Settings{"address": model.String(address), "unit": model.Int64(7), "profile": model.String("meter")})
	for name, want := range map[string]model.Value{
		"voltage": model.Float64(230.1), "temperature": model.Float64(-12.5), "energy": model.Int64(4e9), "balance": model.Int64(-5e9),
		"swapped": model.Int64(0x12345678), "model": model.String("PM-5000  rev B"), "alarm": model.Bool(true), "mode": model.String("auto"),
		"feed": model.Float64(10.5), "relay": model.Bool(true), "door": model.Bool(false),
	} {
		if got := polled.Named(name); !got.Value.Equal(want) || got.Quality != model.QualityGood {
			t.Errorf("%s is %v (%v), want %v", name, got.Value, got.Quality, want)
		}
	}
}

// FuzzParse: whatever is printed is a valid profile.
func FuzzParse(f *testing.F) {
	f.Add("Address;Name;Type;Size;Unit;Scale;R/W;Values\n1-2;a;int;2;0.1V;;RW;0=a\n5.3;null;bool;;;;;\n")
	f.Fuzz(func(t *testing.T, list string) {
		result, err := Parse([]byte(list), "Meter", Options{Writable: true, Ask: func(Question) (string, error) { return "", nil }})
		if err == nil && result.Points > 0 {
			devicetest.Profile(t, modbus.Check, result.Profile)
		}
	})
}
