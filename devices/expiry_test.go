package devices

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestFirstToExpire(t *testing.T) {
	issued := func(subject, issuer string, until int64) *x509.Certificate {
		return &x509.Certificate{RawSubject: []byte(subject), RawIssuer: []byte(issuer), NotAfter: time.Unix(until, 0)}
	}
	leaf := issued("shop", "middle", 80)
	middle := issued("middle", "root", 40)
	crossSigned := issued("middle", "old root", 2)
	root := issued("root", "root", 900)

	if got := firstToExpire([]*x509.Certificate{leaf, crossSigned}, []*x509.Certificate{leaf, middle, root}); got != middle {
		t.Errorf("of two chains: %d", got.NotAfter.Unix())
	}
	sent := []*x509.Certificate{leaf, issued("leftover", "root", 1), root, crossSigned, middle}
	if got := firstToExpire(presentedChain(sent)); got != middle {
		t.Errorf("with leftovers: %d", got.NotAfter.Unix())
	}
}
