package zabbixtemplate

import (
	"fmt"
	"strings"
	"testing"
)

const withSecrets = `zabbix_export: {templates: [{template: T,
  macros: [{macro: "{$PW}", type: SECRET_TEXT}, {macro: "{$PW:eu 1}", type: VAULT, value: "vault/db:pw"}, {macro: "{$PLAIN}", value: Tulip}],
  items: [
    {key: "a[{$PW}]", name: "A $1 {$PW}", units: "{$PW}"}, {key: "b[{$PW:eu 1},{$PW:other}]"}, {key: "c[{$PLAIN},{$HOSTS}]"},
    {key: s, value_type: CHAR, triggers: [
      {name: "Empty {$PW}", description: "{$PW}", expression: 'last(/T/s)=""'}, {name: Same, expression: 'last(/T/s)="{$PW}"'}]},
    {key: "system.run[db {$PW:eu 1}]"}],
  discovery_rules: [{key: "d[{$PW:eu 1}]", item_prototypes: [{key: "e[{#N}]"}]}]}]}`

func TestSecretMacrosStayOutOfTheProfile(t *testing.T) {
	expect(t, withSecrets, "options: {secret_macros: ['{$PW}', '{$PW.EU_1}']}", "key: 'a[{$PW}]'", "key: 'b[{$PW.EU_1},{$PW}]'",
		"discovery: 'd[{$PW.EU_1}]'", `{$PW} for "eu 1": give each device the line {$PW.EU_1}=VALUE`,
		`"Same" is not converted: the macro {$PW} is secret`, `1}]" is not converted: the macro {$PW} is secret`)

	for _, c := range []struct {
		Options
		want string
	}{
		{Options{Secrets: []string{"{$PLAIN}", "{$HOSTS}"}}, "key: 'c[{$PLAIN},{$HOSTS}]'"},
		{Options{Secrets: []string{"{$TYPO}"}}, "{$TYPO} has no effect"},
		{Options{Secrets: []string{"{$PW}=Tulip"}}, "without a value"},
		{Options{Macros: map[string]string{"{$PW}": "Tulip"}}, "warning: the value of the secret macro {$PW} is left out"},
		{Options{Macros: map[string]string{"{$PW}": ""}}, "key: 'a[]'"},
	} {
		c.Check = func(string, []byte) error { return nil }
		got := fmt.Sprint(Convert("t", []byte(withSecrets), c.Options))
		if !strings.Contains(got, c.want) || strings.Contains(strings.ToLower(got), "tulip") || strings.Contains(got, "vault/") {
			t.Errorf("want %s, and no value, in\n%s", c.want, got)
		}
	}
}

func TestMacrosThatLookSecretAreSecret(t *testing.T) {
	const template = `zabbix_export: {templates: [{template: T,
  macros: [{macro: "{$DB.PASSWORD}"}, {macro: "{$API.TOKEN}", value: Tulip}, {macro: "{$NO.PASSWORD}"}, {macro: "{$TOKEN.TTL}", value: "60"}],
  items: [{key: "a[{$DB.USER},{$DB.PASSWORD},{$API.TOKEN},{$NO.PASSWORD},{$TOKEN.TTL}]"}]}]}`
	options := Options{Macros: map[string]string{"{$DB.USER}": "monitor", "{$DB.PASSWORD}": "Tulip"}, Check: func(string, []byte) error { return nil }}
	got := fmt.Sprint(Convert("t", []byte(template), options))
	if !strings.Contains(got, "a[monitor,{$DB.PASSWORD},{$API.TOKEN},,60]") || strings.Contains(got, "Tulip") {
		t.Error(got)
	}
}
