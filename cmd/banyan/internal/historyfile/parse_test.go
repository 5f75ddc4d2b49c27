package historyfile

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/model"

	"github.com/xuri/excelize/v2"
)

// read is readWith for a user who gives --zone UTC when a time has no zone.
func read(source string, o Options) string {
	got := readWith(source, o)
	if strings.Contains(got, "has no time zone") {
		o.Zone = time.UTC
		return readWith(source, o)
	}
	return got
}

// readWith returns the samples of a file as "month-day time=value/quality" in UTC, or the error.
func readWith(source string, o Options) string {
	o.Type, o.Variable = cmp.Or(o.Type, model.TypeFloat64), "power"
	file, err := Parse([]byte(strings.ReplaceAll(source, "¶", "\n")), o)
	if err != nil {
		return err.Error()
	}
	var all []string
	for _, s := range file.Samples {
		text := fmt.Sprint(strings.TrimPrefix(strings.TrimSuffix(strings.TrimSuffix(s.Wire.GetTime(), "Z"), ":00"), "2025-"), "=", s.Wire.GetValue().AsInterface())
		if q := s.Wire.GetQuality(); q != "" && q != good {
			text += "/" + q
		}
		all = append(all, strings.ReplaceAll(text, "<nil>", ""))
	}
	return strings.Join(all, " ")
}

