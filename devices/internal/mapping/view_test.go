package mapping

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
)

var base = &model.Schema{Kind: "test"}

func check(p *profiles.Profile) {
	Check(p, func(point *profiles.Point) Keys {
		var k struct {
			Path   string `profile:"path"`
			Series string `profile:"series"`
		}
		point.Source.Decode(&k)
		return Keys{Path: k.Path, Series: k.Series}
	})
}

func take(t *testing.T, v *View, r *devicetest.Recorder, text, refusal string, readings ...string) {
	t.Helper()
	err := v.Take(r, Message{Key: "k", Payload: []byte(text)})
	if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
		t.Errorf("%.60s: got %v, want %q", text, err, refusal)
	}
	devicetest.Await(t, r, readings...)
}

func TestDiscovery(t *testing.T) {
	r := devicetest.NewRecorder(base)
	v, _ := NewView(nil, base, "", time.Minute)
	take(t, v, r, `{"t":21,"door":{"open":true},"id":9007199254740993,"list":[1,2],"later":null}`, "",
		"k:t 21 good", "k:door.open true good", "k:id 9007199254740993 good", "k:list [1,2] good")
	take(t, v, r, `{t: "21,5", 'new': 'x',}`, "", "k:t 21.5 good", "k:new x good", "k:door.open true good")
	take(t, v, r, `{"t":nan}`, "", "k:t - bad/not-supported")
	take(t, v, r, `{"t":"warm","new":"y"}`, `"t" was a float64`, "k:t - bad/device-error", "k:new y good")
	take(t, v, r, "7,5\r\n", "", "k:value 7.5 good", "k:new - bad/not-supported")
	take(t, v, r, `{"温度":1,"湿度":2,"new":"y"}`, "", "k:"+Name("温度")+" 1 good", "k:"+Name("湿度")+" 2 good")
	v.Expire(r, model.TimeOf(time.Now().Add(time.Hour)))
	devicetest.Await(t, r, "k:new y uncertain/stale", "k:value - bad/not-supported", "k:t - bad/device-error")

	restarted, _ := NewView(nil, base, "", time.Minute)
	take(t, restarted, r, `{"t":"3"}`, "", "k:t 3 good", "k:new y uncertain/stale")
	take(t, restarted, r, `{"t":`, "not valid JSON", "k:t 3 bad/device-error")
	take(t, restarted, r, strings.Repeat("1", MaxBytes+1), "at most 262144")
	many := "{"
	for i := range 300 {
		many += fmt.Sprintf(`"f%d":1,`, i)
	}
	take(t, restarted, r, many+`"t":4}`, "at most 256", "k:t 4 good")
	restarted.Forget(r)
	take(t, restarted, r, `{"t":"warm"}`, "", "k:t warm good")
}

func TestOldMessagesAreNotGood(t *testing.T) {
	in := devicetest.Profile(t, check, "kind: test\noptions: {time: $.at}\npoints:\n  t: {path: $.t, scale: 0.1}\n")
	v, err := NewView(in, base, "p", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	r := devicetest.NewRecorder(v.Shape())
	at := func(ago time.Duration, value int) string {
		return fmt.Sprintf(`{"at":%d,"t":%d}`, time.Now().Add(-ago).Unix(), value)
	}
	take(t, v, r, at(time.Hour, 10), "", "t 1 uncertain/stale")
	take(t, v, r, at(0, 20), "", "t 2 good")
	take(t, v, r, at(30*time.Second, 30), "", "t 2 good")
	take(t, v, r, `{"at":12,"t":40}`, "no valid time", "t 2 good")
	take(t, v, r, `{"other":1}`, "none of the profile's points", "t 2 good")
}

func FuzzDiscovery(f *testing.F) {
	for _, seed := range []string{`{"a":{"b":1},"a.b":"x","":[null],"..":1e999}`, "21,5", `"x"`} {
		f.Add(seed, "a/b")
	}
	f.Fuzz(func(t *testing.T, text, key string) {
		r := devicetest.NewRecorder(base)
		v, _ := NewView(nil, base, "", 0)
		_ = v.Take(r, Message{Key: "/" + key, Payload: []byte(text)})
		for _, complaint := range r.Complaints() {
			t.Error(complaint)
		}
	})
}
