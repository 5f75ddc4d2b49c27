package model

// Form describes how users enter the settings of a kind. Validation, the console, shell completion
// and the reference all use it. Basic settings are shown in the order of the form. A setting that
// is not listed counts as advanced.
type Form []Control

// Control holds the UI and validation metadata of one setting, beyond its type.
type Control struct {
	Setting string

	Basic    bool   // shown without expanding the advanced settings
	When     string // basic only while another setting has one of these values, like "version=1,2c"
	Internal bool   // written by the node, so forms omit it

	Choices []string // allowed values; the kind may also accept other spellings
	Open    bool     // the choices are only suggestions
	Kinds   []string // kinds of contexts that it may refer to; "device" stands for all drivers
	List    bool     // takes several values, separated by commas
	Syntax  Syntax

	Min, Max string // inclusive range in the setting's text form; set both or neither
	Unit     string // for a setting whose released schema has no unit
	Example  string
}

// Syntax is how the text of a setting is written. Clients treat an unknown one as plain text.
type Syntax string

// The syntaxes of settings.
const (
	SyntaxCode      Syntax = "code"      // an expression on one line
	SyntaxLines     Syntax = "lines"     // several lines
	SyntaxPath      Syntax = "path"      // the path of a context of any kind
	SyntaxPatterns  Syntax = "patterns"  // path patterns
	SyntaxVariables Syntax = "variables" // PATH:NAME
	SyntaxName      Syntax = "name"      // the last segment of a context's path
	SyntaxOwner     Syntax = "owner"     // a user's name, or a rota's path
	SyntaxSteps     Syntax = "steps"     // DELAY PATH
	SyntaxProfile   Syntax = "profile"   // the name of a device profile, for this kind or for Kinds
	SyntaxCheck     Syntax = "check"     // the name of a check
	SyntaxKind      Syntax = "kind"      // the name of a kind
	SyntaxCron      Syntax = "cron"      // like 0 6 * * mon
	SyntaxHours     Syntax = "hours"     // like mon-fri 08:00-18:00
	SyntaxClock     Syntax = "clock"     // like 02:00
	SyntaxTimeZone  Syntax = "timezone"  // like Europe/Berlin
)

// Index returns the index of a setting's control, or -1.
func (f Form) Index(setting string) int {
	for i := range f {
		if f[i].Setting == setting {
			return i
		}
	}
	return -1
}

// Check refuses a number or a duration that is outside of its setting's range.
func (f Form) Check(setting string, v Value) error {
	i := f.Index(setting)
	if i < 0 || f[i].Max == "" || v.IsNone() {
		return nil
	}

	c := &f[i]
	low, err := ParseText(v.Type(), c.Min)
	if err != nil {
		return Errorf(KindInternal, "the minimum of %s: %w", setting, err)
	}
	high, err := ParseText(v.Type(), c.Max)
	if err != nil {
		return Errorf(KindInternal, "the maximum of %s: %w", setting, err)
	}

	if atMost(low, v) && atMost(v, high) {
		return nil
	}
	return &Error{Kind: KindInvalid, Name: setting, Detail: v.String() + " is outside of " + c.Min + " to " + c.Max}
}

func atMost(a, b Value) bool {
	if a.Type() == TypeFloat64 {
		return a.Float64() <= b.Float64()
	}
	return int64(a.Bits()) <= int64(b.Bits())
}

// SeverityNames returns the choices of a setting that is a severity.
func SeverityNames() (names []string) {
	for s := SeverityDebug; s <= SeverityCritical; s++ {
		names = append(names, s.String())
	}
	return names
}
