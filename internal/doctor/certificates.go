package doctor

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"
)

// Certificate checks a certificate's validity period, and warns when less than due is left. For a
// certificate that is renewed automatically, due is the point at which that should have happened.
// For any other, it is how much notice users want.
func Certificate(check string, c *x509.Certificate, now time.Time, due time.Duration, remedy string) Finding {
	left := c.NotAfter.Sub(now)
	until := c.NotAfter.UTC().Format(time.DateOnly)
	switch {
	case now.Before(c.NotBefore):
		return Found(check, Failed, "check the system clock", "it is not valid until %s", c.NotBefore.UTC().Format(time.RFC3339))
	case left <= 0:
		return Found(check, Failed, remedy, "it expired on %s", until)
	case left < due:
		return Found(check, Warning, remedy, "it expires on %s, in %d days", until, int(left.Hours()/24))
	}
	return Good(check, "it is valid until %s", until)
}

// Names checks that a certificate covers the host names that clients use.
func Names(c *x509.Certificate, hosts []string) Finding {
	var missing []string
	for _, host := range hosts {
		if c.VerifyHostname(host) != nil {
			missing = append(missing, host)
		}
	}
	if len(missing) > 0 {
		return Found("API names", Warning, "list all of the node's host names in /system:api_hosts and restart it, or install a certificate that covers them",
			"the API certificate does not cover %s", strings.Join(missing, ", "))
	}
	named := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		named = append(named, ip.String())
	}
	return Good("API names", "its certificate covers %s", strings.Join(named, ", "))
}
