package devices

import (
	"slices"
	"strings"

	"banyan/devices/profiles"
	"banyan/model"
)

// FixedChecks is a list of checks that never changes. A device that embeds it implements Checked.
type FixedChecks []profiles.DeviceCheck

// Checks returns the checks.
func (f FixedChecks) Checks() (checks []profiles.DeviceCheck, known bool) { return f, true }

// CertificateChecks are the checks of a device that has the CertificateVariables.
var CertificateChecks = func() FixedChecks {
	c := profiles.Standard("certificate", "", "certificate_not_after")
	c.Where = `vars.certificate_check != "` + CertificateNone + `"`
	c.Measure = "double((value - now).getSeconds()) / 86400.0"
	return FixedChecks{c}
}()

// SettingWatchProcesses names the processes that a host must be running.
const SettingWatchProcesses = "watch_processes"

// WatchProcessesSetting declares that setting.
var WatchProcessesSetting = model.Option(SettingWatchProcesses, model.Plain, model.String(""), "Comma-separated names of up to 100 programs that must be running, such as \"sshd,postgres\".")

const (
	maxWatched     = 100
	maxWatchedName = 100 // bytes; an OID with a longer index is invalid
	processFolder  = "watched_processes"
	linuxNameBytes = 15 // what the kernel keeps of a program's name
)

// WatchedNames reads a setting that lists names, without duplicates.
func WatchedNames(s Settings, setting string) ([]string, error) {
	var names []string
	for name := range strings.SplitSeq(s[setting].Text(), ",") {
		switch name = strings.TrimSpace(name); {
		case name == "" || slices.ContainsFunc(names, func(have string) bool { return strings.EqualFold(have, name) }):
		case len(name) > maxWatchedName:
			return nil, BadSetting(setting, "%.40q... is longer than %d bytes", name, maxWatchedName)
		case len(names) == maxWatched:
			return nil, BadSetting(setting, "more than %d names are given", maxWatched)
		default:
			names = append(names, name)
		}
	}
	return names, nil
}

// ProcessRows returns the folder of a device's watched processes.
func ProcessRows() *Rows { return &Rows{Segment: processFolder, Label: "Watched processes"} }

// ProcessSchema returns the schema of a watched process, for a kind of device.
func ProcessSchema(kind string) *model.Schema {
	return &model.Schema{
		Kind: kind + ".process", Description: "A program that must be running; the label is its name.",
		Variables: []model.Variable{{Name: "count", Type: model.TypeInt64, Description: "Number of its processes."}},
	}
}

// ProcessCheck returns the check of the watched processes.
func ProcessCheck() profiles.DeviceCheck {
	c := profiles.Standard("process", processFolder, "count")
	c.Below, c.Critical = true, profiles.At(0)
	c.Transient = "true" // a row goes only when a user takes it out of the setting
	return c
}

// ProcessChecks adds to ProcessCheck a check for processes that keep coming back before it is raised.
// It is for the drivers that cannot ask systemd.
func ProcessChecks() []profiles.DeviceCheck {
	loop := profiles.Standard("restart-loop", processFolder, "count")
	loop.Measure = `changes_over(value, "15m", ">", 0)`
	loop.Warning = profiles.At(4)
	loop.Hysteresis = 2
	loop.Transient = "true"
	loop.Message = "{device}: the process {label} has started {measure} times in 15 minutes"
	return []profiles.DeviceCheck{ProcessCheck(), loop}
}

// CountProcesses counts the running processes of a program. It ignores case, and allows for names
// that Linux has shortened and for the .exe of Windows.
func CountProcesses(program string, running []string) (count int64) {
	for _, name := range running {
		if strings.EqualFold(name, program) || strings.EqualFold(name, program+".exe") ||
			len(name) == linuxNameBytes && len(program) > linuxNameBytes && strings.EqualFold(name, program[:linuxNameBytes]) {
			count++
		}
	}
	return count
}
