package audit

import "testing"

func TestOldRowsAreReadWithoutSecrets(t *testing.T) {
	for _, test := range [][3]string{
		{"url", "https://h/?api_key=tulip&a=1", "https://h/?api_key=~masked~&a=1"},
		{"arguments", "-H?h?-p?tulip?-S", "-H?h?-p?~masked~?-S"},
		{"", "kind nagios arguments=-p?tulip?-S", "kind nagios arguments=-p?~masked~?-S"},
		{"", "kind http password=set api_key=default", "kind http password=set api_key=default"},
	} {
		if got := WithoutSecrets(test[0], test[1]); got != test[2] {
			t.Errorf("%q is read as %q", test[1], got)
		}
	}
}
