package historyfile

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

func TestTablesAreFoundAsAPersonWould(t *testing.T) {
	wh := Options{VariableUnit: "Wh"}
	const two, twoWh = "11-13T10:00=1.5 11-13T10:15=2.5", "11-13T10:00=1500 11-13T10:15=2500"
	for _, c := range []struct {
		source string
		o      Options
		want   string
	}{
		{"Customer,A,¶Start date,11/13/2025,¶,,¶Interval start,Meter,Usage¶11/13/2025 10:00,4711000,1.5¶11/13/2025 10:15,4711000,2.5", Options{}, two},
		{"2025-11-14¶time;value¶2025-11-13 10:00;1,5¶2025-11-13 10:15;2,5¶Made by;Meter Ltd", Options{}, two},
		{"20251101,61¶20251102,59", Options{}, "11-01T00:00=61 11-02T00:00=59"},
		{"Datum;Zeit;Stand¶10.11.25;11:39;381,000", Options{}, "11-10T11:39=381"},
		{",Roof,Roof¶,Yield,Grid¶,Analog,Analog¶DD.MM.YYYY,[kWh],[Wh]¶13.11.2025,1.5,7", Options{VariableUnit: "Wh", Column: "Yield"}, "11-13T00:00=1500"},
		{";Power [kW];;Energy [kWh];¶Datum;A;B;C;D¶13.11.2025;1;2;3;4", Options{VariableUnit: "Wh", Column: "D"}, "11-13T00:00=4000"},
		{"from;to;value;from;to;value¶13.11.2025;14.11.2025;9;13.11.2025 10:00;13.11.2025 10:15;1,5¶;;;13.11.2025 10:15;13.11.2025 10:30;2,5", Options{Column: "6", At: atStart}, two},
		{"time;value¶13.11.2025 10:00;1,5¶Second meter¶time;value¶13.11.2025 10:00;7", Options{}, "like --lines 2-2"},
		{"time;a¶13.11.2025 10:00;1,5¶Second meter¶time;b¶13.11.2025 10:00;7", Options{Column: "b", Lines: struct{ From, To int }{5, 5}}, "11-13T10:00=7"},
		{"time;value¶13.11.2025 10:00;1,5¶13.11.2025 10:15;2,5¶;¶;4", Options{}, two},
		{"time;value¶13.11.2025 10:00;1,5¶;4", Options{}, `line 3: "" is not a time`},
		{"no;time;value¶1;1763028000;1,5¶¶;1763028900;2,5", Options{}, two},
		{"time;value¶13.11.2025 10:00;1,5¶yesterday;2", Options{}, `line 3: "yesterday" is not a time`},

		// Intervals.
		{"Datum;von;bis;Wert¶13.11.2025;23:45;00:00;3", Options{At: atEnd}, "11-14T00:00=3"},
		{"Datum;von;bis;Wert¶13.11.2025;23:45;00:00;3", Options{TimeColumn: "Datum,bis"}, "11-14T00:00=3"},
		{"Datum;Zeit;Wert¶13.11.2025;23:30;1¶13.11.2025;23:45;2¶13.11.2025;00:00;3", Options{}, "11-13T23:30=1 11-13T23:45=2 11-14T00:00=3"},
		{"Datum;Zeit;Wert¶13.11.2025;00:30;1¶13.11.2025;00:15;2¶13.11.2025;00:00;3", Options{}, "11-13T00:00=3 11-13T00:15=2 11-13T00:30=1"},
		{"period,use¶2025-11-13 10:00 to 2025-11-13 10:15,1.5", Options{At: atEnd}, "11-13T10:15=1.5"},
		{"Begin,End,value¶2025-11-13,2025-11-14,99¶2025-11-13,2025-11-13 00:15,1", Options{At: atStart}, "11-13T00:00=1"},
		{"Giorno;00:00-12:00;12:00-00:00¶13/11/2025;1;2", Options{At: atEnd}, "11-13T12:00=1 11-14T00:00=2"},

		// Units and factors.
		{"time;Bezug (kWh) - Gesamt¶2025-11-13 10:00;1,5¶2025-11-13 10:15;2,5", wh, twoWh},
		{"time;kWh.mean¶2025-11-13 10:00;1,5¶2025-11-13 10:15;2,5", wh, twoWh},
		{"time;UsageKwh¶2025-11-13 10:00;1,5¶2025-11-13 10:15;2,5", wh, twoWh},
		{"time;Verbrauch (in kWh)¶2025-11-13 10:00;1,5¶2025-11-13 10:15;2,5", wh, twoWh},
		{"time;value;Eenheid¶2025-11-13 10:00;1,5;kWh¶2025-11-13 10:15;2500;Wh", wh, twoWh},
		{"Unit;kWh¶¶time;value¶2025-11-13;1", wh, "may be in kWh"},
		{"time;value;factor¶2025-11-13;1500;0,001", Options{}, "11-13T00:00=1.5"},
		{"time;value;factor¶2025-11-13;1500;0,001", Options{Ignore: []string{"factor"}}, "11-13T00:00=1500"},

		// Statuses.
		{"time;value;Validation status¶2025-11-13;1;Valid¶2025-11-14;2;Estimated¶2025-11-15;3;Messwert ungültig", Options{}, "11-13T00:00=1 11-14T00:00=2/uncertain 11-15T00:00=3/bad"},
		{"time;value;;¶2025-11-13;1;;¶2025-11-14;2;berechnet;", Options{}, "11-13T00:00=1 11-14T00:00=2/uncertain"},
		{"time;a;Geschat?;b;Geschat?¶2025-11-13;1;N;2;Y", Options{Column: "b"}, "11-13T00:00=2/uncertain"},
		{"time;value;Herkunft¶2025-11-13;1;Fernablesung¶2025-11-14;2;geschätzt", Options{}, `--status "Fernablesung=uncertain"`},
		{"time;value;Herkunft¶2025-11-13;1;Fern¶2025-11-14;2;geschätzt", Options{Statuses: map[string]string{"Fern": good}}, "11-13T00:00=1 11-14T00:00=2/uncertain"},
		{"time;value;Art¶2025-11-13;1;M¶2025-11-14;2;E", Options{Statuses: map[string]string{"M": good, "E": uncertain}}, "11-13T00:00=1 11-14T00:00=2/uncertain"},
		{"time;value;status¶2025-11-13;1;not valid", Options{}, `--status "not valid=uncertain"`},
		{"time;value;status¶2025-11-13;1;E", Options{Statuses: map[string]string{"E": uncertain}}, "11-13T00:00=1/uncertain"},

		// Tags and roles.
		{"name;code;time;value¶Depot;day;2025-11-13;1¶Depot;night;2025-11-13;2", Options{Tag: "night"}, "11-13T00:00=2"},
		{"time;Volume;Register¶2025-11-13;1;in¶2025-11-13;2;out", Options{}, `"Register" names several variables`},
		{"time,value,,¶2025-11-13,1,5,", Options{}, "--ignore 3"},
		{"time,value¶2025-11-13,1", Options{Column: "2", QualityColumn: "value"}, "a column has one role"},
	} {
		got := read(c.source, c.o)
		if isError := strings.HasPrefix(got, "line "); got != c.want && (!isError || !strings.Contains(got, c.want)) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.source, got, c.want)
		}
	}
}

