package exec

import (
	"path/filepath"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// The driver's variables, by their index in the shape.
const (
	variableExitCode = iota
	firstPoint
)

// Limits of the settings.
const (
	maxText      = 64 << 10
	maxArguments = 256
	maxPoints    = 500
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A local program that prints measurements.",
	Traits:      model.Traits{Tenants: model.Refused},
	Form:        form,
	Settings: []model.Setting{
		local("program", model.Plain, "The program to run: an absolute path in the folder exec of the node's directory.", false),
		local("arguments", model.Plain, "Arguments of the program, one per line. There is no shell expansion.", false),
		local("environment", model.Plain, "Environment variables, one NAME=value per line. The node adds PATH, HOME, TMPDIR and LANG, and passes on none of its own.", false),
		local("secret_environment", model.Plain, "Environment variables with secret values, one NAME=value per line.", true),
		model.Option("points", model.Plain, model.String(""),
			"Values that the program prints, one \"name:type\" or \"name:type:unit\" per line. The types are bool, int64, float64, string, duration and time."),
		encodingSetting,
	},
	Variables: []model.Variable{
		variableExitCode: {Name: "exit_code", Type: model.TypeInt64, Description: "Exit code of the program: 0 for success, or -1 if a signal ended it."},
	},
}

// encodingSetting is local, because secrets are not recognized in output that is decoded wrongly.
var encodingSetting = devices.EncodingSetting.AtItsNode()

// local declares a setting that controls what runs on this machine, and so cannot be set over a
// link.
func local(name string, means model.Meaning, description string, secret bool) model.Setting {
	s := model.Setting{Name: name, Means: means, Type: model.TypeString, Description: description, Right: model.RightAdminister, Local: true, Secret: secret}
	if !secret {
		s.Default = model.String("")
	}
	return s
}

// shapeOf returns the driver's schema with a variable appended for each point.
func shapeOf(points []point) *model.Schema {
	s := *schema
	s.Variables = slices.Clone(schema.Variables)
	for _, p := range points {
		s.Variables = append(s.Variables, model.Variable{Name: p.name, Type: p.typ, Unit: p.unit, Description: "Printed by the program."})
	}
	return &s
}

// point is one value that the program prints.
type point struct {
	name string
	typ  model.Type
	unit string
}

// options are the settings in Go's types.
type options struct {
	program     string
	arguments   []string
	environment []string
	secrets     devices.Redactor // the values of secret_environment
	// suspected also has what looks like a secret in arguments and environment. That may be wrong, so it is
	// removed only from messages, and not from the names and values of measurements.
	suspected devices.Redactor
	points    []point
	encoding  charset.Encoding // of the output
}

func parse(s devices.Settings, dir string) (options, error) {
	o := options{program: s["program"].Text()}
	if o.program == "" {
		return o, devices.BadSetting("program", "it is missing: give the absolute path of a program in the folder exec of the node's directory")
	}
	if !filepath.IsAbs(o.program) || filepath.Clean(o.program) != o.program || strings.ContainsRune(o.program, 0) {
		return o, devices.BadSetting("program", "it is not an absolute path without detours")
	}
	relative, relErr := filepath.Rel(dir, o.program)
	insideDir := relErr == nil && relative != "." && filepath.IsLocal(relative)
	if dir != "" && !insideDir {
		return o, devices.BadSetting("program", "it is not in the folder exec of the node's directory; put it there, owned by root or by the node's user")
	}
	err := o.parseCommand(s)
	if err != nil {
		return o, err
	}
	o.points, err = parsePoints(s["points"].Text())
	return o, err
}

// parseCommand reads the arguments, the environment and the encoding.
func (o *options) parseCommand(s devices.Settings) error {
	var err error
	if o.arguments, err = lines("arguments", s); err != nil {
		return err
	}
	for _, name := range []string{"environment", "secret_environment"} {
		all, err := lines(name, s)
		if err != nil {
			return err
		}
		for i, text := range all {
			if equals := strings.IndexByte(text, '='); equals < 1 || strings.ContainsAny(text[:equals], " \t") {
				return devices.BadSetting(name, "line %d is not NAME=value", i+1)
			}
			if _, value, _ := strings.Cut(text, "="); name == "secret_environment" {
				o.secrets = append(o.secrets, value)
			}
		}
		o.environment = append(o.environment, all...)
	}
	o.suspected = append(devices.SecretsOf(schema, s), o.secrets...)
	o.encoding, err = devices.EncodingOf(s)
	return err
}

// lines splits a setting into lines; the final newline is optional. Errors do not quote the value.
func lines(name string, s devices.Settings) ([]string, error) {
	text := s[name].Text()
	if len(text) > maxText || strings.ContainsRune(text, 0) {
		return nil, devices.BadSetting(name, "it has more than %d bytes, or one that is zero", maxText)
	}
	if text == "" {
		return nil, nil
	}
	all := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if len(all) > maxArguments {
		return nil, devices.BadSetting(name, "it has %d lines, at most %d are allowed", len(all), maxArguments)
	}
	return all, nil
}

var pointTypes = []model.Type{model.TypeBool, model.TypeInt64, model.TypeFloat64, model.TypeString, model.TypeDuration, model.TypeTime}

func parsePoints(text string) ([]point, error) {
	var points []point
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		parts := strings.SplitN(line, ":", 3)
		if len(parts) < 2 {
			return nil, devices.BadSetting("points", "line %d, %q, is not \"name:type\" or \"name:type:unit\"", number, line)
		}
		p := point{name: strings.TrimSpace(parts[0])}
		kind, err := model.ParseType(strings.TrimSpace(parts[1]))
		if err != nil || !slices.Contains(pointTypes, kind) {
			return nil, devices.BadSetting("points", "line %d: %q is not a type of a point: use bool, int64, float64, string, duration or time", number, parts[1])
		}
		p.typ = kind
		if len(parts) == 3 {
			p.unit = strings.TrimSpace(parts[2])
		}
		if len(p.unit) > 32 {
			return nil, devices.BadSetting("points", "line %d: the unit has more than 32 bytes", number)
		}
		points = append(points, p)
	}
	switch {
	case len(points) == 0:
		return nil, devices.BadSetting("points", "it is empty: say what the program prints, like temperature:float64:°C")
	case len(points) > maxPoints:
		return nil, devices.BadSetting("points", "there are %d, at most %d are allowed", len(points), maxPoints)
	}
	shape := devices.Complete(shapeOf(points))
	shape.Settings = slices.DeleteFunc(shape.Settings, func(s model.Setting) bool { return s.Name == devices.EncodingSetting.Name }) // it yields to a point
	if err := shape.Validate(); err != nil {
		return nil, devices.BadSetting("points", "%v", err)
	}
	return points, nil
}
