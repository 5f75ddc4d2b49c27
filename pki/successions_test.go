package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// If no invitation is open, an unknown client is told so whatever it presents, and none of that is
// verified.
func TestUninvitedIsNotVerified(t *testing.T) {
	s := newScene(t, "join")
	s.connect.Certificate = show(t, impersonate(t, s.dialler), s.dialsAs, testNow)
	s.accept.Invited = func() error { return Refuse(InvitationForeign, "nobody is invited") }
	acceptor, _ := s.meet()
	if reason, _ := RefusalOf(acceptor.err); reason != InvitationForeign {
		t.Errorf("the refusal is %v", acceptor.err)
	}
}

// An unknown client can cause only bounded verification work: one of its roots, one signature per
// rotation, and none for rotations that do not start at a pinned root. Allocations measure the work,
// since they are the same on every machine.
func TestStrangersWorkIsBounded(t *testing.T) {
	needs.Time(t)
	type way struct {
		node  *Authority
		roots []*x509.Certificate
		leaf  *x509.Certificate
	}
	verifyRotations := func(successions int) way {
		a := older(t, "stranger")
		roots := rotated(t, a, successions)
		return way{a, roots, show(t, a, Identity{Class: ClassLink}, testNow)().Leaf}
	}
	few, many := verifyRotations(16), verifyRotations(MostSuccessions)
	work := func(do func()) float64 { return testing.AllocsPerRun(3, do) }

	foreign := *show(t, impersonate(t, many.node), Identity{Class: ClassLink}, testNow)().Leaf // which the last root did not sign
	foreign.Extensions = many.leaf.Extensions
	join := func(shown ...*x509.Certificate) float64 {
		return work(func() { _, _ = candidateRoot(many.node.ID(), append([]*x509.Certificate{&foreign}, shown...)) })
	}
	first := many.roots[0]
	if once, thrice := join(first), join(first, first, first); thrice > once*1.1 {
		t.Errorf("a first root that is shown three times takes %.0f allocations, once %.0f", thrice, once)
	}

	follow := func(w way, pinned *x509.Certificate) float64 {
		return work(func() { successor(w.leaf, w.node.ID(), []*x509.Certificate{pinned}, testNow) })
	}
	known := newAuthority(t, "known").Root()
	if short, long := follow(few, known), follow(many, known); long > 2*short {
		t.Errorf("%d successions of a stranger take %.0f allocations, 16 take %.0f", MostSuccessions, long, short)
	}
	if short, long := follow(few, few.roots[0]), follow(many, first); long > 5*short {
		t.Errorf("%d successions of a node take %.0f allocations, 16 take %.0f", MostSuccessions, long, short)
	}
}

// A root whose signatures are slow to verify is rejected, both as a first root and as a successor.
func TestSlowRootIsRefused(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "slow"}, NotBefore: testNow.Add(-time.Hour), NotAfter: testNow.Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	slow, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := newAuthority(t, "hq").Succeed(slow, testNow); err == nil || checkRoot(slow) == nil {
		t.Error("a root on P-521 was taken")
	}
}

func BenchmarkLongestWay(b *testing.B) {
	a := older(b, "stranger")
	first := rotated(b, a, MostSuccessions)[0]
	_, shown, err := a.newLeaf(Identity{Class: ClassLink}, nil, testNow, LinkLifetime)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if descendant(shown.Leaf, a.ID(), first) == nil {
			b.Fatal("not followed")
		}
	}
}
