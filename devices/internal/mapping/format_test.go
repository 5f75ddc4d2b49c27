package mapping

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/text/lineprotocol"
	"banyan/model"
)

// withView runs a test in virtual time, on a view with a format or else a profile.
func withView(t *testing.T, format, profile string, test func(*testing.T, *View, *devicetest.Recorder)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Unix(1772600000, 0)))
		var in Profiles
		settings := devices.Settings{FormatSetting.Name: model.String(format)}
		if profile != "" {
			in = devicetest.Profile(t, check, "kind: test\n"+profile)
			settings[devices.SettingProfile] = model.String("p")
		}

		v, err := OpenView(in, base, settings, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		test(t, v, devicetest.NewRecorder(v.Shape()))
	})
}

func TestWithdrawnValues(t *testing.T) {
	const kept, gone, broken = "3 good", "bad/not-supported", "bad/device-error"
	for _, c := range []struct{ payload, discovered, point, search string }{
		{`{"other":1}`, kept, kept, kept},
		{`{}`, kept, kept, kept},
		{`{"tank":{"other":1},"list":[{"id":"a"}]}`, kept, kept, kept},
		{`{"tank":null,"list":null}`, gone, gone, gone},
		{`{"tank":{},"list":[]}`, gone, gone, gone},
		{`{"tank":"error","list":[{"id":"b","v":1}]}`, gone, broken, kept},
		{`{"tank":[3]}`, gone, broken, kept},
		{`{"tank":{"level":{"cm":3}}}`, gone, broken, kept},
		{`null`, gone, gone, gone},
		{`offline`, gone, broken, broken},
		{`[1]`, gone, broken, broken},
		{"\x1f\x8b\x08", broken, broken, broken},
	} {
		const points = "points:\n  p: {path: $.tank.level}\n  s: {path: \"$.list[?@.id=='a'].v\"}\n"
		for profile, want := range map[string][]string{"": {"k:tank.level " + c.discovered}, points: {"p " + c.point, "s " + c.search}} {
			withView(t, "", profile, func(t *testing.T, v *View, r *devicetest.Recorder) {
				take(t, v, r, `{"tank":{"level":3},"list":[{"id":"a","v":3}]}`, "")
				t.Logf("%q: %v", c.payload, v.Take(r, Message{Key: "k", Payload: []byte(c.payload)}))
				devicetest.Await(t, r, want...)
			})
		}
	}

	withView(t, "", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, `{"pm2.5":1}{"pm2":2}`, "", "k:pm2.5 1 good", "k:pm2 2 good")
	})
}

func TestLateReadingDoesNotUndoAWithdrawal(t *testing.T) {
	withView(t, "array time=$.t", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, `[{"t":1772599991,"o":{"v":1}},{"t":1772599992,"o":null},{"t":1772599994,"o":null}]`, "")
		take(t, v, r, `[{"t":1772599993,"o":{"v":2}}]`, "", "k:o.v - bad")
	})
}

func TestIdentifiersStayText(t *testing.T) {
	for text := range strings.FieldsSeq("0004512E10 4512e10 007 +4917012345 0x00158d0001a2 1_000 0x1p4 89490200001234567890") {
		withView(t, "", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
			take(t, v, r, text, "", "k:value "+text+" good")
			take(t, v, r, "21.50", "", "k:value 21.50 good")
			if text == "007" { // a variable that is a number already reads it as one
				take(t, v, r, `{"n":1}{"n":"007"}`, "", "k:n 7 good")
				return
			}
			take(t, v, r, `{"n":1}{"n":"`+text+`"}`, "was a float64", "k:n - bad")
		})
	}
	for text := range strings.FieldsSeq("21.50 21,5 0 -3 +5 -05 021.5 0.5 1.2e3 1e+06 0x1F") {
		if got := Scalar(text).Type(); got != model.TypeFloat64 && got != model.TypeInt64 {
			t.Errorf("%s is a %s", text, got)
		}
	}
	withView(t, "text", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, "12", "")
		take(t, v, r, "012", "", "k:value 012 good")
	})
}

