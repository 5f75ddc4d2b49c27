package syslog

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	cryptotls "crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func messagesOf(events []model.Event) string {
	var all []string
	for _, e := range events {
		all = append(all, e.Message)
	}
	return strings.Join(all, "|")
}

// TestBothFramings has them on one connection, with the end of a message that the connection's end cuts off.
func TestBothFramings(t *testing.T) {
	s := start(t, nil, nil)
	conn := dial(t, "tcp", s.sockets.plain.Addr())
	send(t, conn, "<13>Jan 10 12:00:00 h a: one\n30 <13>Jan 10 12:00:00 h a: two\n.<13>Jan 10 12:00:00 h a: three\n")
	s.await(t, 3)
	send(t, conn, "no header\n<13>Jan 10 12:00:00 h a: fo")
	s.await(t, 4)
	_ = conn.Close()
	events := s.await(t, 5)
	if got := messagesOf(events); got != "one|two\n.|three|no header|fo" {
		t.Errorf("got %q", got)
	}
	if e := events[3]; e.Source != "127.0.0.1" || e.Severity != notice || e.Time != 0 || len(e.Fields)+len(e.Raw) != 0 || s.counts.unparsed.Load() != 1 {
		t.Errorf("without a header it is %+v, unparsed %d", e, s.counts.unparsed.Load())
	}
}

// TestLongMessages checks that a long message becomes several events that hold all its bytes, each
// with the first one's header fields.
func TestLongMessages(t *testing.T) {
	s := start(t, devices.Settings{"max_message": model.Int64(480)}, nil)
	text := "<11>1 2026-01-10T12:00:00Z h a 7 - [x@1 y=\"z\"] " + strings.Repeat("aé漢", 200) + "end"
	for i, put := range []func(){
		func() { send(t, dial(t, "udp", s.sockets.datagrams.LocalAddr()), text) },
		func() { send(t, dial(t, "tcp", s.sockets.plain.Addr()), text+"\n") },
		func() { send(t, dial(t, "tcp", s.sockets.plain.Addr()), fmt.Sprint(len(text), " ", text)) },
	} {
		put()
		events := s.await(t, 3*(i+1))[3*i:]
		if got := string(events[0].Raw) + events[1].Message + events[2].Message; len(events) != 3 || got != text {
			t.Errorf("%d events have %q", len(events), got)
		}
		for _, e := range events[1:] {
			if got := fmt.Sprint(e.Time, e.Source, e.Severity, fieldsOf(e)); got != "2026-01-10T12:00:00Zherrorfacility=user; app_name=a; proc_id=7; from=127.0.0.1" {
				t.Errorf("a later piece says %s", got)
			}
		}
		if got := s.counts.split.Load(); got != int64(i+1) {
			t.Errorf("%d messages count as split", got)
		}
	}
}

// TestSenderWaits checks that a connection is not read while earlier messages are not stored yet.
func TestSenderWaits(t *testing.T) {
	disk := &slowDisk{open: make(chan struct{})}
	s := start(t, nil, func(to devices.Publisher) devices.Publisher {
		disk.Publisher = to
		return disk
	})
	conn := dial(t, "tcp", s.sockets.plain.Addr())
	line, sent := "<13>Jan 10 12:00:00 h a: "+strings.Repeat("x", 999)+"\n", 0
	_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
	for {
		n, err := io.WriteString(conn, line)
		sent++
		if err == nil {
			continue
		}
		if taken := s.counts.received.Load(); taken > perDelivery || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%d messages were taken while none could be kept; the sender is told %v", taken, err)
		}
		close(disk.open)
		_ = conn.SetWriteDeadline(time.Time{})
		send(t, conn, line[n:])
		break
	}
	s.await(t, sent)
}

func TestFailuresToKeep(t *testing.T) {
	s := start(t, nil, nil)
	s.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	send(t, dial(t, "udp", s.sockets.datagrams.LocalAddr()), "<13>over UDP")
	send(t, dial(t, "tcp", s.sockets.plain.Addr()), "<13>over TCP\n")
	var err error
	s.until(t, func() bool {
		err = s.Poll(t.Context(), s.Recorder)
		return err != nil
	})
	if !strings.Contains(err.Error(), "the disk is full") {
		t.Errorf("the poll says %v", err)
	}
	s.Refuse(nil)
	s.await(t, 2)
	s.until(t, func() bool { return s.Poll(t.Context(), s.Recorder) == nil })
	if lost := s.counts.lost.Load(); lost != 0 {
		t.Errorf("%d are lost", lost)
	}
}

