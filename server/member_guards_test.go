package server

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/pki"
	"banyan/store/backup"
)

// onlyMember is the directory of a cluster's only member.
type onlyMember struct {
	*testing.T
	dir, password string
}

func (m onlyMember) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

// newOnlyMember returns a stopped member that has led.
func newOnlyMember(t *testing.T) onlyMember {
	m := onlyMember{T: t, dir: filepath.Join(t.TempDir(), "node")}
	made, err := Init(t.Context(), m.dir, "berlin", nil)
	m.must(err)
	m.password = made.Password
	key, err := backup.NewKey()
	m.must(err)
	m.must(backup.SetRecipient(m.dir, key.Recipient()))
	cfg := testConfig(m.dir)
	m.must(cfg.Validate())
	files, err := loadStoreConfig(&cfg)
	m.must(err)
	address := porttest.Reserve(t)
	m.must(failover.Found(t.Context(), files, failover.Founding{
		Member: failover.Member{Name: "c", Address: address, API: address, Links: address}, Listen: address,
		Shared: []string{pki.RootFile, backup.RecipientFile},
	}))
	_, err = m.serve()
	m.must(err)
	return m
}

// serve runs the directory until its node is loaded, and reports whether it got as far as listening.
func (m onlyMember) serve() (listened bool, err error) {
	cfg, listening := testConfig(m.dir), make(chan struct{})
	cfg.Serving = func() { close(listening) }
	s, err := NewServer(cfg)
	m.must(err)
	ctx, cancel := context.WithCancel(m.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	for {
		select {
		case <-listening:
			listened, listening = true, nil
		case err := <-ended:
			return listened, err
		case <-time.After(10 * time.Millisecond):
			if listened && s.node.Load() != nil {
				cancel()
			}
		}
	}
}

// refuses checks that the start and the doctor's check both fail, and name the next step.
func (m onlyMember) refuses(check, next string) {
	m.Helper()
	if listened, err := m.serve(); listened || err == nil || !strings.Contains(err.Error(), next) {
		m.Fatalf("listened: %v, error: %v", listened, err)
	}
	if f := worst(m.T, Examine(m.Context(), testConfig(m.dir).File), check); f.State != doctor.Failed || !strings.Contains(f.Remedy, next) {
		m.Fatalf("%+v", f)
	}
}

func TestMemberWithoutItsFolderIsNoSingleNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	m := newOnlyMember(t)
	m.must(os.RemoveAll(filepath.Join(m.dir, failover.Folder)))
	for _, apply := range []bool{false, true} {
		m.refuses("cluster", "banyan cluster replace c")
		plan, err := RecoverCluster(t.Context(), testConfig(m.dir).File, apply)
		if err != nil || plan.Member != "c" || !plan.WithoutLog {
			t.Fatalf("%+v, %v", plan, err)
		}
	}
	if _, restored := runNode(t, m.dir, m.password).store.JustRestored(); !restored {
		t.Error("the recovery does not count as a restore")
	}
}

func TestRecoveredMemberIsASingleNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	m := newOnlyMember(t)
	_, err := RecoverCluster(t.Context(), testConfig(m.dir).File, true)
	m.must(err)
	_, err = m.serve()
	m.must(err)
}

func TestMemberWithAWrongKeyDoesNotStart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	m := newOnlyMember(t)
	file := filepath.Join(m.dir, pki.SecretFile)
	key, err := os.ReadFile(file)
	m.must(err)
	m.must(os.WriteFile(file, bytes.Repeat([]byte{7}, len(key)), 0o600))
	m.refuses("secret key", "copy secret.key from another member")
	m.must(os.WriteFile(file, key, 0o600))
	_, err = m.serve()
	m.must(err)
}

func TestMemberRestoresItsRecoveryKey(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	m := newOnlyMember(t)
	file := filepath.Join(m.dir, backup.RecipientFile)
	want, err := os.ReadFile(file)
	m.must(err)
	m.must(os.Remove(file))
	_, err = m.serve()
	m.must(err)
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}
