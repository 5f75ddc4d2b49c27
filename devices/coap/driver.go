// Package coap is a client of CoAP devices, over UDP or DTLS: it reads, observes and writes their
// resources. It does not listen for requests.
package coap

import (
	"cmp"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "coap"

const maxResources = 100

const (
	variableObserved = iota
	variableNotifications
	variableProblem
	variablesOwn
)

const (
	functionBrowse = iota
	functionForget
)

var schema = &model.Schema{
	Kind: Kind, Description: "A CoAP device, over UDP or DTLS.",
	Traits: model.Traits{Tenants: model.Refused, Summaries: []string{"unreadable"}, OptionalParts: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "coap://sensor.example.org"},
		{Setting: "resources", Basic: true, Example: "/sensors/temp, /battery"},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
		{Setting: "psk_identity", Basic: true},
		{Setting: "psk", Basic: true},
		mapping.FormatControl,
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("url", model.DirectsSecrets, "The device: coap://HOST:PORT, or coaps://HOST:PORT for DTLS."),
		model.Option("resources", model.Plain, model.String(""), "Without a profile: paths like /sensors/temp, separated by commas. Each becomes a context."),
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "The device profile: which resources are points."),
		mapping.FormatSetting,
		devices.EncodingSetting,
		model.Option("observe", model.Plain, model.Bool(true), "Whether the device is asked to report changes between polls."),
		model.Option("psk_identity", model.Connects, model.String(""), "For DTLS with a pre-shared key: the client's identity."),
		model.SecretOption("psk", "The pre-shared key, as text or as hex:0a1b2c."),
		model.Option(devices.SettingCA, model.DirectsSecrets, model.String(""), "For DTLS with certificates: trusted CA certificates, as PEM text. Empty uses the system's CAs."),
	}, slices.DeleteFunc(devices.ClientTLSSettings(), func(s model.Setting) bool { return s.Name == devices.SettingLegacyTLS })),
	Variables: []model.Variable{
		variableObserved:      {Name: "observed", Type: model.TypeInt64, Description: "How many resources report their changes."},
		variableNotifications: {Name: "notifications", Type: model.TypeInt64, Description: "Notifications received since the device was started."},
		variableProblem:       {Name: "unreadable", Type: model.TypeString, Description: "The first resource that the last poll could not read, and why."},
	},
	Functions: []model.Function{
		functionBrowse: {Name: "browse", Right: model.RightConfigure, Idempotent: true, Description: "Lists the resources that the device announces.",
			Results: []model.Field{{Name: "resources", Type: model.TypeTable, Description: "The path and the attributes of each."}}},
		functionForget: {Name: "forget", Right: model.RightConfigure, Idempotent: true, Description: "Removes the discovered variables."},
	},
}

// Driver opens CoAP clients.
type Driver struct{ Profiles mapping.Profiles }

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	to, err := targetOf(s)
	if err != nil {
		return nil, err
	}
	profile := s[devices.SettingProfile].Text()
	listed := s["resources"].Text()
	if profile != "" && listed != "" {
		return nil, devices.BadSetting("resources", "give either profile or resources")
	}
	view, err := mapping.OpenView(d.Profiles, schema, s, 0)
	if err != nil {
		return nil, err
	}
	paths := strings.FieldsFunc(listed, func(r rune) bool { return r == ',' || r == ' ' || r == '\n' })
	for _, p := range view.Points() {
		paths = append(paths, p.Key)
	}
	slices.Sort(paths)
	dev := &device{
		target: to, view: view, observe: s["observe"].Bool(), connLock: make(chan struct{}, 1),
		timeout: cmp.Or(s[devices.SettingTimeout].Duration(), devices.DefaultTimeout), grace: minGrace + rand.N(maxGrace-minGrace), followUps: newFollowUps(),
	}
	for _, path := range slices.Compact(paths) {
		if !validResource(path) {
			return nil, devices.BadSetting("resources", "%.80q is not a path like /sensors/temp", path)
		}
		dev.resources = append(dev.resources, path)
	}
	if len(dev.resources) > maxResources {
		return nil, devices.BadSetting("resources", "%d are given, at most %d are allowed", len(dev.resources), maxResources)
	}
	return dev, nil
}

func validResource(path string) bool {
	_, err := url.ParseRequestURI(path)
	return err == nil && strings.HasPrefix(path, "/") && len(path) <= 255
}

// pointKeys are the keys of a point in a profile.
type pointKeys struct {
	Resource string   `profile:"resource,required"`
	Path     string   `profile:"path"`
	Series   string   `profile:"series"`
	NoValue  []string `profile:"no_value"`
	Template string   `profile:"payload"`
	Method   string   `profile:"method"`
}

// Check reads the keys of this driver in a profile.
func Check(p *profiles.Profile) {
	mapping.Check(p, func(point *profiles.Point) mapping.Keys {
		k := pointKeys{Template: mapping.TextPlace, Method: "put"}
		switch {
		case !point.Source.Decode(&k):
		case !validResource(k.Resource):
			point.Source.Fault("resource", "write a path like /sensors/temp", "%.80q is not a path", k.Resource)
		case k.Method != "put" && k.Method != "post":
			point.Source.Fault("method", "write put or post", "the method is %.80q", k.Method)
		case point.Writable && k.Path != "" && !point.Source.Has("payload"):
			point.Source.Fault("writable", `add payload: '{"name": ${json}}'`, "a bare value would replace the whole JSON resource")
		default:
			(&mapping.Point{Point: point}).CheckTemplate(k.Template)
		}
		point.Driver = k
		return mapping.Keys{Key: k.Resource, Path: k.Path, Series: k.Series, NoValue: k.NoValue}
	})
}
