package dialing

import (
	"cmp"
	"net/url"
	"os"
)

// IgnoredProxy explains why the environment's proxy is not used, or returns "". Go's HTTP library
// connects directly if it cannot parse the variable. Links that work that way must go on working.
func IgnoredProxy() string {
	text := cmp.Or(os.Getenv("HTTPS_PROXY"), os.Getenv("https_proxy"))
	if u, err := url.Parse(text); err == nil && u.Scheme != "" && u.Host != "" {
		return ""
	}
	if _, err := url.Parse("http://" + text); err == nil {
		return ""
	}
	return "HTTPS_PROXY in the node's environment is not a valid URL, and is ignored: percent-encode the special characters of its password"
}

// proxyHint returns the last part of the hint for a failed direct connection.
func proxyHint() string {
	return cmp.Or(IgnoredProxy(), "if this network has an HTTP proxy, set the link's proxy, or join with --proxy")
}
