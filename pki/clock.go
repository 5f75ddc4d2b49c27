package pki

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strconv"
	"strings"
	"time"
)

// clockPrefix begins the ALPN entry in which a dialler states its clock, in Unix seconds. It is never
// negotiated, so older versions ignore it.
const clockPrefix = "banyan-clock/"

// maxAPISpan is the longest validity that Apple's clients accept from a private CA.
const maxAPISpan = 825 * 24 * time.Hour

// For returns the certificate for one handshake with a peer whose clock shows the given time.
// Normally that is Current. If the clocks differ so much that either end might refuse the other's
// certificate, it issues one that is valid for a few minutes around the peer's time and that carries
// this node's time. Its key is used only once, so a client gains nothing by requesting a future date.
func (l *Leaf) For(peer time.Time) *tls.Certificate {
	_ = l.renewIfDue() // the clock may just have been set; Run logs failures
	now := l.config.Clock()
	issuer := l.authority.rootState()
	agree := now.Sub(peer).Abs() < l.config.Lifetime/4 && !now.Before(issuer.root.NotBefore)
	if agree || peer.After(issuer.root.NotAfter) {
		return l.Current()
	}

	key, err := newKey()
	if err != nil {
		return l.Current()
	}
	template := l.authority.template(issuer, Identity{Class: ClassLink}, nil, peer.Add(-backdate), peer.Add(backdate))
	template.Subject.SerialNumber = clockText(now)
	made, err := sign(template, issuer.root, &key.PublicKey, issuer.key)
	if err != nil {
		return l.Current()
	}
	return issuer.chain(key, made)
}

// clockText encodes a time for an ALPN entry or a certificate's subject.
func clockText(now time.Time) string { return clockPrefix + strconv.FormatInt(max(now.Unix(), 0), 10) }

// statedClock returns the time in the first of texts that comes from clockText.
func statedClock(texts ...string) (time.Time, bool) {
	i := slices.IndexFunc(texts, isClockText)
	if i < 0 {
		return time.Time{}, false
	}
	seconds, err := strconv.ParseInt(texts[i][len(clockPrefix):], 10, 64)
	return time.Unix(seconds, 0), err == nil && seconds >= 0 && seconds <= maxSeconds
}

func isClockText(text string) bool { return strings.HasPrefix(text, clockPrefix) }

// certificate returns what this end presents to a peer that may have stated its clock in texts.
func (c *Config) certificate(texts ...string) *tls.Certificate {
	if c.CertificateFor == nil {
		return c.Certificate()
	}
	peer, stated := statedClock(texts...)
	if !stated {
		peer = c.Clock()
	}
	return c.CertificateFor(peer)
}

// isAboutDates reports whether err refuses a certificate only for its period of validity.
func isAboutDates(err error) bool {
	reason, _ := RefusalOf(err)
	return reason == ExpiredLeaf || reason == NotYetValid
}

func validAt(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

// spanClockJump extends the validity of an API certificate to cover that of the previous one, if the
// clock has jumped outside the previous validity. Either the clock or the old certificate is wrong,
// and the clocks of clients agree with one of the two.
func spanClockJump(template, previous *x509.Certificate, now time.Time) {
	if previous == nil || validAt(previous, now) {
		return
	}
	from, until := template.NotBefore, template.NotAfter
	if now.After(previous.NotAfter) {
		from = previous.NotBefore
	} else if previous.NotAfter.After(until) {
		until = previous.NotAfter
	}
	if until.Sub(from) <= maxAPISpan {
		template.NotBefore, template.NotAfter = from, until
	}
}
