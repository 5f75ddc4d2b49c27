package logfile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "logfile"

// Limits of one device.
const (
	maxFiles   = 100       // maximum files that match the path
	maxPath    = 4096      // bytes
	maxPattern = 4096      // bytes of a regular expression
	maxText    = 64 << 10  // bytes of one event's text; longer ones are split
	maxDecoded = 160 << 10 // bytes of that text in UTF-8, so that an event can also have the raw bytes
	maxLines   = 500       // maximum lines in one event
	maxEvents  = 2000      // per batch
	maxBatch   = 1 << 20   // bytes per batch
	chunkBytes = 128 << 10 // bytes per read; more than maxText
)

// Driver is the log file driver.
type Driver struct{}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open creates a device. Only its stream and polls access the files.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parseOptions(settings)
	if err != nil {
		return nil, err
	}
	return &device{options: o}, nil
}

// The driver's variables.
const (
	variableReceived = iota
	variableKept
	variableUnparsed
	variableFiles
	variableWaiting
	variableTruncated
	variableLost
	variableUnknownTime
	variableUnknownEncoding
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "Follows text log files, and turns each line into an event.",
	Traits:      model.Traits{Tenants: model.Refused},
	Form: model.Form{
		{Setting: "path", Basic: true, Example: "/var/log/app/*.log"},
		{Setting: "format", Basic: true, Choices: []string{"auto", "line", "syslog", "apache", "json", "pattern"}},
		{Setting: "pattern", Basic: true, Syntax: model.SyntaxCode, When: "format=pattern"},
		{Setting: "multiline", Syntax: model.SyntaxCode},
		{Setting: "timezone", Syntax: model.SyntaxTimeZone},
		devices.EncodingControl,
		{Setting: "date_order", Choices: []string{"dmy", "mdy", "ymd"}},
	},
	Settings: []model.Setting{
		model.Option("path", model.Plain, model.String(""), "Absolute path of the file. A * in the file name matches up to 100 files.").AtItsNode(),
		model.Option("format", model.Plain, model.String(formatAuto), "Line format: auto (detects the common formats), line, syslog, apache, json or pattern."),
		model.Option("pattern", model.Plain, model.String(""), "For the format pattern: a regular expression (RE2) whose groups time, severity, source and message have that meaning; other named groups become fields."),
		model.Option("time_layout", model.Plain, model.String(""), "Format of the pattern's time group, as a Go layout like \"02.01.2006 15:04:05\". Empty accepts ISO 8601 and Unix times."),
		model.Option("multiline", model.Plain, model.String(""), "A regular expression (RE2) for the first line of an event; the lines that do not match belong to the event before them."),
		model.Option("from_beginning", model.Plain, model.Bool(false), "At the very first start, read existing files from the beginning instead of the end."),
		model.Option("timezone", model.Plain, model.String(""), "Time zone of times that do not name one, like Europe/Berlin; empty for that of the node."),
		model.Option("source", model.Plain, model.String(""), "Event source for lines that name no host."),
		devices.EncodingSetting,
		model.Option("date_order", model.Plain, model.String(""), "Order of day, month and year in dates like 01/02/2026: dmy, mdy or ymd. If empty, ambiguous dates are not used."),
		devices.MemberSetting,
		shipper.Setting("Whether the JSON keys of journald, syslog-ng and other log shippers, and rsyslog's escapes such as #012, are interpreted."),
	},
	Variables: []model.Variable{
		variableReceived:  {Name: "received", Type: model.TypeInt64, Description: "Events read since the device started."},
		variableKept:      {Name: "kept", Type: model.TypeInt64, Description: "Events stored on disk."},
		variableUnparsed:  {Name: "unparsed", Type: model.TypeInt64, Description: "Events that did not match the format. Their message is the whole line."},
		variableFiles:     {Name: "files", Type: model.TypeInt64, Description: "Number of files being followed, including recently rotated ones."},
		variableWaiting:   {Name: "waiting", Type: model.TypeInt64, Unit: "B", Description: "Bytes in those files that were not read yet."},
		variableTruncated: {Name: "truncated", Type: model.TypeInt64, Description: "Number of times a file was truncated, compressed or deleted before it was read to the end, with no copy left."},
		variableLost:      {Name: "lost", Type: model.TypeInt64, Unit: "B", Description: "Bytes known to have been lost to truncation, compression or deletion."},

		variableUnknownTime:     {Name: "unknown_time", Type: model.TypeInt64, Description: "Events stored without their own time because its zone, date order or form is unclear."},
		variableUnknownEncoding: {Name: "unknown_encoding", Type: model.TypeInt64, Description: "Events that are not valid in the expected encoding; their raw bytes are stored as well."},
	},
}

