package backups

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/internal/sys/sandbox"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store/backup"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Names of the backup settings, variables and functions of /system.
const (
	SettingBackupDir    = "backup_dir"
	SettingBackupEvery  = "backup_every"
	SettingBackupKeep   = "backup_keep"
	SettingBackupEvents = "backup_events"

	VariableBackupTime     = "backup_time"
	VariableBackupState    = "backup_state"
	variableBackupSize     = "backup_size"
	VariableBackupDetail   = "backup_detail"
	VariableBackupOmitted  = "backup_omitted"
	VariableRecipient      = "recovery_recipient"
	variableRestored       = "restored"
	variableRestoredBackup = "restored_backup"

	FunctionBackup      = "backup"
	FunctionSetRecovery = "set_recovery"
)

var BackupSettings = []model.Setting{
	model.Option(SettingBackupDir, model.Plain, model.String(DefaultDir),
		"Directory on the host for the node's own backups, best on another disk; empty for none. By default, only the settings are backed up on a schedule, into the data directory.").AtItsNode(),
	model.Option(SettingBackupEvery, model.Plain, model.Duration(24*time.Hour),
		"Interval between backups in backup_dir, at least 1m. 0 makes backups only when the backup function is called.").AtItsNode(),
	model.Option(SettingBackupKeep, model.Retention, model.Int64(7), "Number of backups to keep in backup_dir, from 1 to 1000. The newest are kept.").AtItsNode(),
	model.Option(SettingBackupEvents, model.Safeguard, model.Bool(true),
		"Include the event and alert logs in the backups in backup_dir, as far as there is space. Scheduled backups have them only once backup_dir is set.").AtItsNode(),
}

var BackupVariables = []model.Variable{
	{Name: VariableBackupTime, Type: model.TypeTime, Description: "Time of the last successful backup."},
	{Name: VariableBackupState, Type: model.TypeString, Description: "State of the latest backup attempt: none, making, ok or failed."},
	{Name: variableBackupSize, Type: model.TypeInt64, Unit: "B", Description: "Size of the last successful backup."},
	{Name: VariableBackupDetail, Type: model.TypeString, Description: "Progress of the running backup, why the last one failed, or which damage it has found."},
	{Name: VariableRecipient, Type: model.TypeString, Description: "Public recovery key that backups are encrypted to. The node never has the private key."},
	{Name: variableRestored, Type: model.TypeTime, Description: "When this node was restored from a backup; no value if it never was."},
	{Name: variableRestoredBackup, Type: model.TypeTime, Description: "Creation time of the backup that this node was restored from."},
	{Name: VariableBackupOmitted, Type: model.TypeString, Description: "What the latest backup in backup_dir should have held but does not, and why; empty if it is complete."},
}

var BackupFunctions = []model.Function{{
	Name: FunctionBackup, Right: model.RightAdminister, Local: true, Description: "Makes a backup in backup_dir now.",
	Results: []model.Field{
		{Name: "file", Type: model.TypeString, Description: "Path of the backup file."},
		{Name: "size", Type: model.TypeInt64, Unit: "B"},
		{Name: "time", Type: model.TypeTime, Description: "Time of the backup. It contains everything confirmed before then."},
		{Name: "revision", Type: model.TypeString, Description: "Last revision that the backup contains."},
		{Name: "recipient", Type: model.TypeString, Description: "Public recovery key that the backup is encrypted to."},
		{Name: "omitted", Type: model.TypeString, Optional: true, Description: "What had to be left out, and why."},
	},
}, {
	Name: FunctionSetRecovery, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Encrypts future backups to a different recovery key. `banyan recovery renew` generates a key and calls this function.",
	Parameters:  []model.Field{{Name: "recipient", Type: model.TypeString, Description: "The new public recovery key, which begins with age1."}},
}, planFunction}

// Backups makes scheduled and requested backups of the node, one at a time.
type Backups struct {
	Config  Config
	Log     hclog.Logger
	running chan struct{} // capacity 1: full during a backup
	Wake    chan struct{} // capacity 1: settings changed
	began   time.Time     // the node's start; monotonic, so clock changes do not move it

	// AfterBackup, if set before the node runs, is called after each backup that was made.
	AfterBackup func(context.Context)

	changes atomic.Uint64 // see NoteChange
	revoked atomic.Uint64 // see NoteRevocation

	mu       sync.Mutex // guards all below
	state    string
	detail   string
	last     time.Time // time of the latest successful backup
	size     int64
	omitted  string // see VariableBackupOmitted
	progress string // progress of the running backup; empty if there is none
	// recordFailing is since when the record of revocations cannot be written, or zero.
	recordFailing time.Time
}

// NoteChange signals that a record was stored that a restore needs just as much as a setting.
func (b *Backups) NoteChange() { b.changes.Add(1) }

// Changes counts the calls of NoteChange since the node's start.
func (b *Backups) Changes() uint64 { return b.changes.Load() }

