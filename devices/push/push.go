// Package push is the driver of devices that send their values to the node. It does not listen:
// messages arrive as calls of the function push, for which the node has HTTP and WebSocket routes.
package push

import (
	"cmp"
	"context"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

// Names that the node's routes use.
const (
	Kind     = "push"
	Function = "push"
	MaxBytes = mapping.MaxBytes
)

const (
	variableMessages = iota
	variableRefused
	variableLastRefused
)

const (
	functionPush = iota
	functionForget
)

var schema = &model.Schema{
	Kind: Kind, Description: "A device or program that sends its values to /v1/push, by HTTP or WebSocket.",
	Traits: model.Traits{Tenants: model.Refused, Summaries: []string{"last_refused_message"}, OptionalParts: true, Pushed: true},
	Form: model.Form{
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
		{Setting: "stale_after", Basic: true},
		{Setting: "offline_after", Basic: true},
		{Setting: SettingHours, Syntax: model.SyntaxHours},
		{Setting: SettingTimezone, Syntax: model.SyntaxTimeZone},
		{Setting: SettingKeyHash, Internal: true},
		mapping.FormatControl,
		devices.EncodingControl,
	},
	Settings: []model.Setting{
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "The device profile. Without one, each field of a message becomes a variable of the child context values."),
		model.Option("stale_after", model.Plain, model.Duration(5*time.Minute), "How long a value stays good without being sent again; at least 1s."),
		model.Option("offline_after", model.Plain, model.Duration(time.Hour), "After this time without a message the state is no-response; 0s for never."),
		mapping.FormatSetting,
		devices.EncodingSetting,
		model.Option(SettingKeyHash, model.Plain, model.String(""), "SHA-256 of the key in the URL at which a cron job reports, in hexadecimal. Empty for no such URL."),
		model.Option(SettingHours, model.Plain, model.String(""),
			"When it is expected to report, like mon-fri 08:00-18:00. Only these hours count towards stale_after and offline_after. Empty is always."),
		model.TextOption(SettingTimezone, model.Plain, "The time zone of hours, like Europe/Berlin. Without it, the node's is stored."),
	},
	Variables: []model.Variable{
		variableMessages:    {Name: "messages", Type: model.TypeInt64, Description: "Messages received since the device was started."},
		variableRefused:     {Name: "refused", Type: model.TypeInt64, Description: "How many of them could not be read in full."},
		variableLastRefused: {Name: "last_refused_message", Type: model.TypeString, Description: "Why the last of those was refused."},
	},
	Functions: []model.Function{
		functionPush: {Name: Function, Right: model.RightOperate, Description: "Takes one message.", Parameters: []model.Field{
			{Name: "payload", Type: model.TypeString, Optional: true, Description: "One or more JSON objects, or a single value."},
			{Name: "binary", Type: model.TypeBytes, Optional: true, Description: "Instead of payload, for a message that is not UTF-8."},
		}},
		functionForget: {Name: "forget", Right: model.RightConfigure, Idempotent: true, Description: "Removes the discovered variables."},
	},
}

// Check reads the keys of this driver in a profile.
func Check(p *profiles.Profile) {
	mapping.Check(p, func(point *profiles.Point) mapping.Keys {
		var k struct {
			Path    string        `profile:"path"`
			Series  string        `profile:"series"`
			NoValue []string      `profile:"no_value"`
			Expire  time.Duration `profile:"expire"`
		}
		point.Source.Decode(&k)
		if point.Writable {
			point.Source.Fault("writable", "leave it out", "a device that pushes takes no commands")
		}
		return mapping.Keys{Path: k.Path, Series: k.Series, NoValue: k.NoValue, Expire: k.Expire}
	})
}

// IsIdentifier reports whether a value without a type, as in a form, only looks like a number.
func IsIdentifier(text string) bool { return mapping.IsIdentifier(text) }

// Driver opens push devices.
type Driver struct{ Profiles mapping.Profiles }

var _ devices.Reserver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	return []string{
		"profile", "stale_after", "offline_after", "payload_format", "key_sha256",
		"messages", "refused", "last_refused_message",
	}
}

// Validity returns how long a device with these settings takes a reading as current, or 0 if they are
// invalid. A restart makes the reading stale, but the sender need not report any sooner.
func (d Driver) Validity(s devices.Settings, variable string, source model.Time) time.Duration {
	opened, err := d.open(s)
	if err != nil {
		return 0
	}
	return opened.view.Validity(variable, source)
}

// Open validates the settings.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	opened, err := d.open(s)
	if err != nil {
		return nil, err
	}
	return opened, nil
}

func (d Driver) open(s devices.Settings) (*device, error) {
	stale := s["stale_after"].Duration()
	offline := s["offline_after"].Duration()
	if stale < time.Second {
		return nil, devices.BadSetting("stale_after", "%s is less than 1s", stale)
	}
	if offline != 0 && offline < stale {
		return nil, devices.BadSetting("offline_after", "it must be 0s or at least stale_after, which is %s", stale)
	}
	if err := checkKeyHash(s[SettingKeyHash].Text()); err != nil {
		return nil, err
	}
	hours, err := workingHoursOf(s)
	if err != nil {
		return nil, err
	}
	view, err := mapping.OpenView(d.Profiles, schema, s, stale)
	if err != nil {
		return nil, err
	}
	view.Stretch = hours.stretch
	return &device{view: view, silence: silence{limit: offline, hours: hours, started: time.Now()}}, nil
}

type device struct {
	view    *mapping.View
	silence silence

	mu                sync.Mutex // guards the rest
	lastMessage       time.Time  // when the last message was stored; zero if none since the start
	messages, refused int64
	lastRefused       string
}

var (
	_ devices.Subscriber = (*device)(nil)
	_ devices.Shaper     = (*device)(nil)
)

func (d *device) Shape() *model.Schema { return d.view.Shape() }

func (*device) Subscribes() {}

// Poll publishes the counters, and fails if the device has been silent for too long.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	heard := d.lastMessage
	d.mu.Unlock()
	if d.silence.isTooLong(ctx, publish, heard) {
		return model.Errorf(model.KindUnavailable, "nothing was pushed for more than %s", d.silence.limit)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	now := model.TimeOf(time.Now())
	publish.Publish([]devices.Update{
		{Variable: variableMessages, Value: model.Int64(d.messages), Source: now},
		{Variable: variableRefused, Value: model.Int64(d.refused), Source: now},
		{Variable: variableLastRefused, Value: model.String(d.lastRefused), Source: now},
	})
	return nil
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// Stream marks values stale on time, whatever the poll interval.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case now := <-tick.C:
			d.view.Expire(publish, model.TimeOf(now))
		case <-ctx.Done():
			return nil
		}
	}
}

func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	if function == functionForget {
		d.view.Forget(publish)
		return nil, nil
	}
	body := []byte(devices.Argument(arguments, "payload").Text())
	if binary := devices.Argument(arguments, "binary"); !binary.IsNone() {
		body = binary.Bytes()
	}
	delivery := &devices.Delivery{}
	stored, err := d.view.TakeRequest(publish, "values", body, delivery)
	err = cmp.Or(awaitDelivery(ctx, delivery), err)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.messages++
	if stored {
		d.lastMessage = time.Now()
	}
	if err != nil {
		d.refused++
		d.lastRefused = err.Error()
	}
	return nil, err
}

func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a device that pushes takes no commands")
}

func (*device) Close() error { return nil }
