package devices

import (
	"bytes"
	"crypto/x509"
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// FirstExpiryVariables returns the variables that describe the earliest-expiring certificate of
// all that a poll depends on. FirstExpiryUpdates produces their values.
func FirstExpiryVariables() []model.Variable {
	return []model.Variable{
		{Name: "certificate_first_expiry", Type: model.TypeTime,
			Description: "When the first certificate expires that a poll depends on, including those of CAs and of servers that redirect."},
		{Name: "certificate_first_subject", Type: model.TypeString, Description: "Subject of that certificate; empty without TLS."},
	}
}

// FirstExpiryUpdates returns the values of FirstExpiryVariables, which start at index first. The
// certificate is nil without TLS.
func FirstExpiryUpdates(first int, c *x509.Certificate, at model.Time) []Update {
	if c == nil {
		return []Update{
			{Variable: first, Quality: model.Quality{Level: model.Uncertain, Reason: model.ReasonNotSet}, Source: at},
			{Variable: first + 1, Value: model.String(""), Source: at},
		}
	}

	subject := c.Subject.String()
	if subject == "" {
		subject = namesOf(c)
	}
	return []Update{
		{Variable: first, Value: model.Instant(model.TimeOf(c.NotAfter)), Source: at},
		{Variable: first + 1, Value: model.String(subject), Source: at},
	}
}

// FirstExpiryChecks are the checks of a device that has both the CertificateVariables and the
// FirstExpiryVariables. One certificate raises one alert: the second check skips the final
// server's own certificate, which the first one covers.
var FirstExpiryChecks = func() FixedChecks {
	own := CertificateChecks[0]
	c := profiles.Standard(profiles.CheckCertificateChain, "", "certificate_first_expiry")
	another := profiles.Any("!("+own.Where+")", "value < vars.certificate_not_after")
	c.Where = profiles.All(`vars.certificate_first_subject != ""`, another)
	c.Transient = "true" // each renewal can change which one is first
	c.Measure = own.Measure
	return FixedChecks{own, c}
}()

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

// firstToExpire returns the earliest-expiring certificate of the chain that stays valid longest.
// One valid chain is enough, so a cross-signed CA that expires early breaks nothing.
func firstToExpire(chains ...[]*x509.Certificate) *x509.Certificate {
	var ends []*x509.Certificate
	for _, chain := range chains {
		ends = append(ends, slices.MinFunc(chain, byExpiry))
	}
	return slices.MaxFunc(ends, byExpiry)
}

// presentedChain builds the chain of an unverified certificate by following issuer names through
// the certificates that the server sent. Servers often send leftovers that belong to no chain.
func presentedChain(sent []*x509.Certificate) []*x509.Certificate {
	latestFirst := slices.SortedFunc(slices.Values(sent), func(a, b *x509.Certificate) int { return byExpiry(b, a) })
	chain := []*x509.Certificate{sent[0]}
	for {
		issuer := chain[len(chain)-1].RawIssuer
		i := slices.IndexFunc(latestFirst, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, issuer) })
		if i < 0 || slices.Contains(chain, latestFirst[i]) {
			return chain
		}
		chain = append(chain, latestFirst[i])
	}
}