func TestNothingThatChangesTheMeaningIsPassedOver(t *testing.T) {
	kWh, kW, celsius := Options{VariableUnit: "kWh"}, Options{VariableUnit: "kW"}, Options{VariableUnit: "°C"}
	local := berlin(t)
	const autumn = "Datum;von;bis;Wert¶26.10.2025;01:30;02:00;1¶26.10.2025;02:00;02:30;2¶26.10.2025;02:30;END;3¶26.10.2025;02:00;02:30;4¶26.10.2025;02:30;03:00;5¶26.10.2025;03:00;03:30;6"
	const halves = "10-26T00:00=1 10-26T00:30=2 10-26T01:00=3 10-26T01:30=4 10-26T02:00=5 10-26T02:30=6"
	for _, c := range []struct {
		source string
		o      Options
		want   string
	}{
		// Units.
		{"time,value¶2025-11-13,1500¶¶All values in Wh.", kWh, "may be in Wh"},
		{"time,value,type¶2025-11-13,1,Import (kW)", kWh, `"type" names kW`},
		{"time,value,_measurement¶2025-11-13,1500,W", kW, "may be in W"},
		{"time,TempF¶2025-11-13,68", celsius, "may be in °F"},
		{"time,Temperature_Fahrenheit¶2025-11-13,32", celsius, "11-13T00:00=0"},
		{"time,\"Мощность, Вт\"¶2025-11-13,1500", kW, "11-13T00:00=1.5"},
		{"time,a,place¶2025-11-13,980 W,x¶2025-11-14,1.20 kW,y", kW, "11-13T00:00=0.98 11-14T00:00=1.2"},
		{"time,value¶2025-11-13,45%", Options{VariableUnit: "%"}, "11-13T00:00=45"},
		{"time,value¶2025-11-13,980 W¶2025-11-14,1.2 kW", Options{}, "the unit changes"},
		{"time,Temperature (0.1 °C)¶2025-11-13,213", Options{VariableUnit: "°C", Unit: "0.1 °C"}, "11-13T00:00=21.3"},
		{"TOA5,Met,CR1000¶TIMESTAMP,RECORD,Air¶TS,RN,Deg F¶,,Avg¶2025-11-13,0,68", Options{VariableUnit: "°C", Column: "Air"}, "11-13T00:00=20"},

		// Times.
		{"Date,Time,AM/PM,value¶2025-11-13,11:00,AM,1¶2025-11-13,1:00,PM,2", Options{}, "11-13T11:00=1 11-13T13:00=2"},
		{"time,value¶2025-11-1l 09:00,5¶2025-11-13 10:00,1", Options{}, "line 2: \"2025-11-1l 09:00\" is not a time"},
		{"time,value¶Invalid date,5¶2025-11-13 10:00,1", Options{}, `line 2: "Invalid date" is not a time`},
		{"time,value¶2025-11-13 10:00,1¶2025-11-13 1", Options{}, `line 3: "2025-11-13 1" is not a time`},
		{"\"Time, GMT-05:00\",value¶2025-07-13 10:00,1", Options{}, "07-13T15:00=1"},
		{"Time zone: America/New_York¶time,value¶2025-07-13 10:00,1", Options{Zone: local}, "is in America/New_York, and --zone is Europe/Berlin"},
		{"time,tz_cd,value¶2025-11-13 10:00,EST,1", Options{Zone: time.UTC}, "EST is not what UTC has"},
		{"time,tz_cd,value¶2025-11-13 10:00,CET,1", Options{Zone: local}, "11-13T09:00=1"},
		{"time,value,status¶2025-11-13,1,EST", Options{}, "11-13T00:00=1/uncertain"},
		{"time,value¶2025-11-13 22:00,1¶2025-11-13 23:00,2¶2025-11-13,3", Options{}, "line 4: \"2025-11-13\" has no time of day"},
		{"time,value¶2025-11-10,1¶13/10/2025,2", Options{}, "may have swapped its day and month"},
		{strings.Replace(autumn, "END", "03:00", 1), Options{Zone: local, At: atEnd}, halves},
		{strings.Replace(autumn, "END", "02:00", 1), Options{Zone: local, At: atEnd}, halves},

		// Values.
		{"time,Direction,kWh¶2025-11-13,Import,1¶2025-11-14,Export,2", kWh, `"Direction" names several variables`},
		{"time,value¶2025-11-13,5¶2025-11-14,-9999", Options{}, "--status=-9999=gap"},
		{"time,value¶2025-11-13,5¶2025-11-14,-9999", Options{Statuses: map[string]string{"-9999": gap}}, "11-13T00:00=5 11-14T00:00=/gap"},
		{"time,value¶2025-11-13,-12000¶2025-11-14,-9999", Options{}, "11-13T00:00=-12000 11-14T00:00=-9999"},
	} {
		got := read(c.source, c.o)
		if isError := strings.HasPrefix(got, "line "); got != c.want && (!isError || !strings.Contains(got, c.want)) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.source, got, c.want)
		}
	}
}

