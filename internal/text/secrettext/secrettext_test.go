package secrettext_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/text/secrettext"
	"banyan/model"
)

type place = secrettext.Place

func plugin(name string) place {
	return place{Kind: "nagios", Setting: "arguments", Program: "/usr/lib/nagios/plugins/" + name}
}

var (
	hook        = place{Kind: "webhook", Setting: "url"}
	params      = place{Setting: "params"}
	environment = place{Setting: "environment"}
)

// examples has each secret between « and ». The tokens are made up, in the form that each service uses.
var examples = map[place][]string{
	{}: {
		"https://h/status?api_key=«hunter2»&page=1", "https://h/?a=1&access_token=«abc»#top", "https://h/?apiKey=«a%2Fb»", "http://h/?token=«t»",
		"https://h/?key=«AIzaSyD4k9x2»", "https://h/weather?q=Kiel&appid=«0f3a9c1be27d4f60»", "http://h/snmp?target=a&community=«public»",
		"redis://:«p@ss»@h:6379", "postgres://u:«pw»@h/d", "root:«pw»@tcp(h:3306)/", "https://«4f3a9c1be27d4f60aa»@h/1", "host=h password=«pw» dbname=d",
		"Server=h;Password=«pw»;", "http://b/probe?target=«https%3A%2F%2Fh%2F%3Ftoken%3Dabc»&module=m", "http://b/probe?target=https://h/?token=«abc»",
		"https://hooks.slack.com/services/T0AAAAAAA/B0BBBBBBB/«aB3dE5gH7jK9mN1pQ3sT5vX7»", "https://api.telegram.org/bot123456:«AAb-c_d»/sendMessage",
		"https://discord.com/api/webhooks/417429632418316298/«aB3dE5gH7jK9mN1p-Q3sT5vX7_aa»", "https://chat.example.org/hooks/«yob3mukpaw3r3urc5h6i369yim»",
		"https://chat.googleapis.com/v1/spaces/AAAA/messages?key=«AIzaSyD4k9x2»&token=«ab_c%3D»", "https://hc-ping.com/«5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278»",
		"https://h.logic.azure.com/workflows/1/triggers/manual/paths/invoke?api-version=2016-06-01&sp=%2Ftriggers&sv=1.0&sig=«aB3-dE5»",
		"https://b.s3.amazonaws.com/o?X-Amz-Expires=60&X-Amz-Signature=«4f3a9c1be27d4f60»", `{"url":"https://h/?a=1\u0026token=«abc»\u0026b=2"}`,
		`{"user": "u", "password": "«a \"b\" c»"}`, "headers: 'Authorization: Bearer «abc»'", `api_key = "«abc»"`, "run --password «pw» -v", "use «btk_0123456789abc» once",
		"- {targets: [h], labels: {__param_token: «abc»}}", "- {target_label: __param_key, replacement: «0f3a9c1b»}\n- {target_label: a, replacement: b}",
		"- replacement: '«abc»'\n  target_label: __param_token",
		"http://h:8086/query?u=mon&p=«pw»&db=a", "http://h/app;jsessionid=«4F3A9C1BE27D4F60»",
		"-----BEGIN EC PRIVATE KEY-----\n«abc\ndef»\n-----END EC PRIVATE KEY-----",

		"https://h/?p=2", "https://h/?page=health&key=temperature&code=DE&sort_key=name&page_token=a1b2c3d4e5", "https://h/?token=&auth=true&bypass=cache", "https://u@h/a:b@c",
		"https://git.example.org/a/commit/4f3a9c1be27d4f604f3a9c1be27d4f60", "https://h/services/Billing24", "https://h/docs/webhooks/getting-started",
		"mailto:ops@example.org", "image:1.2@sha256:4f3a", "/devices/*:token", "/devices/token:state", "Mon 09:00@home", "ops@example.org, a@b.c",
		`kube_secret_info{namespace="a", secret="db-x7k2p9qq"}`, `token == "a"`, "community=maple, secret=no", "Wrong password: ask the service desk.",
		"password: {secret: devices/db/password}", "token_file: /run/token",
		"https://h/?token=${token}", "https://h/?token={{.Token}}", `{"text":"password=","token":5}`, "bad_password:\n  oid: 1.3.6",
		"- {source_labels: [a], target_label: __param_token, replacement: $1}",
	},
	{Kind: "device-profile"}: {
		`key: "pgsql.ping[\"tcp://h\",\"u\",\"«pw»\"]"`,
		`key: "db.sessions[monitor,{$DB.PASSWORD}]"`, `key: "pgsql.ping[h,u,{$PG.PASSWORD}]"`, `key: "mysql.dbsize[h,3306,shop]"`,
	},
	hook: {
		"http://h/services/«Tulip123»", "https://ntfy.sh/«alarms»",
		"https://example.org/hooks/banyan", "http://h:9093/api/v2/alerts", "https://events.pagerduty.com/v2/enqueue", "http://h/webhook1",
	},
	params:                {"module: [m]\napi_key: [«a», '«b c»']", "token:\n  - «a»\n  - «b»\nmodule: [m]", `{"key": ["«0f3a9c1b»"]}`, "auth: [public_v2]\nmodule: [if_mib]"},
	environment:           {"LANG=C\nPGPASSWORD=«a b&c»\nMYSQL_PWD=«x»", "PWD=/var/lib\nTOKEN_FILE=t\nSSL_KEY=/etc/ssl/a1b2c3d4.pem"},
	{Setting: "headers"}:  {"Accept: */*\nX-Api-Key: «a b»\nCookie: «s=1; t=2»", "X-Request-Id: 0f3a9c1be27d"},
	{Setting: "body"}:     {"user=u&password=«pw»&next=1", `{"token":"«abc»"}`},
	{Kind: "a.series"}:    {`{"access_token":"a"}`},
	plugin("check_mysql"): {"-H\nh\n-P\n3306\n-p\n«123456»", "-p«pw»\n-S", "--password=«a b»", "--password\n«pw»\n-S", "-p\n$PASSWORD$"},
	plugin("check_http"):  {"-p\n8080\n-C\n30\n-a\n«u:pw»\n-u\n/a?token=«abc»", "-k\nAuthorization: Bearer «abc»", "-A\nagent\n-P\na=b", "-a\nu:$PASSWORD$"},
	plugin("check_snmp"):  {"-C\n«public»\n-P\n2c", "-a\nSHA\n-A\n«a»\n-x\nAES\n-X\n«b»"},
	plugin("check_procs"): {"-C\nsshd\n-a\nx"},
	plugin("check_other"): {"-p\n«pw»", "-a\n«u:pw»", "--cache\nsid\nuser\n«pw»\n80\n90", "-p\n443\n-P\n/a\n-C\n-v\n-u\nhttp://h", "--no-password\n-v"},
}

