package exec

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestNagiosDriver(t *testing.T) {
	dir := t.TempDir()
	program := script(t, dir, "check", "echo 'OK|a=1c'")
	t.Chdir("nagios")
	devicetest.Run(t, NewNagios(dir), devices.Settings{"program": model.String(program)})
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestPluginResultsAreNeverDeviceFailures checks the result of each way in which a plugin can exit.
func TestPluginResultsAreNeverDeviceFailures(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]string{
		"echo 'fine|a=1,5ms;1;2;0'; echo more": {"status ok", "output fine good", "long_output more", "perfdata/a:value 1.5 good", "perfdata/a:level warning", "perfdata/a:critical 2", "perfdata/a:max - bad"},
		"echo 'slow|a=U b=x'; exit 1":          {"status warning", "perfdata/a:value - bad", "problems line 1, byte 10"},
		"echo down; exit 2":                    {"status critical", "exit_code 2", "output down"},
		"echo usage >&2; exit 3":               {"status unknown", "output usage"},
		"echo lost >&2; exit 127":              {"status unknown", "output exit status 127: lost"},
		"kill -9 $$":                           {"status unknown", "exit_code -1", "output signal: killed"},
		"yes 'OK|a=1'":                         {"status unknown", "output more than 65536 bytes"},
		`echo "$1 ${#2} $2 $3"`:                {"output web1 9 *** $OTHER$ good"},
		"sleep 600":                            {"status critical", "output within the timeout"},
	} {
		dir, timeout := t.TempDir(), "timeout=1m"
		if text == "sleep 600" {
			timeout = "timeout=100ms"
		}
		r := devicetest.Start(t, NewNagios(dir), "program="+script(t, dir, "check", text), timeout, "poll_interval=1h",
			"arguments=$HOST$\n$KEY$\n$OTHER$", "environment=HOST=web1", "secret_environment=KEY=swordfish")
		if _, err := r.Manager.PollNow(t.Context(), r.ID); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		devicetest.Await(t, r.Recorder, append(want, "state ok")...)
		r.Stop()
	}
}

// TestMetricsOutlastAnOutage also restarts the device while the plugin prints no performance data.
func TestMetricsOutlastAnOutage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	output, record := filepath.Join(dir, "output"), devicetest.NewRecorder(nagiosSchema)
	program := script(t, dir, "check", "cat "+output)
	var d devices.Device
	for _, step := range [][]string{
		{"start", "OK|n=10c t=2s", "perfdata/n:rate - uncertain", "perfdata/t:value 2 good"},
		{"", "OK|n=10c t=U", "perfdata/n:rate 0 good", "perfdata/t:value - bad"},
		{"", "OK|n=3c t=1s", "perfdata/n:rate - uncertain", "perfdata/t:value 1 good"},
		{"", "OK|t=250ms;100;@200:300 free=2GB;1:;;0;4", "perfdata/t:value 0.25 good", "perfdata/t:warning 0:0.1", "perfdata/t:critical @0.2:0.3", "perfdata/t:level critical"},
		{"start", "OK|free=512MB;1024:;;0;4096", "perfdata/free:value 0.5 good", "perfdata/free:max 4 good", "perfdata/free:warning 1: good", "perfdata/free:level warning"},
		{"", "OK|free=512MB", "perfdata/free:value 512 good"},
		{"start", "refused", "perfdata/n:value - bad", "perfdata/t:value - bad"},
	} {
		var err error
		if step[0] != "" {
			if d, err = NewNagios(dir).Open(devices.Settings{"program": model.String(program)}); err != nil {
				t.Fatal(err)
			}
		}
		write(t, output, step[1])
		if err := d.Poll(t.Context(), record); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, record, step[2:]...)
		if unit := record.At("perfdata", "t").Schema().Variables[metricValue].Unit; unit != "s" {
			t.Errorf("after %s the unit is %q", step[1], unit)
		}
	}
}