func TestChangesHoldUntilTheNext(t *testing.T) {
	for column, want := range map[string]time.Duration{"last_changed": 8 * time.Hour, "time": 3 * time.Minute} {
		rows := column + ",value\n2025-11-13T10:00Z,1\n2025-11-13T10:01Z,2\n2025-11-13T10:02Z,3\n2025-11-13T18:02Z,4"
		if file, err := Parse([]byte(rows), Options{Type: model.TypeFloat64}); err != nil || file.DefaultHold() != want {
			t.Errorf("%s: %v, want a hold of %s", column, err, want)
		}
	}
}

func TestAnotherEncodingHidesNoOtherQuestion(t *testing.T) {
	const source = "Zeit;Z\xe4hler 1;Z\xe4hler 2¶13.11.2025;1;2"
	got := readWith(source, Options{})
	for _, part := range []string{"line 1: this line is not UTF-8", "--encoding", "(column 3) with --column", "--zone"} {
		if !strings.Contains(got, part) {
			t.Errorf("%s is not named: %s", part, got)
		}
	}
	if got := read(source, Options{Encoding: "windows-1252", Column: "Zähler 2"}); got != "11-13T00:00=2" {
		t.Error(got)
	}
}

func TestAllQuestionsComeAtOnce(t *testing.T) {
	got := readWith("start,end,a,b,status¶01/02/2025 10:00,01/02/2025 11:00,1,2,X", Options{})
	for _, flag := range []string{"--column", "--at start", "--status", "--date-order", "--zone"} {
		if !strings.Contains(got, flag) {
			t.Errorf("%s is not named in:\n%s", flag, got)
		}
	}
}