// options are the parsed settings.
type options struct {
	folder, name  string // the two parts of the path setting; name may contain *
	format        string
	pattern       *regexp.Regexp // nil unless the format is pattern
	layout        string
	eventStart    *regexp.Regexp // matches the first line of an event; nil if each line is one
	fromBeginning bool
	zone          *time.Location
	source        string
	encoding      charset.Encoding
	order         string // order of day, month and year in dates; empty if unknown
	intervals     intervals

	shipperFormats bool
}

// intervals holds the follower's timing.
type intervals struct {
	scan        time.Duration // interval between folder scans when there are no change notifications
	multiline   time.Duration // idle time after which a multi-line event is complete
	partialLine time.Duration // idle time after which a rotated file's unterminated line is read
}

var defaultIntervals = intervals{scan: time.Second, multiline: time.Second, partialLine: 5 * time.Second}

// hasWildcard reports whether the path can match several files.
func (o *options) hasWildcard() bool { return strings.Contains(o.name, "*") }

func parseOptions(s devices.Settings) (options, error) {
	path := s["path"].Text()
	o := options{format: s["format"].Text(), layout: s["time_layout"].Text(), fromBeginning: s["from_beginning"].Bool(), source: s["source"].Text(), intervals: defaultIntervals}
	o.shipperFormats = s[shipper.SettingName].Bool()
	o.folder, o.name = filepath.Split(path)
	wellFormed := len(path) <= maxPath && !strings.ContainsRune(path, 0)
	canonical := filepath.IsAbs(path) && filepath.Clean(path) == path
	switch {
	case path == "":
		return o, devices.BadSetting("path", "it is missing: give the absolute path of a file")
	case !wellFormed || !canonical || o.name == "":
		return o, devices.BadSetting("path", "it is not the absolute path of a file without detours")
	case strings.Contains(o.folder, "*"):
		return o, devices.BadSetting("path", "* is allowed in the last element only")
	case !slices.Contains(formats, o.format):
		return o, devices.BadSetting("format", "there is no format %.40q: use %s", o.format, strings.Join(formats, ", "))
	case (o.format == formatPattern) != (s["pattern"].Text() != ""):
		return o, devices.BadSetting("pattern", "it belongs to the format pattern, and that format needs it")
	case o.layout != "" && o.format != formatPattern:
		return o, devices.BadSetting("time_layout", "it belongs to the format pattern")
	case len(o.source) > model.MaxEventSource:
		return o, devices.BadSetting("source", "it has more than %d bytes", model.MaxEventSource)
	}
	o.folder = filepath.Clean(o.folder)
	var err error
	if o.pattern, err = expression("pattern", s); err != nil {
		return o, err
	}
	if o.pattern != nil && !slices.ContainsFunc(o.pattern.SubexpNames(), func(name string) bool { return name != "" }) {
		return o, devices.BadSetting("pattern", "it has no named group, like (?P<message>.*)")
	}
	if o.eventStart, err = expression("multiline", s); err != nil {
		return o, err
	}
	if o.encoding, err = devices.EncodingOf(s); err != nil {
		return o, err
	}
	if o.order = s["date_order"].Text(); !slices.Contains([]string{"", "dmy", "mdy", "ymd"}, o.order) {
		return o, devices.BadSetting("date_order", "%.20q is not an order: use dmy, mdy or ymd", o.order)
	}
	o.zone = time.Local
	if name := s["timezone"].Text(); name != "" {
		if o.zone, err = time.LoadLocation(name); err != nil {
			return o, devices.BadSetting("timezone", "there is no time zone %.60q: use a name like Europe/Berlin", name)
		}
	}
	return o, nil
}

// expression compiles a setting that is a regular expression. It returns nil if the setting is
// empty.
func expression(name string, s devices.Settings) (*regexp.Regexp, error) {
	text := s[name].Text()
	if text == "" {
		return nil, nil
	}
	if len(text) > maxPattern {
		return nil, devices.BadSetting(name, "it has more than %d bytes", maxPattern)
	}
	e, err := regexp.Compile(text)
	if err != nil {
		return nil, devices.BadSetting(name, "%v", err)
	}
	return e, nil
}