func TestExamples(t *testing.T) {
	unmark := strings.NewReplacer("«", "", "»", "")
	for at, texts := range examples {
		for _, marked := range texts {
			text, want := unmark.Replace(marked), marked
			for strings.Contains(want, "«") {
				want = want[:strings.Index(want, "«")] + secrettext.Mask + want[strings.Index(want, "»")+len("»"):]
			}
			masked := at.Masked(model.String(text))
			if masked.Text() != want {
				t.Errorf("%v: %q is masked as %q", at, marked, masked.Text())
			}
			if again := at.Masked(masked); !again.Equal(masked) {
				t.Errorf("%v: the next node changes %q to %q", at, masked.Text(), again.Text())
			}
			if at.Hides(masked, model.String(text)) != (text != want) {
				t.Errorf("%v: Hides is wrong about %q", at, text)
			}
		}
	}
}

func TestTablesAndSpellings(t *testing.T) {
	const address = "https://h/?token=a%2Fb"
	table := model.TableValue(&model.Table{
		Columns: []model.Column{{Name: "n", Type: model.TypeInt64}, {Name: "url", Type: model.TypeString}},
		Rows:    [][]model.Value{{model.Int64(1), model.String(address)}},
	})
	masked := place{}.Masked(table)
	if !secrettext.HasMask(masked) || secrettext.HasMask(table) || masked.Table().Rows[0][0].Int64() != 1 {
		t.Errorf("%s is masked as %s", table, masked)
	}
	if got := (place{}).Secrets(address); !slices.Equal(got, []string{"a%2Fb", "a/b"}) {
		t.Errorf("the secrets are %q", got)
	}
}

// A text that made the search quadratic would take minutes.
func TestLongTextsTakeLinearTime(t *testing.T) {
	for _, part := range []string{"?key=", "token: ", "token: a:", "://", "a:@", "--token ", "mysql.a[", "-p\n", "= ", "replacement: ", "token='", "=%25", "://h/a", "a", "PRIVATE KEY-----"} {
		began := time.Now()
		place{Kind: "device-profile", Setting: "arguments"}.Secrets(strings.Repeat(part, 1<<19/len(part)))
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("%q took %s", part, took)
		}
	}
}

// FuzzMasked checks that JSON stays valid, since the nodes above and the console parse some settings.
func FuzzMasked(f *testing.F) {
	for _, texts := range examples {
		for _, text := range texts {
			f.Add(text, "token")
		}
	}
	f.Add("a", "pgsql.a[")
	f.Fuzz(func(t *testing.T, text, other string) {
		plugin("a").Secrets(text)
		params.Secrets(text)
		place{Kind: "device-profile"}.Secrets(text)
		encoded, _ := json.Marshal([]any{text, map[string]any{other: text}, other, 1})
		if masked := secrettext.Masked(string(encoded)); !json.Valid([]byte(masked)) {
			t.Errorf("%s is masked as %s", encoded, masked)
		}
	})
}

func BenchmarkMasked(b *testing.B) {
	for name, text := range map[string]string{
		"plain": "http://plc-7.example.org:8080/status?page=1&format=json\n", "keyed": "https://h.example.org/v1/status?api_key=4f3a9c1be27d4f60\n",
	} {
		for _, copies := range []int{1, 10, 1000} {
			long := strings.Repeat(text, copies)
			b.Run(fmt.Sprint(name, "/", copies), func(b *testing.B) {
				b.SetBytes(int64(len(long)))
				for b.Loop() {
					secrettext.Masked(long)
				}
			})
		}
	}
}