func TestEveryColumnAndRowIsAccountedFor(t *testing.T) {
	source := "Meter;7\ntime;value;price;note\n2025-11-13;1;2;x\n2025-11-14;;2;y\nTotal;1;;\n"
	file, err := Parse([]byte(source), Options{Type: model.TypeFloat64, Zone: time.UTC, Empty: "skip", VariableUnit: "W"})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Line 2 names the columns", `left out: "price", "note"`, "no value are left out: 1", "From line 5 on", "names no unit"} {
		if notes := strings.Join(file.Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("%q is not among:\n%s", want, notes)
		}
	}
}

// randomExport writes quarter hours from start in a random dialect and layout.
func randomExport(random *rand.Rand, start time.Time, values []int) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	mark, date, layout := pick(".", ","), pick("2006-01-02", "02.01.2006", "2 Jan 2006"), random.IntN(5)
	var text strings.Builder
	w := csv.NewWriter(&text)
	w.Comma, w.UseCRLF = rune(pick(",", ";", "\t", "|")[0]), random.IntN(2) == 0

	records := [][]string{
		{"Time", "Use (kWh)"}, {"Date", "Time", "Energy_kWh", "Place"}, {"From", "To", "Value", "Unit", "Status"}, {"Datum", "von", "bis", "kWh", ""}, {"Period", "kWh"},
	}[layout : layout+1]
	if random.IntN(2) == 0 {
		records = append([][]string{{"Customer", "Example, Ltd"}, {"Start date", start.Format(date)}, {""}}, records...)
	}
	for i, v := range values {
		from := start.Add(time.Duration(i) * 15 * time.Minute)
		to, value := from.Add(15*time.Minute), fmt.Sprintf("%d%s%02d", v/100, mark, v%100)
		records = append(records, [][]string{
			{from.Format(date + " 15:04"), value},
			{from.Format(date), from.Format("15:04"), value, "Berlin, Hall 2"},
			{from.Format(date + " 15:04"), to.Format(date + " 15:04"), value, "kWh", "measured"},
			{from.Format(date), from.Format("15:04"), to.Format("15:04"), value, ""},
			{from.Format(date+" 15:04") + " - " + to.Format(date+" 15:04"), value},
		}[layout])
	}
	if random.IntN(2) == 0 {
		records = append(records, []string{"Total", "7"}, []string{"Exported by the portal"})
	}
	_ = w.WriteAll(records) // a builder does not fail
	return text.String()
}

func TestWrittenTablesComeBack(t *testing.T) {
	start := time.Date(2025, 11, 13, 23, 0, 0, 0, time.UTC)
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		values := make([]int, 1+random.IntN(map[bool]int{true: 5000, false: 80}[seed%25 == 0]))
		for i := range values {
			values[i] = random.IntN(100_000)
		}
		source := randomExport(random, start, values)
		file, err := Parse([]byte(source), Options{Type: model.TypeInt64, VariableUnit: "Wh", Zone: time.UTC, At: atStart})
		if err != nil || len(file.Samples) != len(values) {
			t.Fatalf("seed %d: %v\n%.400s", seed, err, source)
		}
		for i, s := range file.Samples {
			if !s.at.Equal(start.Add(time.Duration(i)*15*time.Minute)) || s.Wire.GetValue().GetStringValue() != fmt.Sprint(10*values[i]) {
				t.Fatalf("seed %d, row %d: %v\n%.400s", seed, i, s.Wire, source)
			}
		}
	}
}

func BenchmarkParse(b *testing.B) {
	for _, rows := range []int{3500, 35_000, 350_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			source := []byte(randomExport(rand.New(rand.NewPCG(1, 0)), time.Date(2015, 1, 1, 0, 0, 0, 0, time.UTC), make([]int, rows)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Parse(source, Options{Type: model.TypeFloat64, Zone: time.UTC, At: atStart}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