func berlin(t *testing.T) *time.Location {
	zone, err := ParseZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

func TestSpellingsOfATime(t *testing.T) {
	for _, text := range []string{
		"2025-11-13 14:15", "2025-11-13T13:15:00Z", "2025-11-13T08:15:00-0500", "2025-11-13 14:15:00 +0100 CET", "2025-11-13 13:15:00 UTC", "2025-11-13 14:15 MEZ",
		"2025/11/13 14:15:00.000", "13.11.2025 14:15", "13.11.25, 14:15 Uhr", "13. 11. 2025 14.15.00", "13/11/2025 14:15", "11/13/2025 2:15:00\u202fPM", "11/13/25 2:15 pm",
		"13-Nov-25 14:15:00", "Thursday, November 13, 2025 2:15 PM", "Thu, 13 Nov 2025 13:15:00 GMT", "13. November 2025 14:15", "2025年11月13日 14:15",
		"20251113141500", "202511131415", "20251113T131500Z", "45974.59375", "45974,59375", "1763039700", "1763039700000", "1763039700000000000",
	} {
		if got := read("time;value¶"+text+";1", Options{Zone: berlin(t)}); got != "11-13T13:15=1" {
			t.Errorf("%s: %s", text, got)
		}
	}
}

func TestAFileIsReadAsItIsMeant(t *testing.T) {
	local, winter := berlin(t), time.FixedZone("", 3600)
	const both = "10-25T23:30=0 10-26T00:00=1 10-26T00:30=2 10-26T01:00=3 10-26T01:30=4 10-26T02:00=5"
	autumn := func(rows ...string) string { return "time,value¶2025-10-26 " + strings.Join(rows, "¶2025-10-26 ") }
	for _, c := range []struct {
		source string
		o      Options
		want   string
	}{
		{"time;value¶13.11.2025 00:00;1,5¶13.11.2025 24:00;1.002,5", Options{}, "11-13T00:00=1.5 11-14T00:00=1002.5"},
		{"time,value¶01/02/2025,1¶01/13/2025,2", Options{}, "01-02T00:00=1 01-13T00:00=2"},
		{"time,value¶01/02/2025 12:05 AM,1", Options{DateOrder: "dmy"}, "02-01T00:05=1"},
		{"Datum;Uhrzeit;Zählerstand¶01.02.2025;00:15;7", Options{}, "02-01T00:15=7"},
		{"Date,Time,Value¶45974,0,1¶45974,0.0104166667,2", Options{}, "11-13T00:00=1 11-13T00:15=2"},
		{"Date,Time,Value¶2025-11-13,0.25,1¶2025-11-13,0.5,2", Options{}, "11-13T06:00=1 11-13T12:00=2"},
		{"Date,Time,Value¶2025-11-13,0.25,1¶2025-11-13,8.30,2", Options{}, "11-13T00:25=1 11-13T08:30=2"},
		{"time,power¶,kW¶2025-11-13,1.5¶2025-11-14,NaN¶2025-11-15,#DIV/0!", Options{VariableUnit: "W"}, "11-13T00:00=1500 11-14T00:00=/gap 11-15T00:00=/bad"},
		{"Datum;von;bis;Wert¶01.02.2025;00:00;00:15;7", Options{TimeColumn: "Datum,bis"}, "02-01T00:15=7"},
		{"time,value¶44512.0104,1", Options{DateSystem: "1904"}, "11-13T00:15=1"},
		{"Server;plant1¶Exported;today¶Timestamp;Value¶2025-11-13;1", Options{}, "11-13T00:00=1"},
		{"time;value¶2025-11-13;1.234", Options{Decimal: "comma"}, "11-13T00:00=1234"},
		{"time;value¶2025-11-13;1.234", Options{Decimal: "point"}, "11-13T00:00=1.234"},
		{"time,tag,value¶2025-11-13,a,1¶2025-11-13,b,2¶2025-11-14,b,3", Options{Tag: "b"}, "11-13T00:00=2 11-14T00:00=3"},
		{"time,value,note¶2025-11-13,1,¶2025-11-14,2,read by hand", Options{}, "11-13T00:00=1 11-14T00:00=2"},
		{"time,energy,Power¶2025-11-13,1,2", Options{}, "11-13T00:00=2"},
		{"time,a,quality,b,quality¶2025-11-13,1,good,2,bad", Options{Column: "b"}, "11-13T00:00=2/bad"},
		{"time,a,b,a status,b status¶2025-11-13,1,2,Uncertain,Good", Options{Column: "a"}, "11-13T00:00=1/uncertain"},
		{"time,a,b¶2025-11-13,1,¶2025-11-14,,2", Options{Column: "a", Empty: "skip"}, "11-13T00:00=1"},
		{"time,value,quality¶2025-11-13,1,192¶2025-11-14,2,0¶2025-11-15,3,68¶2025-11-16,4,0xD8", Options{}, "11-13T00:00=1 11-14T00:00=2/bad 11-15T00:00=3/uncertain 11-16T00:00=4"},
		{"time,value,StatusCode¶2025-11-13,1,0¶2025-11-14,2,0x80310000¶2025-11-15,3,1083179008¶2025-11-16,4,-2147483648", Options{}, "11-13T00:00=1 11-14T00:00=2/bad 11-15T00:00=3/uncertain 11-16T00:00=4/bad"},
		{"time,value,quality¶2025-11-13,1,0", Options{QualityCodes: "da"}, "11-13T00:00=1/bad"},
		{"time,value,quality¶2025-11-13,???,Bad_NotConnected¶2025-11-14,I/O Timeout,¶2025-11-15,#N/A,", Options{}, "11-13T00:00=/bad 11-14T00:00=/bad 11-15T00:00=/gap"},
		{"time,Power [kW]¶2025-11-13,1.5", Options{VariableUnit: "W"}, "11-13T00:00=1500"},
		{"time,value¶2025-11-13,1¶2025-11-13,2", Options{Duplicates: "last"}, "11-13T00:00=2"},
		{autumn("01:30,0", "02:00,1", "02:30,2", "02:00,3", "02:30,4", "03:00,5"), Options{Zone: local}, both},
		{autumn("03:00,5", "02:30,4", "02:00,3", "02:30,2", "02:00,1", "01:30,0"), Options{Zone: local}, both},
		{autumn("01:30,0", "02:00,1", "02:00,3", "02:30,2", "02:30,4", "03:00,5"), Options{Zone: local, RepeatedHour: "both"}, both},
		{autumn("01:00,0", "02:00,1", "02:00,2", "03:00,3"), Options{Zone: local}, "10-25T23:00=0 10-26T00:00=1 10-26T01:00=2 10-26T02:00=3"},
		{autumn("02:00 CET,2", "02:00 CEST,1"), Options{Zone: local}, "10-26T00:00=1 10-26T01:00=2"},
		{autumn("02:30,1"), Options{Zone: local, RepeatedHour: "second"}, "10-26T01:30=1"},
		{"time,value¶2025-03-30 01:30,1¶2025-03-30 02:30,¶2025-03-30 03:30,2", Options{Zone: local}, "03-30T00:30=1 03-30T01:30=2"},
		{"time,value¶2025-03-30 02:30,1", Options{Zone: winter}, "03-30T01:30=1"},
	} {
		if got := read(c.source, c.o); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.source, got, c.want)
		}
	}
}

