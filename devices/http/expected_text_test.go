package http

import "testing"

func TestExpectedTextInOtherEncodings(t *testing.T) {
	for _, c := range []struct {
		wanted, body, contentType string
		found                     bool
	}{
		{"Grüße", "Gr\xfc\xdfe", "text/html; charset=ISO-8859-1", true},
		{"Grüße", "Grüße", "text/html; charset=ISO-8859-1", true},
		{"да", "<meta charset=windows-1251>\xe4\xe0", "text/html", true},
		{"Grüße", "Gr\xf6\xdfe", "text/html; charset=ISO-8859-1", false},
	} {
		if o := (options{contains: c.wanted}); o.matches([]byte(c.body), c.contentType) != c.found {
			t.Errorf("%+v", c)
		}
	}
}
