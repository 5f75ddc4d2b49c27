package dialing

import (
	"strings"
	"testing"
)

func TestIgnoredProxyIsNamed(t *testing.T) {
	for value, ignored := range map[string]bool{
		"": false, "proxy:3128": false, "http://berlin:50%25off@proxy:3128": false, "http://berlin:50%off@proxy:3128": true,
	} {
		t.Setenv("https_proxy", "")
		t.Setenv("HTTPS_PROXY", value)
		hint := proxyHint()
		if strings.Contains(hint, "is ignored") != ignored || strings.Contains(hint, "50%") {
			t.Errorf("%q gives %q", value, hint)
		}
	}
}