// States of the latest backup.
const (
	backupNone   = "none"
	backupMaking = "making"
	backupOK     = "ok"
	backupFailed = "failed"
)

// SetRecovery implements /system:set_recovery. It needs administer on everything, because the key's
// holder can read every secret in a backup.
func (b *Backups) SetRecovery(_ context.Context, who access.Principal, args controller.Arguments) ([]model.Argument, error) {
	everything := []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}}
	if err := b.Config.Policies.Decider().CanGrant(who, everything); err != nil {
		return nil, err
	}
	err := b.setRecipient(args.Text("recipient", ""))
	b.Config.Changed()
	controller.Signal(b.Wake)
	return nil, err
}

func (b *Backups) setRecipient(recipient string) error {
	if b.Config.Cluster == nil {
		return backup.SetRecipient(b.Config.Dir, recipient)
	}
	if err := backup.CheckRecipient(recipient); err != nil {
		return err
	}
	return b.Config.Cluster.Share(backup.RecipientFile, []byte(recipient+"\n"))
}

// source describes the node to package backup.
func (b *Backups) source(recipient string, with Contents) backup.Source {
	n := b.Config
	s := backup.Source{
		Node: n.ID, Name: n.Name, Dir: n.Dir, Config: n.File, Program: n.Version, Recipient: recipient,
		Copy: n.Store.CopyForBackup, Now: func() model.Time { return model.TimeOf(n.Now()) },
		LeftOut: func(name string, why error) { b.Log.Warn("a profile is not in the backup", "file", name, "error", why) },
	}
	if with.History {
		s.History = n.History
		s.VerifyHistory = n.VerifyHistory
	}
	if with.Events {
		s.Events = func(ctx context.Context, dir string) error {
			for _, log := range n.Logs.All {
				if err := log.Kept.LinkTo(ctx, filepath.Join(dir, log.Of.String()+"s")); err != nil {
					return err
				}
			}
			return nil
		}
	}
	return s
}

