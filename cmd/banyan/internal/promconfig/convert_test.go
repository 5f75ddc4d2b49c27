package promconfig

import (
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/model"
)

// converted returns all that the command would print, and the file of secrets. The folder reads DIR.
func converted(t *testing.T, dir, source string, trusted ...string) (printed, secrets string) {
	t.Helper()
	o := Options{Folder: model.MustPath("/devices"), CredentialsFor: trusted, Open: os.ReadFile}
	result, err := Convert(t.Context(), filepath.Join(dir, "p.yml"), []byte(source), o)
	if printed = fmt.Sprint(err); err == nil {
		printed, secrets = fmt.Sprint(result.Notes, string(result.File)), string(result.Secrets)
	}

	if strings.Contains(printed, "canary") {
		t.Errorf("a secret is printed: %s", printed)
	}
	return strings.ReplaceAll(printed, dir, "DIR"), strings.ReplaceAll(secrets, dir, "DIR")
}

const oneJob = "scrape_configs:\n- job_name: a\n  static_configs: [{targets: ['h:1']}]\n"

func TestConvert(t *testing.T) {
	dir := t.TempDir()
	for more, want := range map[string]string{
		"":                              "poll_interval: 1m\n      timeout: 10s\n",
		"global: {scrape_interval: 5s}": "poll_interval: 5s\n      timeout: 5s\n",
		"  scrape_interval: 1m\nglobal: {scrape_interval: 5s}": "poll_interval: 1m\n      timeout: 5s\n",
		"  honor_timestamps: no":                               "honor_timestamps: false",
		"  file_sd_configs: [{files: [t/*.json]}]":             "files: 'DIR/t/*.json'",
		"  relabel_configs: [&r {target_label: x, replacement: 'null'}, {<<: *r, target_label: y}] # canary": "- {replacement: 'null', target_label: y}",
		"  bearer_token: canary\n  relabel_configs: [{target_label: __address__, replacement: 'b:2'}]":       "credentials_for: b\n",
		"  http_sd_configs: [{url: 'http://u:canary@h/'}]":                                                   "url: 'http://h/'\n      source_user: u\n      source_password: {secret:",

		"rule_files: [r.yml]\nglobal: {evaluation_interval: 15s}": "prometheus-rules --interval 15s DIR/r.yml",
		"remote_write: [{url: 'http://u:canary@h'}]":              "p.yml:4: remote_write is left out",
		"  consul_sd_configs: [{token: canary}]":                  "p.yml:4: consul_sd_configs is left out",
		"  sample_limit: 5":                                       "p.yml:4: sample_limit is left out",
		"scrape_config_files: [none.yml]":                         "p.yml:4: no file matches",

		"  oauth2: {client_secret: canary}":                                               `p.yml:4: job "a" is not converted: oauth2`,
		"  proxy_url: http://u:canary@h":                                                  "not converted: proxy_url",
		"  basic_auth: {username: canary}":                                                "needs both",
		"  tls_config: {ca_file: none.pem}":                                               "not converted: open DIR/none.pem",
		"  authorization: {type: Token, credentials: canary}":                             "is Bearer",
		"  http_sd_configs: [{url: 'http://canary@h'}]":                                   "no password",
		"  http_sd_configs: [{url: 'http://h'}]\n  bearer_token: canary":                  "--credentials-for",
		"  http_sd_configs: [{url: 'http://h'}, {url: 'http://i', bearer_token: canary}]": "differ in credentials",
		"- {job_name: b, static_configs: [{targets: ['*']}], bearer_token: canary}":       "no valid host name",

		"  relabel_config: []":               `p.yml:4:3: a job has no key "relabel_config" (did you mean relabel_configs?)`,
		"  relabel_configs: &a [*a]":         "p.yml:4:",
		"  relabel_configs:\n  - action: x":  "p.yml:5:13: unknown relabel action",
		"  scrape_timeout: 2m":               "p.yml:4:3: scrape_timeout is longer",
		"  scrape_interval: 15":              "p.yml:4:3: scrape_interval is",
		"- job_name: a":                      "is also at DIR/p.yml:2",
		"  basic_auth: u:canary":             "p.yml:4:15: basic_auth must be a mapping",
		"  basic_auth: {password: a,canary}": "p.yml:4:",
		"  bearer_token: *canary":            "p.yml:4:",
	} {
		if got, _ := converted(t, dir, oneJob+more); !strings.Contains(got, want) {
			t.Errorf("%q: want %q in\n%s", more, want, got)
		}
	}
}

func TestSecretsInURLsAreConvertedWithAWarning(t *testing.T) {
	for more, key := range map[string]string{
		"  params: {api_key: [tulip]}":                                           "params",
		"  http_sd_configs: [{url: 'http://h?token=tulip'}]":                     "http_sd_configs",
		"  relabel_configs: [{target_label: __param_token, replacement: tulip}]": "relabel_configs",
		"- {job_name: b, static_configs: [{targets: ['redis://:tulip@h']}], relabel_configs: [{target_label: __address__, replacement: 'e:1'}]}": "static_configs",
	} {
		got, _ := converted(t, t.TempDir(), oneJob+more)
		if !strings.Contains(got, "warning: "+key+" seems to have a secret") || !strings.Contains(got, "tulip") {
			t.Errorf("%q gives\n%s", more, got)
		}
	}
}

func TestIncludedJobWithCredentials(t *testing.T) {
	server, dir := httptest.NewTLSServer(nil), t.TempDir()
	server.Close()
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for name, content := range map[string]string{
		"both.pem":  string(certificate) + "-----BEGIN PRIVATE KEY-----\ncanaryAA\n-----END PRIVATE KEY-----\n",
		"empty.yml": "# nothing yet\n",
		"job.yml": oneJob + `  basic_auth: {username: u, password: canary}
  tls_config: {cert_file: both.pem, key_file: both.pem}
  http_sd_configs: [{url: 'http://h', authorization: {type: Token, credentials: canary}}]`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	printed, secrets := converted(t, dir, "scrape_config_files: ['*.yml']", "192.0.2.0/24")
	if !strings.Contains(printed, "BEGIN CERTIFICATE") || !strings.Contains(printed, "credentials_for: '192.0.2.0/24, h'") {
		t.Error(printed)
	}
	if secrets != "devices/a/source_token: 'Token canary'\ndevices/a/password: 'canary'\ndevices/a/client_key: {file: DIR/both.pem}\n" {
		t.Error(secrets)
	}
}

// A reader hands over only the beginning of such a file, which must not pass for an empty one.
func TestOversizedFileIsRefused(t *testing.T) {
	if _, err := parseFile("big.yml", []byte(strings.Repeat("#", 4<<20+1))); err == nil {
		t.Error("it was read as an empty file")
	}
}

func FuzzConvert(f *testing.F) {
	f.Add(oneJob + "  params: {a: [b]}\n  bearer_token: c\n  relabel_configs: [&r {action: keep}, *r]")
	f.Fuzz(func(t *testing.T, source string) {
		_, _ = Convert(t.Context(), "p.yml", []byte(source), Options{Open: func(string) ([]byte, error) { return nil, os.ErrNotExist }})
	})
}

func TestJobInAnotherScriptKeepsItsName(t *testing.T) {
	printed, _ := converted(t, t.TempDir(), strings.Replace(oneJob, "job_name: a", "job_name: узлы связи", 1))
	if !strings.Contains(printed, "/devices/job-") || !strings.Contains(printed, `label: "узлы связи"`) {
		t.Error(printed)
	}
}