func TestOnlyAllowedPluginsRun(t *testing.T) {
	t.Parallel()
	dir, top := t.TempDir(), t.TempDir()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"in/check", "in/open", "in/loose/check", "inner/check", "out/check", "out/single"} {
		script(t, top, name, "true")
	}
	for link, target := range map[string]string{"in/alias": "check", "in/escape": "../out/check", "in/loop": "loop", "in/folder": "../out", "out/enter": "../in/check"} {
		must(os.Symlink(target, filepath.Join(top, link)))
	}
	must(os.Chmod(top, 0o755))
	must(os.Chmod(top+"/in/open", 0o757))
	must(os.Chmod(top+"/in/loose", 0o777|os.ModeSticky))
	expect := func(name, want string) {
		t.Helper()
		err := (&options{program: filepath.Join(top, name)}).mayRunPlugin(dir)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	expect("in/check", "not allowed")
	list := filepath.Join(dir, allowedFile)
	must(os.Chmod(dir, 0o755))
	write(t, list, "\uFEFF# plugins\r\n"+top+"/in/\r\n\r\n "+top+"/out/single")
	for name, want := range map[string]string{
		"in/check": "", "in/alias": "", "out/single": "", "inner/check": "not allowed", "out/check": "not allowed", "out/enter": "not allowed",
		"in/escape": "link to a file that is not allowed", "in/loop": "too many", "in/folder/check": "symbolic link",
		"in/open": "can be written", "in/loose/check": "can be written", "in/none": "does not exist",
	} {
		expect(name, want)
	}
	p := devicetest.Poll(t, NewNagios(dir), devices.Settings{"program": model.String(top + "/out/check")})
	if p.State != devices.StateFailed || !strings.Contains(p.Text, "not allowed") {
		t.Errorf("the state is %s, %s", p.State, p.Text)
	}
	must(os.Chmod(top, 0o777))
	expect("in/check", "a folder above the plugin can be written")
	write(t, list, "\nplugins")
	expect("in/check", "line 2")
	must(os.Chmod(list, 0o666))
	expect("in/check", allowedFile+" can be written")
	for _, s := range nagiosSchema.Settings {
		if timing := s.Name == devices.SettingPollInterval || s.Name == devices.SettingTimeout; !timing && (!s.Local || s.Right != model.RightAdminister) {
			t.Errorf("%s is not local", s.Name)
		}
	}
}

func TestExecRecognisesPlugins(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	commands := filepath.Join(dir, "commands")
	d, err := New(dir).Open(with(script(t, dir, "check", ". "+commands), "a:float64"))
	if err != nil {
		t.Fatal(err)
	}
	record := devicetest.NewRecorder(d.(devices.Shaper).Shape())
	for _, step := range []struct {
		commands, value, failing string
		fails                    bool
	}{
		{"echo a=1", "a 1 good", "", false},
		{"echo 'CRITICAL: no sensor'; exit 2", "exit_code 2", "", true},
		{"echo 'a=1|a=2'", "exit_code 0", "", true},
		{"echo 'OK|other=2'", "exit_code 0", "", true},
		{"echo 'OK - load=3|a=0.25;5;10;0; b=1'", "a 0.25 good", "", false},
		{"echo 'high|a=7'; exit 1", "a 7 good", "exit_code plugin warning", false},
		{"echo refused; exit 2", "a - bad", "exit_code plugin critical", false},
	} {
		write(t, commands, step.commands)
		if err := d.Poll(t.Context(), record); (err != nil) != step.fails {
			t.Fatalf("%s: %v", step.commands, err)
		}
		devicetest.Await(t, record, step.value)
		if got := new(devicetest.Checker).Failing(t, d, record); got != step.failing {
			t.Errorf("%s: %q is failing", step.commands, got)
		}
	}
}

// TestDefaultsOutlastAPluginsOwnTimeout: that of the Monitoring Plugins is 10 s.
func TestDefaultsOutlastAPluginsOwnTimeout(t *testing.T) {
	s, err := devices.Resolve(devices.Complete(nagiosSchema), devices.Settings{"program": model.String("/check")})
	if err != nil || s[devices.SettingTimeout].Duration() != time.Minute || s[devices.SettingPollInterval].Duration() != time.Minute {
		t.Errorf("the defaults are %v: %v", s, err)
	}
}

func TestSlowFailuresLeaveSlotsToOthers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for text, want := range map[string]bool{"exit 0": false, "exit 2": true} {
		d, err := NewNagios(dir).Open(devices.Settings{"program": model.String(script(t, dir, "check"+text[5:], text))})
		if err != nil {
			t.Fatal(err)
		}
		p := d.(*plugin)
		p.slow = 0
		if err := p.Poll(t.Context(), devicetest.NewRecorder(nagiosSchema)); err != nil || p.runner.hung != want {
			t.Errorf("%s: suspect is %v: %v", text, p.runner.hung, err)
		}
	}
}
