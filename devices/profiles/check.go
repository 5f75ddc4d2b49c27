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

	// Unless is an expression that suspends the check, for example while another check explains the
	// fault. Suspension differs from loss: a row that was checked counts as lost if Where stops
	// selecting it, its value is no longer reported, or it disappears. The check's state is then
	// unknown until a user accepts the loss.
	Unless string

	// Transient is an expression that selects rows that routinely appear and disappear. They never
	// count as lost.
	Transient string

	// Replaceable means that the driver reports the loss of a row itself, and only removes a row that
	// has been replaced.
	Replaceable bool

	// AfterBoot is how long the part may take to come up when its device starts. While the device's
	// uptime is shorter, the check raises no alert, unless an override sets its delay.
	AfterBoot time.Duration

	// Identity lists, separated by commas, the variables that identify a row after it is renamed. A
	// row does not count as lost if another row of its table has the same values.
	Identity string

	// Peak uses the highest measure that a row has ever had as its warning threshold, until a user
	// accepts a lower one. The peak survives restarts. Use it with Below and Strict.
	Peak bool

	// Unchanging learns the first text of the variable, and warns of any other until a user accepts it.
	// An empty text is always healthy, and is learned at once. What was learned survives restarts.
	Unchanging bool

	// Incidental means that it only says more about reachability. It is listed only while it has a problem,
	// and does not make its device count as watched.
	Incidental bool

	// Steady saves work for a check whose other variables rarely matter. While the check is ok, it is
	// evaluated only when its own value changes, and every two minutes.
	Steady bool

	// ClearWhen is an expression that must hold as well before an alert leaves its level.
	ClearWhen string

	// KeepAlert sets an alert's state to unknown when the device stops reporting the value. Otherwise
	// the alert is withdrawn.
	KeepAlert bool

	// DependsOn lists checks of the same row or of the device, separated by commas. While one of them
	// fails, this check raises no alert. For a check on the device itself, checks on its rows count
	// too, if they are at least as severe.
	DependsOn string

	// Window is the period over which the driver counts the value. The count restarts with the device
	// or the node, so a low count does not end an alert until the window is full.
	Window time.Duration

	// Age means that the measure is the minutes since an event, such as a reboot. If the event fell in
	// a maintenance window, the alert sends no notification when the window ends. Use it with Below.
	Age bool

	// Learn is an expression that holds while the part is in use, such as a port that is up. The
	// check applies to a row only once this has held, and until a user accepts a state in which it
	// does not. What was learned survives restarts. Empty means that the check always applies.
	Learn string

	Message  string // template as in an alert definition, with {device} for the device's label
	Disabled bool   // off until an override enables it

	// Details lists templates, separated by commas, that are appended to the message in parentheses.
	// A template is omitted while one of its placeholders has no good value.
	Details string

	// Fallback marks a check on parts that another check of the same name may also cover. The SNMP
	// driver, which combines profiles, omits the fallback wherever the other check has values.
	Fallback bool

	// Live keeps the message of an active alert up to date, for a check whose message is the only
	// description of the fault. Otherwise the message changes only with the level.
	Live bool
}

// OKWhen makes the check at least a warning whenever the expression healthy is false. Call it after
// setting the warning level.
func (c *DeviceCheck) OKWhen(healthy string) {
	if healthy != "" {
		c.Warning.When = Any(c.Warning.When, "!("+healthy+")")
	}
}

// Level defines when a check reaches the warning or the critical level. The zero value is never
// reached. If both When and a threshold are set, either is enough.
type Level struct {
	When      string   // expression, for states
	Threshold *float64 // the default; reaching it counts
	Limit     string   // expression for the device's own limit, which replaces the default unless it is null or fails
}
