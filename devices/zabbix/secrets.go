package zabbix

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
)

const settingSecrets = "secret_macros"

var secretPattern = lazyregexp.New(`\{\$[A-Z0-9_.]+\}`)

// secrets are the values of a device's secret macros, by {$NAME}.
type secrets map[string]string

func isSecretMacro(name string) bool { return name != "" && secretPattern.FindString(name) == name }

// parseSecrets reads the lines "{$NAME}=VALUE". Its errors quote nothing.
func parseSecrets(text string) (secrets, error) {
	all := secrets{}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, found := strings.Cut(strings.TrimSuffix(line, "\r"), "=")
		switch _, twice := all[name]; {
		case !found || !isSecretMacro(name):
			return nil, devices.BadSetting(settingSecrets, "line %d is not like {$DB.PASSWORD}=VALUE; in a shell, use single quotes", i+1)
		case twice:
			return nil, devices.BadSetting(settingSecrets, "line %d repeats a macro", i+1)
		case len(value) > maxKey || strings.ContainsFunc(value, unicode.IsControl):
			return nil, devices.BadSetting(settingSecrets, "line %d has a control character, or more than %d bytes", i+1, maxKey)
		}
		all[name] = value
	}
	return all, nil
}

func (s secrets) redactor() devices.Redactor { return slices.Collect(maps.Values(s)) }

// rowName masks the secrets in the name of a row. It appends their macros, so that two rows do not
// become one.
func (s secrets) rowName(name string) string {
	masked := s.redactor().Text(name)
	if masked == name {
		return name
	}
	for _, macro := range slices.Sorted(maps.Keys(s)) {
		if (devices.Redactor{s[macro]}).Text(name) != name {
			masked += " " + macro
		}
	}
	return masked
}

// declarations are the options of a profile.
type declarations struct {
	Secrets []string `profile:"secret_macros"`
	Host    bool     `profile:"host_macro"`
}

// declaredMacros reads a profile's options. Macros must be declared for two reasons: other text like {$NF}
// is then sent unchanged, and a release without secret macros rejects the profile instead of sending a
// macro's name as a password.
func declaredMacros(p *profiles.Profile) (options declarations) {
	p.Options.Decode(&options)
	for i, name := range options.Secrets {
		if !isSecretMacro(name) {
			p.Options.Fault(settingSecrets, `write it like "{$DB.PASSWORD}", in quotes, and give its value to each device`, "entry %d is not the name of a macro", i+1)
		}
	}
	return options
}

// literals returns the texts that a profile has written into a key's parameters, and their parts, as
// in user:password@host. Any may be a password: one that is written into a key has no mark.
func (k key) literals() (all []string) {
	separates := func(c rune) bool { return strings.ContainsRune(` :@=&;?'"`, c) }
	for _, p := range k.parameters {
		text, _ := k.parameter(p)
		for _, literal := range anyMacro.Split(text, -1) {
			if literal != "" {
				all = append(append(all, literal), strings.FieldsFunc(literal, separates)...)
			}
		}
	}
	return all
}
