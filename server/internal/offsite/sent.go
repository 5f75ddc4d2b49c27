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

	"banyan/backup"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/audit"
	"banyan/server/internal/backups"
	"banyan/server/internal/controller"
	"banyan/server/internal/links"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

const (
	// sendAnew is after how long a backup is made though nothing has changed: the audit log has gone on.
	sendAnew = 24 * time.Hour
	// sendLook is how often it is looked whether there is something to do.
	sendLook = 15 * time.Second
	// sendFirst is how long a node that was just started waits: there is more important to be told.
	sendFirst = 30 * time.Second
)

// Sent makes the backups that consumers keep for this node, one for all of them, in a file that the next one replaces.
type Sent struct {
	backups *backups.Backups
	links   *links.Links
	log     hclog.Logger
	file    string
	wake    chan struct{} // capacity 1: settings changed

	mu      sync.Mutex // guards all below
	failed  time.Time  // when making one failed, zero while none did
	header  backup.Header
	sum     []byte // of the file, nil for none
	size    int64
	kept    map[string]model.Time // by link: when the newest one was made that is kept there
	problem map[string]string     // by link: why the newest one is not
	unmade  map[string]string     // by link that waits for a newer one: why none could be made
}

var _ peering.BackupSource = (*Sent)(nil)

func NewSent(b *backups.Backups, l *links.Links) *Sent {
	return &Sent{
		backups: b, links: l, log: b.Log, file: filepath.Join(b.Config.Dir, "outgoing"+backups.BackupSuffix), wake: make(chan struct{}, 1),
		kept: map[string]model.Time{}, problem: map[string]string{}, unmade: map[string]string{},
	}
}

// Run makes backups when they are due and tells the links, until ctx ends.
func (s *Sent) Run(ctx context.Context) error {
	if err := s.load(); err != nil {
		s.log.Warn("the backup for consumers is made anew", "error", err)
	}
	due := time.Now().Add(min(sendFirst, s.every()))
	for {
		timer := time.NewTimer(min(time.Until(due), s.every()))
		select {
		case <-timer.C:
			s.look(ctx)
			due = time.Now().Add(sendLook)
		case <-s.wake: // the interval may be another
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

func (s *Sent) every() time.Duration {
	return max(time.Second, s.backups.Config.SystemSetting(backups.SettingSendEvery).Duration())
}

// look makes a backup if one is due and somebody is there to keep it, and reminds the links that do not have it.
func (s *Sent) look(ctx context.Context) {
	to := s.receivers()
	if len(to) == 0 {
		return
	}
	if s.due() {
		err := s.make(ctx)
		s.tellUnmade(to, err)
		if err != nil {
			s.log.Warn("no backup for consumers could be made", "error", err)
			return
		}
	}
	s.mu.Lock()
	var missing []string
	for _, link := range to {
		if s.sum != nil && s.kept[link] != s.header.Made && s.problem[link] == "" {
			missing = append(missing, link)
		}
	}
	s.mu.Unlock()
	for _, link := range missing {
		s.links.Hub.BackupReady(link)
	}
}

// tellUnmade shows on the links that wait for a backup why none could be made, or that one was.
func (s *Sent) tellUnmade(to []string, err error) {
	s.mu.Lock()
	clear(s.unmade)
	if err != nil {
		for _, link := range to {
			s.unmade[link] = controller.Clip("none could be made: "+err.Error(), audit.MostShown)
		}
	}
	s.mu.Unlock()
	for _, link := range to {
		s.show(link)
	}
}

// receivers are the links whose consumers are to keep backups, and may be reached.
func (s *Sent) receivers() []string {
	var names []string
	for _, c := range controller.DirectlyBelow(s.links.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || links.RoleOf(&c) != pki.RoleProvider || !c.SettingNamed(SettingBackupUp).Bool() {
			continue
		}
		status, there := s.links.Hub.Status(c.Path.Base())
		if there && (status.State == peering.StateUp || status.State == peering.StateStalled) {
			names = append(names, c.Path.Base())
		}
	}
	return names
}

// due reports whether there is more to keep than the newest backup has.
func (s *Sent) due() bool {
	recipient, err := backup.Recipient(s.backups.Config.Dir)
	if err != nil || recipient == "" {
		return false
	}
	s.mu.Lock()
	made, header, failed := s.sum != nil, s.header, s.failed
	s.mu.Unlock()
	if !failed.IsZero() && s.backups.Config.Now().Sub(failed) < s.every() {
		return false // a full disk is not filled with tries
	}
	age := s.backups.Config.Now().Sub(header.Made.Std())
	switch {
	case !made, header.Recipient != recipient, age < 0, age > sendAnew, s.backups.RootSince(header.Made):
		return true
	}
	return age >= s.every() && s.backups.Config.Store.LastChange() != header.Change
}

func (s *Sent) make(ctx context.Context) error {
	_, _, err := s.backups.Make(ctx, s.file, backups.ForConsumers)
	s.mu.Lock()
	s.failed = time.Time{}
	if err != nil {
		s.failed = s.backups.Config.Now()
	}
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return s.load()
}

// load reads what the newest backup is.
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
	s.header, s.sum, s.size = header, sum.Sum(nil), size
	clear(s.problem)
	return nil
}

// Backup is what is to be kept over a link.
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

// Sent notes that the consumer of a link keeps a backup, or why it does not.
func (s *Sent) Sent(link string, sum []byte, err error) {
	s.mu.Lock()
	if hex.EncodeToString(sum) == hex.EncodeToString(s.sum) {
		delete(s.problem, link)
		if err == nil {
			s.kept[link] = s.header.Made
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
	s.show(link)
}

// show publishes what is known of the backup that the consumer of a link keeps.
func (s *Sent) show(link string) {
	path, bad := controller.LinksPath.Child(link)
	if bad != nil {
		return
	}
	if c, there := s.links.Tree.Lookup(path); there && c.Schema.Kind == controller.KindLink {
		values := s.Values(link)
		if _, told := values[VariableSentProblem]; !told {
			values[VariableSentProblem] = model.String("") // what was shown before may be over
		}
		s.links.PublishValues(&c, values)
	}
}

// Values are the variables of a link that tell of the backup that its consumer keeps.
func (s *Sent) Values(link string) map[string]model.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	values := map[string]model.Value{}
	if at := s.kept[link]; at != 0 {
		values[VariableSentBackup] = model.Instant(at)
	}
	if at, problem := s.kept[link], cmp.Or(s.unmade[link], s.problem[link]); at != 0 || problem != "" {
		values[VariableSentProblem] = model.String(problem)
	}
	return values
}
