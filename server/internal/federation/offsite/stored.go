package offsite

import (
	"path/filepath"
	"sync"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store/backup"
	"banyan/tree"
)

// Names of a link's backup settings and variables.
const (
	SettingKeepBackups = "keep_backups"
	SettingBackupUp    = "backup_up"

	VariableKeptBackup   = "kept_backup"
	variableKeptSize     = "kept_backup_size"
	variableKeptRevision = "kept_backup_revision"
	VariableSentBackup   = "sent_backup"
	VariableSentProblem  = "sent_backup_problem"
)

const (
	defaultKeepBackups = 64 << 20
	maxKeepBackups     = 1 << 40
	KeptOfEach         = 2 // backups that are stored for each provider
)

// KeepSettings are the backup settings of a link.
var KeepSettings = []model.Setting{
	model.Option(SettingBackupUp, model.Plain, model.Bool(true),
		"On a provider with a recovery key: whether to send the consumer encrypted backups of this node. The consumer cannot read them, but this node can be restored from there.").ForAdministrators(),
	model.Option(SettingKeepBackups, model.RetentionOrNone, model.Int64(defaultKeepBackups),
		"On a consumer: maximum size of an encrypted backup of the other node that is stored here; 0 stores none. The newest two are kept.").In("B").ForAdministrators(),
}

// KeepVariables are the backup variables of a link.
var KeepVariables = []model.Variable{
	{Name: VariableKeptBackup, Type: model.TypeTime, Description: "On a consumer: time of the other node's newest backup that is stored here."},
	{Name: variableKeptSize, Type: model.TypeInt64, Unit: "B", Description: "Its size."},
	{Name: variableKeptRevision, Type: model.TypeString, Description: "Last revision in the newest stored backup."},
	{Name: VariableSentBackup, Type: model.TypeTime, Description: "On a provider: time of this node's newest backup that the other node stores."},
	{Name: VariableSentProblem, Type: model.TypeString, Description: "Why the other node has not stored this node's newest backup."},
}

// KeptShelf stores the backups of this node's providers, by link.
type KeptShelf struct {
	links *links.Links
	Shelf *backup.Shelf

	mu     sync.Mutex // guards newest
	newest map[model.NodeID]backup.Kept
}

var _ peering.Shelf = (*KeptShelf)(nil)

// NewKeptShelf returns the store for the providers' backups, in the node's data folder.
func NewKeptShelf(l *links.Links) *KeptShelf {
	return &KeptShelf{links: l, Shelf: backup.NewShelf(filepath.Join(l.Config.Dir, "kept"), KeptOfEach), newest: map[model.NodeID]backup.Kept{}}
}

// Keeps returns the size limit for a provider's backups, and the digest of the newest one.
func (s *KeptShelf) Keeps(link string) (int64, []byte) {
	c, peer, ok := s.links.Provider(link)
	if !ok {
		return 0, nil
	}
	newest, exists := s.Of(peer)
	if !exists {
		return c.SettingNamed(SettingKeepBackups).Int64(), nil
	}
	return c.SettingNamed(SettingKeepBackups).Int64(), newest.Sum[:]
}

// Of returns a node's newest backup. The result is cached, except after a read error.
func (s *KeptShelf) Of(node model.NodeID) (backup.Kept, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	newest, known := s.newest[node]
	if !known {
		var err error
		if newest, err = s.Shelf.Newest(node); err != nil {
			s.links.Config.Log.Warn("kept backups cannot be read", "node", node.Short(), "error", err)
			return newest, false
		}
		s.newest[node] = newest
	}
	return newest, !newest.Node.IsZero()
}

// Drop deletes all backups of a node.
func (s *KeptShelf) Drop(node model.NodeID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.newest, node)
	return s.Shelf.Drop(node)
}

// Take starts receiving a backup from a link's provider.
func (s *KeptShelf) Take(link string, sum []byte, size int64) (peering.Taking, error) {
	c, peer, ok := s.links.Provider(link)
	offer := backup.Offer{Size: size}
	if !ok || copy(offer.Sum[:], sum) != len(offer.Sum) || len(sum) != len(offer.Sum) {
		return nil, model.Errorf(model.KindInvalid, "the offered file is not a backup")
	}
	incoming, err := s.Shelf.Take(peer, offer, c.SettingNamed(SettingKeepBackups).Int64())
	if err != nil {
		return nil, err
	}
	return &incomingBackup{incoming, s, link, peer}, nil
}

// incomingBackup is an incoming backup that updates its link's variables.
type incomingBackup struct {
	*backup.Incoming
	shelf *KeptShelf
	link  string
	peer  model.NodeID
}

// Finish stores the backup.
func (t *incomingBackup) Finish() error {
	newest, err := t.Incoming.Finish()
	if err != nil {
		return err
	}
	t.shelf.mu.Lock()
	t.shelf.newest[t.peer] = newest
	t.shelf.mu.Unlock()
	t.shelf.links.Log.Info("a backup of a provider is kept", "link", t.link, "made", newest.Made, "bytes", newest.Size)
	if c, _, ok := t.shelf.links.Provider(t.link); ok {
		t.shelf.links.PublishValues(&c, t.shelf.Values(&c))
	}
	return nil
}

// Values returns a link's variables for the backup that is stored here.
func (s *KeptShelf) Values(c *tree.Context) map[string]model.Value {
	peer, err := model.ParseNodeID(c.SettingNamed(links.SettingPeer).Text())
	if err != nil || links.RoleOf(c) != pki.RoleConsumer {
		return nil
	}
	newest, exists := s.Of(peer)
	if !exists {
		return nil
	}
	return map[string]model.Value{
		VariableKeptBackup: model.Instant(newest.Made), variableKeptSize: model.Int64(newest.Size), variableKeptRevision: model.String(newest.Revision.String()),
	}
}

// CheckKeep validates a link's backup settings.
func CheckKeep(p *controller.Proposal) error {
	if v, given := p.Given(SettingKeepBackups); given && (v.Int64() < 0 || v.Int64() > maxKeepBackups) {
		return model.Errorf(model.KindInvalid, "%s is 0 to %d bytes", SettingKeepBackups, int64(maxKeepBackups))
	}
	return nil
}
