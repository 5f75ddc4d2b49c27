package http

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestExpectedTextInOtherEncodings(t *testing.T) {
	for _, c := range []struct {
		wanted, body, contentType string
		found                     bool
	}{
		{"Grüße", "Gr\xfc\xdfe", "text/html; charset=ISO-8859-1", true},
		{"Grüße", "Grüße", "text/html; charset=ISO-8859-1", true},
		{"да", "<meta charset=windows-1251>\xe4\xe0", "text/html", true},
		{"да", `<meta http-equiv="Content-Type" content="text/html; charset=windows-1251">` + "\xe4\xe0", "text/html", true},
		{"Grüße", "Gr\xfc\xdfe", "text/html", false},
		{"Grüße", "Gr\xf6\xdfe", "text/html; charset=ISO-8859-1", false},
	} {
		if o := (options{contains: c.wanted}); o.matches(o.pageOf([]byte(c.body), c.contentType)) != c.found {
			t.Errorf("%+v", c)
		}
	}
}

// TestUndecodablePage: such a page does not pass as free of an unwanted text, until its encoding is set.
func TestUndecodablePage(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = w.Write([]byte("Status: St\xf6rung"))
	}))
	defer server.Close()

	for _, c := range []struct{ setting, text, encoding, want string }{
		{"body_excludes", "Störung", "auto", "the setting encoding"}, {"body_excludes", "Störung", "latin1", "the body contains"},
		{"body_contains", "Störung", "auto", "the setting encoding"}, {"body_contains", "Störung", "latin1", "<nil>"},
		{"body_contains", "Status", "auto", "<nil>"}, {"body_excludes", "Error", "auto", "<nil>"},
	} {
		settings, err := devices.Resolve(devices.Complete(schema), devices.Settings{
			"url": model.String(server.URL), c.setting: model.String(c.text), "encoding": model.String(c.encoding),
		})
		if err != nil {
			t.Fatal(err)
		}
		d, err := Driver{}.Open(settings)
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(d.Poll(t.Context(), devicetest.NewRecorder(schema)), d.Close())
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