// lock waits for any running backup, and returns the function that lets the next one begin.
func (b *Backups) lock(ctx context.Context) (unlock func(), err error) {
	select {
	case b.running <- struct{}{}:
		return func() { <-b.running }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// MakeForConsumers writes a backup of the settings to a file. It leaves the backup state as it is.
func (b *Backups) MakeForConsumers(ctx context.Context, file string) error {
	unlock, err := b.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	_, _, err = b.produce(ctx, file, Contents{}, 0, nil)
	return err
}

// MakeForDownload writes a backup to a file. It updates the backup state only if there is no backup_dir,
// so that a download cannot hide the failures of scheduled backups.
func (b *Backups) MakeForDownload(ctx context.Context, file string, with Contents) (backup.Manifest, int64, error) {
	unlock, err := b.lock(ctx)
	if err != nil {
		return backup.Manifest{}, 0, err
	}
	defer unlock()

	m, size, err := b.produce(ctx, file, with, 0, b.showProgress())
	b.updateState(func() {
		b.progress = ""
		if b.Directory() == "" {
			b.setOutcome(&m, size, err)
		}
	})
	return m, size, err
}

// setOutcome records how a backup has ended. The caller holds mu.
func (b *Backups) setOutcome(m *backup.Manifest, size int64, err error) {
	if err != nil {
		b.state, b.detail = backupFailed, err.Error()
		return
	}
	b.state = backupOK
	b.detail = problemsOf(m)
	b.last = m.Made.Std()
	b.size = size
}

// problemsOf describes the damage that a backup found in the data that it copied.
func problemsOf(m *backup.Manifest) string {
	if m.AuditProblem != "" && m.HistoryProblem != "" {
		return m.AuditProblem + "; " + m.HistoryProblem
	}
	return m.AuditProblem + m.HistoryProblem
}

// produce makes a backup of at most maxBytes, if that is not 0, and logs the outcome.
func (b *Backups) produce(ctx context.Context, file string, with Contents, maxBytes int64, onProgress backup.Tell) (backup.Manifest, int64, error) {
	m, size, err := b.write(ctx, file, with, maxBytes, onProgress)
	if err != nil {
		err = sandbox.Explain(filepath.Dir(file), err)
		b.Log.Error("a backup failed", "error", err)
		return m, 0, err
	}
	if m.AuditProblem != "" {
		b.Log.Error("the audit log is damaged, and is backed up as it is", "problem", m.AuditProblem)
	}
	if m.HistoryProblem != "" {
		b.Log.Error("history is damaged, and is backed up as it is", "problem", m.HistoryProblem)
	}
	if b.AfterBackup != nil {
		b.AfterBackup(ctx)
	}
	b.Log.Info("backup made", "revision", m.Revision, "contexts", m.Contexts, "bytes", size)
	return m, size, nil
}

func (b *Backups) write(ctx context.Context, file string, with Contents, maxBytes int64, onProgress backup.Tell) (backup.Manifest, int64, error) {
	recipient, err := backup.Recipient(b.Config.Dir)
	if err != nil {
		return backup.Manifest{}, 0, err
	}
	if err := b.EnsureDir(filepath.Dir(file)); err != nil {
		return backup.Manifest{}, 0, err
	}

	source := b.source(recipient, with)
	source.MaxBytes = maxBytes
	m, err := backup.Make(ctx, source, file, onProgress)
	if err != nil {
		return m, 0, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return m, 0, err
	}
	return m, info.Size(), nil
}

// showProgress returns a callback that publishes the progress of a backup.
func (b *Backups) showProgress() backup.Tell {
	lastUpdate := b.Config.Now()
	return func(p backup.Progress) {
		if now := b.Config.Now(); now.Sub(lastUpdate) >= progressEvery {
			lastUpdate = now
			b.updateState(func() { b.progress = progressText(p) })
		}
	}
}

// progressEvery is the minimum interval between progress updates.
const progressEvery = 250 * time.Millisecond

func progressText(p backup.Progress) string {
	if p.Total <= 0 {
		return p.Doing
	}
	return p.Doing + " " + model.Int64(100*p.Done/p.Total).String() + " %"
}

// updateState changes the state under the lock, and publishes it.
func (b *Backups) updateState(change func()) {
	b.mu.Lock()
	change()
	b.mu.Unlock()
	b.Config.Changed()
}

// Values returns the backup variables of /system.
func (b *Backups) Values() map[string]model.Value {
	b.mu.Lock()
	defer b.mu.Unlock()
	none := model.Value{} // an empty value with good quality
	values := map[string]model.Value{
		VariableBackupState: model.String(b.state), VariableBackupDetail: model.String(b.detail), VariableBackupOmitted: model.String(""),
		VariableBackupTime: none, variableBackupSize: none, variableRestored: none, variableRestoredBackup: none,
	}
	if b.Directory() != "" {
		values[VariableBackupOmitted] = model.String(cmp.Or(b.recordProblem(), b.omitted))
	}
	if b.progress != "" {
		values[VariableBackupState] = model.String(backupMaking)
		values[VariableBackupDetail] = model.String(b.progress)
	}
	if !b.last.IsZero() {
		values[VariableBackupTime] = model.Instant(model.TimeOf(b.last))
		values[variableBackupSize] = model.Int64(b.size)
	}
	recipient, _ := backup.Recipient(b.Config.Dir) // a damaged file is reported by the next backup
	values[VariableRecipient] = model.String(recipient)
	if restores := b.Config.Store.Restores(); len(restores) > 0 {
		newest := restores[len(restores)-1]
		values[variableRestored] = model.Instant(newest.Time)
		values[variableRestoredBackup] = model.Instant(newest.Backup)
	}
	return values
}

// observe wakes the schedule when its settings may have changed.
func (b *Backups) observe(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if changed[i].Path == controller.SystemPath {
			controller.Signal(b.Wake)
		}
	}
}

// CheckSettings validates the backup settings of /system.
func (b *Backups) CheckSettings(p *controller.Proposal) error {
	v, _ := p.Given(SettingBackupDir)
	chosen := v.Text() != "" && v.Text() != DefaultDir
	if chosen && !filepath.IsAbs(v.Text()) {
		return model.Errorf(model.KindInvalid, "%s must be an absolute path", SettingBackupDir)
	}
	if chosen && !b.isOwnDir(v.Text()) {
		if info, err := os.Stat(v.Text()); err != nil || !info.IsDir() {
			return &model.Error{
				Kind: model.KindInvalid, Detail: SettingBackupDir + ": there is no directory " + v.Text() + " on this node's host, or the node may not see it",
				Remedy: cmp.Or(sandbox.Hint(v.Text(), err), "create it as the user that the node runs as") + ", and set it again; or use " + b.ownDir() + ", which the node creates",
			}
		}
	}
	if v, given := p.Given(SettingBackupEvery); given && v.Duration() != 0 && v.Duration() < time.Minute {
		return model.Errorf(model.KindInvalid, "%s must be at least 1m, or 0 for never", SettingBackupEvery)
	}
	if v, given := p.Given(SettingSendEvery); given && !v.IsNone() && v.Duration() < time.Second {
		return model.Errorf(model.KindInvalid, "%s must be at least 1s", SettingSendEvery)
	}
	keep, given := p.Given(SettingBackupKeep)
	outOfRange := keep.Int64() < 1 || keep.Int64() > 1000
	if given && !keep.IsNone() && outOfRange {
		return model.Errorf(model.KindInvalid, "%s must be 1 to 1000", SettingBackupKeep)
	}
	return nil
}

// SettingSendEvery is the minimum interval between backups for consumers.
const SettingSendEvery = "backup_up_every"

var SendSettings = []model.Setting{model.Option(SettingSendEvery, model.Plain, model.Duration(10*time.Minute),
	"Minimum interval between backups sent to consumers, at least 1s. A backup is made when settings change, and once a day. A revocation does not wait for it.").ForAdministrators()}