// picky refuses batches that have one event.
type picky struct{ devices.Publisher }

func (p picky) Record(ctx context.Context, events []model.Event, mark []byte) error {
	for _, e := range events {
		if e.Message == "m77" {
			return model.Errorf(model.KindInvalid, "it is not liked")
		}
	}
	return p.Publisher.Record(ctx, events, mark)
}

// TestOneBadEvent checks that an invalid event does not take others with it.
func TestOneBadEvent(t *testing.T) {
	s := start(t, nil, func(to devices.Publisher) devices.Publisher { return picky{to} })
	var lines, want []string
	for i := range 200 {
		lines = append(lines, fmt.Sprintf("<13>m%d\n", i))
		if i != 77 {
			want = append(want, fmt.Sprintf("m%d", i))
		}
	}
	send(t, dial(t, "tcp", s.sockets.plain.Addr()), strings.Join(lines, ""))
	if got := messagesOf(s.await(t, 199)); got != strings.Join(want, "|") || s.counts.lost.Load() != 1 {
		t.Errorf("%d are lost, kept are %s", s.counts.lost.Load(), got)
	}
}

// clientCertificate is one that vouches for itself.
func clientCertificate(t testing.TB) (certificate, key string) {
	return clientCertificateUntil(t, time.Now().Add(time.Hour))
}

func clientCertificateUntil(t testing.TB, end time.Time) (certificate, key string) {
	t.Helper()
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "a sender"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: end,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, own.Public(), own)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// secured are settings for TLS with client certificates, and what a client needs.
func secured(t testing.TB) (given devices.Settings, ca, certificate, key string) {
	t.Helper()
	authority := devicetest.NewAuthority(t)
	own, secret := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "localhost", "127.0.0.1")
	certificate, key = clientCertificate(t)
	return devices.Settings{"certificate": model.String(own), "key": model.String(secret), "client_ca": model.String(certificate)}, authority.PEM, certificate, key
}

func TestClientCertificates(t *testing.T) {
	given, ca, certificate, key := secured(t)
	s := start(t, given, nil)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	known, err := cryptotls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := cryptotls.X509KeyPair(bytesOf(clientCertificate(t)))
	if err != nil {
		t.Fatal(err)
	}
	connect := func(of ...cryptotls.Certificate) *cryptotls.Conn {
		return cryptotls.Client(dial(t, "tcp", s.sockets.encrypted.Addr()), &cryptotls.Config{RootCAs: roots, ServerName: "localhost", Certificates: of})
	}
	for i, refused := range []*cryptotls.Conn{connect(), connect(stranger)} {
		_, _ = io.WriteString(refused, "<13>let me in\n")
		if _, err := refused.Read(make([]byte, 1)); err == nil || errors.Is(err, io.EOF) {
			t.Errorf("who has no right certificate is told %v", err)
		}
		s.until(t, func() bool { return s.counts.refused.Load() == int64(i+1) })
	}
	send(t, connect(known), "17 <13>here is known")
	if got := messagesOf(s.await(t, 1)); got != "here is known" {
		t.Errorf("got %q", got)
	}
}

func bytesOf(certificate, key string) ([]byte, []byte) { return []byte(certificate), []byte(key) }

// TestPortTaken checks that a device that cannot listen reports that with a hint, and listens once it
// can.
func TestPortTaken(t *testing.T) {
	busy := start(t, nil, nil)
	d := &device{options: busy.options}
	d.options.udp, d.options.tcp = "", busy.sockets.plain.Addr().String()
	record := devicetest.NewRecorder(schema)
	err := d.Stream(t.Context(), record)
	if model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), "another program") {
		t.Errorf("the stream says %v", err)
	}
	if polled := d.Poll(t.Context(), record); !errors.Is(polled, err) {
		t.Errorf("the poll says %v", polled)
	}
	if err := busy.stop(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ran := make(chan error, 1)
	go func() { ran <- d.Stream(ctx, record) }()
	busy.until(t, func() bool { return d.Poll(t.Context(), record) == nil })
	cancel()
	if err := <-ran; err != nil {
		t.Error(err)
	}
}
