package offsite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/links"
	"banyan/store/backup"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

const (
	// maxBackupAge is the age at which a backup is replaced even if no setting has changed, because
	// the audit log has grown.
	maxBackupAge = 24 * time.Hour
	// checkEvery is how often the loop checks for work.
	checkEvery = 15 * time.Second
	// startDelay delays the first backup after a start, when links have more urgent data to send.
	startDelay = 30 * time.Second
)

// Sent makes the backups that consumers store for this node. All consumers get the same file, which
// the next backup replaces.
type Sent struct {
	backups *backups.Backups
	links   *links.Links
	log     hclog.Logger
	file    string
	wake    chan struct{} // capacity 1: settings changed
	changes uint64        // Backups.Changes before the newest backup; only Run uses it

	mu        sync.Mutex // guards all below
	failed    time.Time  // time of the last failure; zero after a success
	header    backup.Header
	sum       []byte // SHA-256 of the file; nil if there is none
	size      int64
	storedAt  map[string]model.Time // by link: the time of the newest backup stored there
	problem   map[string]string     // by link: why the newest backup is not stored there
	makeError map[string]string     // by waiting link: why no new backup could be made
}

var _ peering.BackupSource = (*Sent)(nil)

// NewSent returns the sender of this node's backups. Run starts it.
func NewSent(b *backups.Backups, l *links.Links) *Sent {
	return &Sent{
		backups: b, links: l, log: b.Log, file: filepath.Join(b.Config.Dir, "outgoing"+backups.BackupSuffix), wake: make(chan struct{}, 1),
		storedAt: map[string]model.Time{}, problem: map[string]string{}, makeError: map[string]string{},
	}
}

// Run makes backups when they are due and notifies the links, until ctx ends.
func (s *Sent) Run(ctx context.Context) error {
	if err := s.load(); err != nil {
		s.log.Warn("the backup for consumers is made anew", "error", err)
	}
	due := time.Now().Add(min(startDelay, s.interval()))
	for {
		timer := time.NewTimer(min(time.Until(due), s.interval()))
		select {
		case <-timer.C:
			s.sendIfDue(ctx)
			due = time.Now().Add(checkEvery)
		case <-s.wake: // the interval may have changed
			timer.Stop()
		case <-ctx.Done():
			timer.Stop()
			return nil
		}
	}
}

// Observe wakes the loop when its settings may have changed.
func (s *Sent) Observe(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if changed[i].Path == controller.SystemPath {
			controller.Signal(s.wake)
		}
	}
}

func (s *Sent) interval() time.Duration {
	return max(time.Second, s.backups.Config.SystemSetting(backups.SettingSendEvery).Duration())
}

// sendIfDue makes a backup if one is due and a consumer is connected, and notifies the links that
// lack it.
func (s *Sent) sendIfDue(ctx context.Context) {
	to := s.receivers()
	if len(to) == 0 {
		return
	}
	if s.due() {
		err := s.makeBackup(ctx)
		s.publishFailure(to, err)
		if err != nil {
			s.log.Warn("no backup for consumers could be made", "error", err)
			return
		}
	}
	s.mu.Lock()
	var lacking []string
	for _, link := range to {
		if s.sum != nil && s.storedAt[link] != s.header.Made && s.problem[link] == "" {
			lacking = append(lacking, link)
		}
	}
	s.mu.Unlock()
	for _, link := range lacking {
		s.links.Hub.BackupReady(link)
	}
}

// publishFailure publishes on the waiting links why no backup could be made, or clears that.
func (s *Sent) publishFailure(to []string, err error) {
	s.mu.Lock()
	clear(s.makeError)
	if err != nil {
		for _, link := range to {
			s.makeError[link] = controller.Clip("none could be made: "+err.Error(), audit.MostShown)
		}
	}
	s.mu.Unlock()
	for _, link := range to {
		s.publish(link)
	}
}

// receivers returns the connected links whose consumers should store backups.
func (s *Sent) receivers() []string {
	var names []string
	for _, c := range controller.DirectlyBelow(s.links.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || links.RoleOf(&c) != pki.RoleProvider || !c.SettingNamed(SettingBackupUp).Bool() {
			continue
		}
		status, exists := s.links.Hub.Status(c.Path.Base())
		if exists && (status.State == peering.StateUp || status.State == peering.StateStalled) {
			names = append(names, c.Path.Base())
		}
	}
	return names
}

