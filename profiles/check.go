package profiles

import "time"

// DeviceCheck is an alert definition with named thresholds from a profile or a driver. It
// watches one variable of a device, or one column in each row of a table. It is immutable.
//
// Several checks of a device may share a name, such as one "temperature" for each table of sensors.
// Overrides go by name, so they apply to all of them. If two with the same name watch the same
// variable, the first counts.
//
// Expressions are CEL as in an alert definition's "when", with the functions of condition.ParseCheck.
type DeviceCheck struct {
	Name        string // what users call it, such as temperature or port-down
	Description string // what it means when the check fails, and what to do
	Table       string // the folder below the device whose rows are checked; empty for the device itself
	Variable    string
	Where       string // expression that selects the rows; empty selects all
	Measure     string // expression for the number that thresholds apply to; empty is the variable's value
	Unit        string // of the measure and the thresholds; empty is that of the variable
	Below       bool   // low values are the bad ones
	Strict      bool   // a threshold has to be passed; reaching it does not count

	Warning, Critical Level

	Hysteresis float64       // how far the measure must return past a threshold to leave its level
	Delay      time.Duration // how long a level must hold before it counts
	ClearAfter time.Duration // for a check on a change, such as a reboot: when its alert ends by itself

	// Unless is an expression that suspends the check, such as while another check explains the fault.
	// In contrast, a row that has been checked is lost if Where stops selecting it, if its value is no
	// longer reported or if it is gone. The check is then unknown until a user accepts that.
	Unless string

	// Transient is an expression that holds for rows that come and go by nature. They are never lost.
	Transient string

	// Replaceable says that the driver itself shows the loss of a row, and removes one only if it has
	// been replaced.
	Replaceable bool

	// AfterBoot is how long the part may take to come up when its device starts. While the device's uptime
	// is shorter, the check raises no alert, unless an override sets its delay.
	AfterBoot time.Duration

	// Identity names the variables, separated by commas, by which a row is known under a new name. It is
	// not lost if another row of its table has the same values.
	Identity string

	// Peak makes the highest measure that a row has had its warning threshold, until a user accepts a
	// lower one. It survives restarts. It is for a check with Below and Strict.
	Peak bool

	// Steady saves work for a check whose other variables seldom matter. While it is ok, it is evaluated
	// only when its own value changes, and every two minutes.
	Steady bool

	// Added marks a built-in check that Profile.Adds reports as newer. On an upgraded node it notifies
	// nobody until a user allows that.
	Added bool

	// Detected marks a check of an exporter's profile that the device does not name, or a driver's new one.
	// Older releases did not apply those, so what they find soon after an upgrade starts no task.
	Detected bool

	// ClearWhen is an expression that must hold as well before an alert leaves its level.
	ClearWhen string

	// KeepAlert makes an alert unknown when the device no longer reports the value. Otherwise it is withdrawn.
	KeepAlert bool

	// DependsOn names checks of the same row or of the device, separated by commas. While one of them
	// fails, this one raises no alert. For a check of the device itself, those of its rows count too,
	// if they are at least as bad.
	DependsOn string

	// Window is for a value that the driver counts over this time. The count begins anew when the
	// device or the node starts, so until the window is full, a low one ends no alert.
	Window time.Duration

	// Age says that the measure is the minutes since an event, such as a reboot. If that happened in a
	// maintenance window, the alert notifies nobody when the window ends. It is for a check with Below.
	Age bool

	// Learn is an expression that holds while the part is in use, such as a port that is up. The
	// check applies to a row only once this has held, and until a user accepts a state in which it
	// does not. What was learned survives restarts. Empty means that the check always applies.
	Learn string

	Message  string // template as in an alert definition, with {device} for the device's label
	Disabled bool   // off until an override enables it

	// Details are templates, separated by commas, that follow the message in parentheses. One is left
	// out while a placeholder of it has no good value.
	Details string

	// Fallback marks a check on parts that another check of this name may show as well. The SNMP
	// driver, which combines profiles, leaves it out where that one has values.
	Fallback bool

	// Live keeps the message of an active alert up to date, for a check whose message is the only
	// account of what is wrong. Otherwise it changes only with the level.
	Live bool
}

// OKWhen makes every state at least a warning in which an expression does not hold. Call it after
// setting the warning level.
func (c *DeviceCheck) OKWhen(healthy string) {
	if healthy != "" {
		c.Warning.When = Any(c.Warning.When, "!("+healthy+")")
	}
}

// Level says when a check is at the warning or the critical level. The zero value is never. When and
// a threshold may be combined, and then either is enough.
type Level struct {
	When      string   // expression, for states
	Threshold *float64 // the default; reaching it counts
	Limit     string   // expression for the device's own limit, which replaces the default unless it is null or fails
}