func TestAnAmbiguousFileIsRefusedWithItsLineAndAFlag(t *testing.T) {
	local := Options{Zone: berlin(t)}
	for _, c := range []struct {
		source string
		o      Options
		line   int
		flag   string
	}{
		{"time,value¶01/01/2025,1¶01/02/2025,1", Options{}, 3, "--date-order"},
		{"time,value¶13/11/25,1", Options{}, 2, "--date-order"},
		{"time,value¶13/01/2025,1¶01/14/2025,1", Options{}, 3, "--date-order"},
		{"time,value¶2025-02-30,1", Options{}, 2, "--date-order"},
		{"time,value¶1.76304E+12,1", Options{}, 2, "--time-column"},
		{"time;value¶2025-11-13;1.234", Options{}, 2, "--decimal"},
		{"time,tag,value¶2025-11-13 00:00,a,1¶2025-11-13 00:01,b,2", Options{}, 3, "--tag"},
		{"time,place,value¶2025-11-13,a,1¶2025-11-14,b,2¶2025-11-15,a,1¶2025-11-16,b,2", Options{}, 3, "--tag"},
		{"time,device,tag,value¶2025-11-13,a,x,1¶2025-11-14,b,x,2", Options{Tag: "x"}, 3, "--tag-column"},
		{"time,a,b¶2025-11-13,1,2", Options{}, 1, "--column"},
		{"time,a,b¶2025-11-13,1,¶2025-11-14,,2", Options{Column: "a"}, 3, "--empty"},
		{"Datum;von;bis;Wert¶01.02.2025;00:00;00:15;7", Options{}, 1, "--time-column"},
		{"start,end,value¶2025-11-13,2025-11-14,1", Options{}, 1, "--time-column"},
		{"time,value,quality¶2025-11-13,1,0", Options{}, 2, "--quality-codes"},
		{"time,value,quality¶2025-11-13,1,1", Options{QualityCodes: "ua"}, 2, "--quality-codes"},
		{"time,value,quality¶2025-11-13,1,perhaps", Options{}, 2, "--quality-column"},
		{"time,value¶2025-11-13,1¶2025-11-13,2", Options{}, 3, "--duplicates"},
		{"time,Power [kWh]¶2025-11-13,1", Options{VariableUnit: "W"}, 1, "--unit"},
		{"Time zone: CET¶time,value¶2025-11-13,1", Options{}, 1, "--zone"},
		{"date,value,runtime¶2025-11-13,1,8:30¶2025-11-14,2,7:00", Options{}, 1, "--time-column"},
		{"Time (CET),value¶2025-11-13,1", Options{}, 1, "--zone"},
		{"Time (UTC),value¶2025-11-13,1", local, 1, "--zone"},
		{"time,value¶2025-11-13 10:00 EST,1", local, 2, "--zone"},
		{"time,value¶2025-03-30 01:30,1¶2025-03-30 02:30,2", local, 3, "--zone +01:00"},
		{"time,value¶2025-10-26 01:30,1¶2025-10-26 02:30,2¶2025-10-26 03:30,3", local, 3, "--repeated-hour"},
		{"time,value¶2025-10-26 01:30,1¶2025-10-26 02:00,2¶2025-10-26 02:00,2¶2025-10-26 02:30,3", local, 3, "--repeated-hour"},
	} {
		if got := read(c.source, c.o); !strings.HasPrefix(got, fmt.Sprintf("line %d: ", c.line)) || !strings.Contains(got, c.flag) {
			t.Errorf("%s: got %q, want line %d and %s", c.source, got, c.line, c.flag)
		}
	}
}

func TestAWorkbookKeepsItsMilliseconds(t *testing.T) {
	book := excelize.NewFile()
	defer book.Close()
	at := time.Date(2025, 11, 13, 0, 15, 0, 0, time.UTC)
	for i, row := range [][]any{{"Timestamp", "Value"}, {at, 1.234}, {at.Add(250 * time.Millisecond), 2}} {
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
			t.Fatal(err)
		}
	}
	content, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	file, err := Parse(content.Bytes(), Options{Type: model.TypeFloat64, Zone: time.UTC})
	if err != nil || len(file.Samples) != 2 || file.Samples[0].Wire.GetValue().GetNumberValue() != 1.234 || file.Samples[1].Wire.GetTime() != "2025-11-13T00:15:00.25Z" {
		t.Errorf("got %v, %v", file, err)
	}
}

func TestTimeWithoutAZoneIsNotGuessed(t *testing.T) {
	for source, want := range map[string]string{
		"time,value¶2025-11-13 14:15,1":       "has no time zone: give --zone",
		"time (UTC),value¶2025-11-13 14:15,1": "11-13T14:15=1",
		"time,value¶1763043300,1":             "11-13T14:15=1",
	} {
		if got := readWith(source, Options{}); !strings.Contains(got, want) {
			t.Errorf("%s: %s", source, got)
		}
	}
}
