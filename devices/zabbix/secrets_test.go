package zabbix

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

const declaration = "options: {secret_macros: ['{$PW}']}\n"

func (r *rig) showsNo(text string) {
	r.t.Helper()
	for name, u := range r.All() {
		if shown := name + " " + u.Value.String(); strings.Contains(strings.ToLower(shown), text) {
			r.t.Errorf("published: %s", shown)
		}
	}
}

func TestSecretMacrosReachOnlyTheAgent(t *testing.T) {
	const (
		password = `Tulip,"7]{#N}`
		quoted   = `"Tulip,\"7]{#N}"`
		profile  = declaration + `points: {n: {key: "n[{$PW}]"}, s: {key: "n[{$PW}]", type: string}, other: {key: "awk[{$NF}]"}}
tables: {t: {discovery: "d[{$PW}]", index: "{#N}", columns: {name: {macro: "{#N}"}, c: {key: "c[{#N},{$PW}]"}}}}`
	)
	f := startFake(t, nil, map[string]string{
		"n[" + quoted + "]": "17", "awk[{$NF}]": "1", "c[a," + quoted + "]": "2", "c[{$PW}," + quoted + "]": "3",
		"d[" + quoted + "]": `[{"{#N}":"a","{$PW}":"x"},{"{#N}":"{$PW}"},{"{#N}":` + quoted + `},{"{#N}":"Tulip2"}]`,
	})
	open(t, f, profile, nil).poll("n not-configured", "other 1 good", "problems n[...] for n: secret_macros has no {$PW}")
	if sent := append(f.requests("n["), f.requests("d[")...); len(sent) > 0 {
		t.Errorf("without a value, the agent got %q", sent)
	}

	r := open(t, f, profile, devices.Settings{settingSecrets: model.String("{$PW}=" + password + "\r\n{$B}=Tulip2")})
	r.poll("n 17 good", "t/a:c 2 good", "t/PW:c 3 good")
	if rows := r.At("t").Children(); len(rows) != 4 {
		t.Errorf("the rows are %q", rows)
	}
	for _, reply := range []string{
		password, quoted, strings.Repeat("x", 35) + password,
		"ZBX_ERROR\x00n[" + quoted + "]", "ZBX_NOTSUPPORTED\x00" + strings.Repeat("x", 180) + password,
	} {
		f.set("n["+quoted+"]", reply)
		r.poll("n bad", "problems ***")
		r.showsNo("tulip")
	}
}

// The import of 0.3.0 wrote passwords into keys.
func TestPasswordsInKeysAreNotShown(t *testing.T) {
	for _, key := range []string{`db["monitor","Tulip77x"]`, `db[tcp://monitor:Tulip77x@host]`, `db[[a,Tulip77x]]`, `system.run[db -pTulip77x]`} {
		f := startFake(t, nil, map[string]string{"d": `[{"{#N}":"a"}]`})
		r := open(t, f, fmt.Sprintf(`points: {n: {key: '%s'}}
tables:
  t: {discovery: '%[1]s', index: "{#N}", columns: {c: {key: c}}}
  u: {discovery: d, index: "{#N}", columns: {c: {key: 'c[{#N},Tulip77x]'}, e: {key: 'e[{#LOST},Tulip77x]'}}}`, key), nil)
		for _, reply := range []string{"ZBX_NOTSUPPORTED\x00Bad key " + key, "ZBX_ERROR\x00Tulip77x is wrong", strings.Repeat("x", 35) + "Tulip77x", "raw:"} {
			f.set(key, reply)
			r.poll("n bad", "problems [...] for n: ", "problems c[...] for c of a: not supported: Unsupported item key.")
			r.showsNo("tulip")
		}
	}
	f := startFake(t, nil, map[string]string{"s[Tulip77x]": "s[Tulip77x] failed", "unit[sshd]": "sshd"})
	open(t, f, "points: {s: {key: 's[Tulip77x]', type: string}, u: {key: 'unit[sshd]', type: string}}", nil).poll("s s[...] failed", "u sshd good")
}

func TestMistakesWithSecretMacros(t *testing.T) {
	for _, text := range []string{"Tulip", "{}=Tulip", "=Tulip", "{$A}=Tulip\n{$A}=b", "{$A}=Tulip\x00"} {
		if _, err := parseSecrets(text); err == nil || strings.Contains(err.Error(), "Tulip") {
			t.Errorf("%q: %v", text, err)
		}
	}
	for text, want := range map[string]string{
		declaration + "points: {a: {key: 'system.run[db {$PW}]'}}": "a command cannot",
		"options: {secret_macros: [PW]}\npoints: {a: {key: a}}":    "entry 1",
	} {
		_, err := profiles.Parse("p.yaml", "p", []byte("kind: zabbix\n"+text), map[string]profiles.Check{Kind: Check})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// FuzzSecrets checks that a secret stays one parameter of its key, with its exact value.
func FuzzSecrets(f *testing.F) {
	for _, value := range []string{"", "a=b", `a",b]`, `a\`, " a\r\n{$B}=c"} {
		f.Add("{$A}=" + value)
	}
	k, _ := parseKey("k[{$A},b]")
	k.secrets = []string{"{$A}"}
	f.Fuzz(func(t *testing.T, setting string) {
		given, _ := parseSecrets(setting)
		sent, _ := k.expand(nil, given)
		after, err := parseKey(sent)
		if err != nil {
			return
		}
		if value, _ := after.parameter(after.parameters[0]); len(after.parameters) != 2 || value != given["{$A}"] {
			t.Fatalf("%q gives %s", setting, sent)
		}
	})
}