func TestBinaryIsNoValue(t *testing.T) {
	for _, payload := range []string{"2\x00", "21\x00\x00", "\x002", "\x08\x01", "\xa1at"} {
		withView(t, "", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
			take(t, v, r, "idle\x00", "", "k:value idle good")
			take(t, v, r, payload, "binary", "k:value idle bad")
		})
	}
	withView(t, "", "points:\n  s: {type: string}\n  b: {type: bytes}\n", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, "\x1f\x8b", "the setting encoding", "s - bad", "b good")
	})
}

func TestTextAfterJSONIsReadOrRefused(t *testing.T) {
	for profile, name := range map[string]string{"": "k:t", "points:\n  t: {path: $.t}\n": "t"} {
		withView(t, "", profile, func(t *testing.T, v *View, r *devicetest.Recorder) {
			take(t, v, r, "{\"t\":1}\n{t:2}", "", name+" 2 good")
			for i, rest := range []string{"x", `,{"t":9}`, `{"t":`, "}", "\x00\xff", "[1]"} {
				take(t, v, r, fmt.Sprintf(`{"t":%d}%s`, i, rest), "what follows object 1", fmt.Sprint(name, " ", i, " good"))
			}
		})
	}
}

func TestLineProtocol(t *testing.T) {
	for line, want := range map[string]string{
		`m,b=2,a=1 f=1.50,i=-3i,u=18446744073709551615u 5`: `m,a=1,b=2 {"f":1.5,"i":-3,"u":18446744073709551615}`,
		`m a=t,b=FALSE,c=1.,d=-1.2E+78,e=nan`:              `m {"a":true,"b":false,"c":1,"d":-1.2e+78,"e":null}`,
		`m\ \,=,k\=\ =C:\x\,y f\ \==1`:                     `m \,\=,k\= =C:\\x\,y {"f =":1}`,
		`m s="a \"b\", c=\\",t="\n"`:                       `m {"s":"a \"b\", c=\\","t":"\\n"}`,
		"# note\r\n\r\n  m  s=\"a\nb\"  5\r\nn v=1\r\n#":   `m {"s":"a\nb"}n {"v":1}`,
	} {
		records, err := influxRecords(&Content{Payload: []byte(line)})
		var got strings.Builder
		for _, record := range records {
			fields, _ := json.Marshal(record.value.(map[string]any)["fields"])
			fmt.Fprintf(&got, "%s %s", record.Series, fields)
		}
		if got.String() != want || err != nil {
			t.Errorf("%q gives %s, %v, want %s", line, &got, err, want)
		}
	}

	for _, line := range []string{
		"m", "m 5", "m v=", "m v=1,", "m =1", "m,a v=1", "m,a= v=1", "m,a=1,a=2 v=1", ",a=1 v=1", "m v=on", `m v="a`, `m v="a"5`,
		"m v=1.5i", "m v=-1u", "m v=9223372036854775808i", "m v=1e999", "m v=0x1", "m v=21,5", "m v=1 1.5", "m v=1 5 6",
	} {
		records, err := influxRecords(&Content{Payload: []byte("a v=1\n" + line + "\nz v=1")})
		if !strings.HasPrefix(fmt.Sprint(err), "line 2:") || records[len(records)-1].Series.name != "z" {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestBatches(t *testing.T) {
	metric := func(core string, idle, at int) string {
		return fmt.Sprintf(`{"fields":{"idle":%d},"name":"cpu","tags":{"core":%q},"timestamp":%d}`, idle, core, at)
	}
	metrics := []string{metric("0", 1, 1772599400), metric("0", 2, 1772600000), metric("1", 3, 1772600000)}
	const byTag = "series: 'cpu,core=0', path: $.fields.idle"
	for _, c := range []struct{ format, keys, payload, context string }{
		{"influx", byTag, "cpu,core=0 idle=1 1772599400000000000\ncpu,core=0 idle=2i 1772600000000\ncpu,core=1 idle=3", "k.cpu.core-0"},
		{"telegraf", byTag, `{"metrics":[` + strings.Join(metrics, ",") + "]}", "k.cpu.core-0"},
		{"telegraf", byTag, strings.Join(metrics, "\n"), "k.cpu.core-0"},
		{"array time=$.t", "path: $.idle", `[{"idle":2,"t":1772600000},{"idle":1,"t":1772599400}]`, "k"},
		{
			"array path=$.all name=$.id time=$.t", "series: a.b, path: $.idle",
			`{"all":[{"id":"a.b","idle":1,"t":1772599400},{"id":"a.b","idle":2,"t":1772600000},{"id":"c","idle":3}]}`, "k.a.b",
		},
	} {
		expect := func(name string, at ...string) func(*testing.T, *View, *devicetest.Recorder) {
			return func(t *testing.T, v *View, r *devicetest.Recorder) {
				take(t, v, r, c.payload, "", name+" 2 good")
				if got := r.At(at...).History("idle", time.Now()); got != "2 good current 0m, 1 good superseded 10m" {
					t.Errorf("%s: the history is %s", c.format, got)
				}
				take(t, v, r, "[7]", " ", name+" bad/device-error")
				time.Sleep(time.Second)
				take(t, v, r, c.payload, "", name+" 2 good")
			}
		}
		withView(t, c.format, "", expect(c.context+":idle", c.context))
		withView(t, "", fmt.Sprintf("options: {format: %s}\npoints:\n  idle: {%s}\n", c.format, c.keys), expect("idle"))
	}
}

func TestSeriesDoNotMix(t *testing.T) {
	const profile = "options: {format: influx}\npoints:\n  a: {series: a, path: $.fields.v}\n  b: {series: b, path: $.fields.v}\n"
	withView(t, "", profile, func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, "a,n=1 v=1\na,n=2 v=2\nb v=3", "several series match", "a - bad", "b 3 good")
		take(t, v, r, "a v=1\nb v=x", "line 2", "a 1 good", "b bad")
	})
	withView(t, "influx", "", func(t *testing.T, v *View, r *devicetest.Recorder) {
		take(t, v, r, "a v=1\nb v=2\nc v=3\nb v=x", "line 4", "k.a:v 1 good", "k.b:v bad")
		if err := v.Take(r, Message{Key: "k", Payload: []byte("a v=4\nb v=5\na w=6"), Complete: true}); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, r, "k.a:v 4 good", "k.b:v 5 good", "k.c:v bad/not-supported")
	})

	segments := map[string]string{}
	for text := range strings.FieldsSeq("m,a=b-c m,a-b=c m.a-b-c m,a=b,c=d m,a=b.c-d m.a-b,c=d m,a=/ m,a=_") {
		name, tags, _ := lineprotocol.Series(text)
		segment := (&Series{name, tags}).Segment()
		if other := segments[segment]; other != "" {
			t.Errorf("%s and %s share %s", text, other, segment)
		}
		segments[segment] = text
	}
}

