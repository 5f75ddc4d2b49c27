package eventlog

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestTermsMatchAsWritten(t *testing.T) {
	for _, c := range []struct {
		query, message string
		want           bool
	}{
		{"192.168.1.10", "deny from 192.168.1.10:443.", true},
		{"192.168.1.10", "deny from 192.168.10.1", false},
		{"192.168.1.10", "from 192.168.1.100 port 10", false},
		{"192.168.1.10", "from 192.168.1.100 to 192.168.1.10", true},
		{"192.168.1.*", "from 192.168.1.100", true},
		{"192.168.1.*", "from 192.168.10.1", false},
		{"192.168.1.1*", "from 192.168.1.100", true},
		{"AA:BB:01", "mac aa:bb:01", true},
		{"/var/log", "log in /var", false},
		{"down link", "Link is down", true},
		{"link - down", "Link is down", true},
		{`"link down"`, "Link is down", false},
		{`"link down" eth0`, "eth0: LINK \t down", true},
		{`"link do"`, "link down, do it", false},
		{`"link do"*`, "link down", true},
		{`user="bob"`, `user="bob"`, true},
		{`"link`, "link", true},
	} {
		words, err := ParseWords(c.query)
		if err != nil || words.In(c.message) != c.want {
			t.Errorf("%s in %q is not %v: %q, %v", c.query, c.message, c.want, words, err)
		}
	}
}

func TestAnywhereCoversHostAndProgram(t *testing.T) {
	e := &model.KeptEvent{Event: model.Event{Source: "web-1", Message: "Accepted password", Fields: []model.Argument{
		{Name: "app_name", Value: model.String("sshd")}, {Name: "facility", Value: model.String("auth")},
	}}}
	for query, want := range map[string]bool{"sshd web-1 accepted": true, "auth": false, `"password web"`: false} {
		words, err := ParseWords(query)
		plain, anywhere := Search{Words: words}, Search{Words: words.Anywhere()}
		if err != nil || plain.Meant(e) || anywhere.Meant(e) != want {
			t.Errorf("%s: %v, %v, %v", query, plain.Meant(e), anywhere.Meant(e), err)
		}
	}
}

// FuzzParseWords checks that any text matches all the words that are parsed from it.
func FuzzParseWords(f *testing.F) {
	for _, seed := range []string{"link down", "GigabitEthernet0/1 *", "Stra*", `"link  down"* 10.0.0.1 "a`, "ÜBERLAUF\u0301 圧力*", "\xff\xfe", "* -- *", "İ ẞ ﬁ", strings.Repeat("a ", 40)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		words, err := ParseWords(text)
		if err != nil {
			if model.KindOf(err) != model.KindInvalid {
				t.Fatal(err)
			}
			return
		}
		if has, _ := words.in("before "+text+" behind", nil); !has || !words.Anywhere().In(text) {
			t.Errorf("%q is said not to have %q", text, words)
		}
		var filter wordFilter
		filter.add(1, appendWords(nil, []byte(text)))
		q := Query{Words: words, Before: 2}
		(&textIndex{filters: []*wordFilter{&filter}}).narrow(&q)
		if q.After != 0 {
			t.Errorf("the index skips %q", text)
		}
	})
}