// due reports whether the newest backup is outdated.
func (s *Sent) due() bool {
	recipient, err := backup.Recipient(s.backups.Config.Dir)
	if err != nil || recipient == "" {
		return false
	}
	s.mu.Lock()
	exists := s.sum != nil
	header := s.header
	failed := s.failed
	s.mu.Unlock()
	if !failed.IsZero() && s.backups.Config.Now().Sub(failed) < s.interval() {
		return false // do not keep retrying on a full disk
	}
	age := s.backups.Config.Now().Sub(header.Made.Std())
	switch {
	case !exists, header.Recipient != recipient, age < 0, age > maxBackupAge, s.backups.RootSince(header.Made):
		return true
	case s.backups.LacksRevocation(header.Revision): // a restore from a consumer gets its newest backup
		return true
	}
	changed := s.backups.Config.Store.LastChange() != header.Change || s.backups.Changes() != s.changes
	return changed && age >= s.interval()
}

func (s *Sent) makeBackup(ctx context.Context) error {
	changes := s.backups.Changes()
	err := s.backups.MakeForConsumers(ctx, s.file)
	s.mu.Lock()
	s.failed = time.Time{}
	if err != nil {
		s.failed = s.backups.Config.Now()
	}
	s.mu.Unlock()
	if err != nil {
		return err
	}
	s.changes = changes
	return s.load()
}

// load reads the header and digest of the newest backup.
func (s *Sent) load() error {
	file, err := os.Open(s.file)
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, file)
	if err != nil {
		return err
	}
	header, err := backup.ReadHeader(s.file)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if header.Node != s.backups.Config.ID {
		return model.Errorf(model.KindCorrupt, "it is of another node")
	}
	s.header = header
	s.sum = sum.Sum(nil)
	s.size = size
	clear(s.problem)
	return nil
}

// Backup returns the backup to send over a link.
func (s *Sent) Backup(link string) (peering.Backup, bool) {
	wanted := false
	for _, to := range s.receivers() {
		wanted = wanted || to == link
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !wanted || s.sum == nil {
		return peering.Backup{}, false
	}
	return peering.Backup{Sum: s.sum, Size: s.size, Open: func() (io.ReadSeekCloser, error) { return os.Open(s.file) }}, true
}

// Sent records that a link's consumer has stored a backup, or why it has not.
func (s *Sent) Sent(link string, sum []byte, err error) {
	s.mu.Lock()
	if hex.EncodeToString(sum) == hex.EncodeToString(s.sum) {
		delete(s.problem, link)
		if err == nil {
			s.storedAt[link] = s.header.Made
		} else {
			s.problem[link] = controller.Clip(err.Error(), audit.MostShown)
		}
	}
	s.mu.Unlock()
	if err != nil {
		s.log.Warn("a backup is not kept by a consumer", "link", link, "error", err)
	} else {
		s.log.Info("a backup is kept by a consumer", "link", link)
	}
	s.publish(link)
}

// publish publishes the state of the backup at a link's consumer.
func (s *Sent) publish(link string) {
	path, err := controller.LinksPath.Child(link)
	if err != nil {
		return
	}
	if c, exists := s.links.Tree.Lookup(path); exists && c.Schema.Kind == controller.KindLink {
		values := s.Values(link)
		if _, ok := values[VariableSentProblem]; !ok {
			values[VariableSentProblem] = model.String("") // clears an earlier problem
		}
		s.links.PublishValues(&c, values)
	}
}

// Values returns a link's variables for the backup that its consumer stores.
func (s *Sent) Values(link string) map[string]model.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	values := map[string]model.Value{}
	if at := s.storedAt[link]; at != 0 {
		values[VariableSentBackup] = model.Instant(at)
	}
	if at, problem := s.storedAt[link], cmp.Or(s.makeError[link], s.problem[link]); at != 0 || problem != "" {
		values[VariableSentProblem] = model.String(problem)
	}
	return values
}