func TestFormatFaults(t *testing.T) {
	for _, c := range [][3]string{
		{"csv", "", "not a payload format"}, {"influx time=$.t", "", "only array"}, {"array name=id", "", "name=$.field"},
		{"influx", "", "which series"}, {"influx", "m,a", "not a series"}, {"array", "m", "have no series"},
	} {
		text := fmt.Sprintf("kind: test\noptions: {format: %s}\npoints:\n  p: {path: $.v, series: %q}\n", c[0], c[1])
		if _, err := profiles.Parse("p.yaml", "p", []byte(text), map[string]profiles.Check{"test": check}); !strings.Contains(fmt.Sprint(err), c[2]) {
			t.Errorf("%q: %v", c, err)
		}
	}
}

func FuzzFormats(f *testing.F) {
	for _, seed := range []string{"m,a=\\ b s=\"x\",i=1i 1772600000\n#", `{"metrics":[{"name":"..","fields":{"":{}},"tags":{"":1}}]}`, `[{"n":1},2]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, format := range append([]string{"array name=$.n"}, formatNames...) {
			r := devicetest.NewRecorder(base)
			v, _ := OpenView(nil, base, devices.Settings{FormatSetting.Name: model.String(format)}, 0)
			_ = v.Take(r, Message{Key: "k", Payload: []byte(text)})
			devicetest.Await(t, r)
		}
	})
}
