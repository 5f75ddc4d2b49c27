package zabbixtemplate

import (
	"fmt"
	"slices"
	"strings"

	"banyan/internal/text/secrettext"
	"banyan/model"
)

const secretMisplaced = "the macro {$%s} is secret, and can stand only in an agent's key other than system.run"

// secretMacro is the definition of a secret or vault macro, with its name in the profile.
type secretMacro struct {
	macro
	placeholder string
}

func checkSecrets(names []string) error {
	for _, text := range names {
		if m, ok := macroOf(text); !ok || m.context != "" {
			return &model.Error{Kind: model.KindInvalid, Detail: "--secret-macro takes a name without a value or context", Remedy: "write '{$DB.PASSWORD}', in single quotes"}
		}
	}
	return nil
}

// markSecrets applies Options.Secrets, makes a macro secret that looks like one, and keeps a macro secret
// when it is given a value.
func (t *template) markSecrets() {
	for _, text := range t.Secrets {
		m, _ := macroOf(text)
		t.macros[m.name] = append(t.macros[m.name], m) // the template may not define it
		for i := range t.macros[m.name] {
			t.macros[m.name][i].secret = true
		}
	}
	for _, all := range t.macros {
		for i := range all {
			all[i].secret = all[i].secret || secrettext.IsParameter(all[i].name, all[i].value)
		}
		secret := slices.ContainsFunc(all, func(m macro) bool { return m.secret })
		for i := range all {
			if all[i].given {
				all[i].secret = secret
			}
		}
	}
}

// expandKey is expand for an agent's item key. Secret macros stay in the key, and each device
// replaces them. Not even a value from --macro is written into the key, where viewers would read it.
func (t *template) expandKey(key string) (string, error) {
	return replaceMacros(key, func(use macro) (string, error) {
		m, err := t.resolve(use)
		switch {
		case !m.secret, m.given && m.value == "":
			return m.value, err
		case strings.HasPrefix(strings.ToLower(key), "system.run"):
			return "", fmt.Errorf(secretMisplaced, m.name)
		}
		return t.useSecret(m), nil
	})
}

// useSecret adds a secret macro to the profile, and returns its name there. A device's macros have
// no contexts, so the context becomes part of the name.
func (t *template) useSecret(m macro) string {
	d := t.draft(kindAgent)
	if at := slices.IndexFunc(d.secrets, func(s secretMacro) bool { return s.macro == m }); at >= 0 {
		return d.secrets[at].placeholder
	}
	name := m.name
	if m.context != "" {
		name += "." + strings.ToUpper(slug(m.context, "_", "context"))
	}
	placeholder := "{$" + t.secretNames.take(name, "_") + "}"
	d.secrets = append(d.secrets, secretMacro{m, placeholder})
	return placeholder
}

// declareMacros writes the options that name the macros which each device replaces.
func (d *draft) declareMacros(head *fields) {
	var options fields
	var names []string
	for _, s := range d.secrets {
		names = append(names, quote(s.placeholder))
	}
	if len(names) > 0 {
		options.value("secret_macros", "["+strings.Join(names, ", ")+"]")
	}
	if d.usesAddress {
		options.value("host_macro", true)
	}
	if len(options) > 0 {
		head.value("options", options)
	}
}

func (t *template) noteSecrets(at *node, d *draft, profile string) {
	for _, s := range d.secrets {
		what := "the secret macro {$" + s.name + "}"
		if s.context != "" {
			what += fmt.Sprintf(" for %.80q", s.context)
		}
		advice := "give each device the line " + s.placeholder + "=VALUE in its setting secret_macros"
		if s.given {
			t.note(at, "warning: the value of %s is left out of the profile %s, whose viewers could read it: %s", what, profile, advice)
		} else {
			t.note(at, "the profile %s needs %s: %s", profile, what, advice)
		}
	}
}
