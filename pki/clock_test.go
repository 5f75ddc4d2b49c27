package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

const day = 24 * time.Hour

var wrongTimes = map[string]time.Time{
	"1970": time.Unix(30, 0), "30 days behind": testNow.Add(-30 * day),
	"20 hours ahead": testNow.Add(20 * time.Hour), "a year ahead": testNow.Add(365 * day),
}

// runAt makes one end of a scene a running node whose clock says now.
func runAt(t *testing.T, config *Config, a *Authority, now time.Time) {
	t.Helper()
	config.Clock = func() time.Time { return now }
	leaf, err := a.LinkLeaf(LeafConfig{Clock: config.Clock})
	if err != nil {
		t.Fatal(err)
	}
	config.Certificate, config.CertificateFor = leaf.Current, leaf.For
}

// eachWrongClock runs a test with each wrong time at the acceptor, and at the dialler.
func eachWrongClock(t *testing.T, listener string, test func(t *testing.T, s *scene)) {
	for name, wrong := range wrongTimes {
		for where, times := range map[string][2]time.Time{"acceptor": {wrong, testNow}, "dialler": {testNow, wrong}} {
			t.Run(where+" "+name, func(t *testing.T) {
				s := newScene(t, listener)
				runAt(t, &s.accept, s.acceptor, times[0])
				runAt(t, &s.connect, s.dialler, times[1])
				test(t, s)
			})
		}
	}
}

func TestWrongClocksLinkWithValidCertificates(t *testing.T) {
	eachWrongClock(t, "link", func(t *testing.T, s *scene) {
		a, d := s.meet()
		if a.err != nil || d.err != nil {
			t.Fatal(a.err, d.err)
		}
		for _, e := range []struct {
			end
			now time.Time
		}{{a, s.accept.Clock()}, {d, s.connect.Clock()}} {
			if shown := e.conn.ConnectionState().PeerCertificates[0]; !validAt(shown, e.now) || shown.NotAfter.Sub(shown.NotBefore) > 2*backdate {
				t.Errorf("the accepted certificate is %s", validity(shown, e.now))
			}
		}
	})
}

func TestWrongClocksLetNobodyElseIn(t *testing.T) {
	needs.Time(t)
	for name, c := range map[string]struct {
		put  func(*scene)
		want Refusal
	}{
		"revoked":  {func(s *scene) { s.accept.Admit = func(Peer) error { return Refuse(Revoked, "") } }, Revoked},
		"impostor": {func(s *scene) { runAt(s.t, &s.connect, impersonate(s.t, s.dialler), s.connect.Clock()) }, WrongFingerprint},
		"an old certificate without the root's key": {func(s *scene) {
			old, now := show(s.t, s.dialler, s.dialsAs, testNow.Add(3*day)), s.accept.Clock()
			s.connect.CertificateFor = func(time.Time) *tls.Certificate { return old() }
			if now.Before(testNow.Add(3 * day)) {
				runAt(s.t, &s.accept, s.acceptor, testNow.Add(5*day))
			}
		}, ExpiredLeaf},
	} {
		t.Run(name, func(t *testing.T) {
			eachWrongClock(t, "link", func(t *testing.T, s *scene) {
				c.put(s)
				a, d := s.meet()
				if reason, _ := RefusalOf(a.err); a.conn != nil || d.conn != nil || reason != c.want {
					t.Errorf("the acceptor says %v, and the dialler %v", a.err, d.err)
				}
			})
		})
	}
}

func TestExpiredRootIsRefusedWhateverClockIsStated(t *testing.T) {
	s := newScene(t, "link")
	runAt(t, &s.connect, s.dialler, testNow)
	runAt(t, &s.accept, s.acceptor, testNow)
	s.accept.Clock = func() time.Time { return testNow.Add(RootLifetime + time.Minute) }
	s.connect.CertificateFor = func(time.Time) *tls.Certificate {
		key, _ := newKey()
		by := s.dialler.rootState()
		template := s.dialler.template(by, s.dialsAs, nil, testNow, testNow)
		template.NotAfter = testNow.Add(2 * RootLifetime)
		made, _ := sign(template, by.root, &key.PublicKey, by.key)
		return by.chain(key, made)
	}
	if a, _ := s.meet(); !isAboutDates(a.err) || !strings.Contains(a.err.Error(), "the root of node") {
		t.Error(a.err)
	}
}

// An acceptor of an older version issues no certificate for the dialler's time.
func TestBothEndsNameTheClockWithoutALink(t *testing.T) {
	s := newScene(t, "link")
	runAt(t, &s.connect, s.dialler, testNow.Add(2*day))
	a, d := s.meet()
	for _, e := range []end{a, d} {
		if !isAboutDates(e.err) || !strings.Contains(e.err.Error(), "the clock of this node says 2026-07-03") {
			t.Error(e.err)
		}
	}
	if a.peer.Node != s.dialler.ID() {
		t.Error("the acceptor does not know which link it is")
	}
}

func TestAPICertificateServesUsersWithTheRightTime(t *testing.T) {
	for name, wrong := range wrongTimes {
		a := newAuthority(t, "hq")
		var served *x509.Certificate
		for _, now := range []time.Time{testNow, wrong} {
			leaf, err := a.APILeaf([]string{"localhost"}, LeafConfig{Clock: func() time.Time { return now }})
			if err != nil {
				t.Fatal(name, err)
			}
			if served = leaf.Current().Leaf; leaf.isDue(served, now) {
				t.Errorf("%s: it is renewed over and over", name)
			}
		}
		if !validAt(served, testNow) || wrong.After(testNow) && !validAt(served, wrong) {
			t.Errorf("%s: it is %s", name, validity(served, wrong))
		}
	}
}

func TestOwnAPICertificateDoesNotPreventAStart(t *testing.T) {
	key, made, err := newAuthority(t, "own").newLeaf(Identity{Class: ClassAPI}, []string{"localhost"}, testNow, time.Hour)
	both, problem := encodePEM(key, made.Leaf)
	file := filepath.Join(t.TempDir(), "both.pem")
	if err := errors.Join(err, problem, os.WriteFile(file, both, 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, wrong := range wrongTimes {
		var log logged
		_, err := LoadFiles(file, file, func() time.Time { return wrong }, log.logger())
		if err != nil || !strings.Contains(log.String(), "the clock of this node says") {
			t.Errorf("%s: %v; the log has %s", name, err, log.String())
		}
	}
}

func TestNodeCreatedWithItsClockAheadJoinsOnceItIsSet(t *testing.T) {
	s := newScene(t, "join")
	early, err := Create(t.TempDir(), "shop", testNow.Add(30*day))
	if err != nil {
		t.Fatal(err)
	}
	runAt(t, &s.connect, early, testNow)
	if a, d := s.meet(); a.err != nil || d.err != nil {
		t.Fatal(a.err, d.err)
	}
}
