package backups

import (
	"context"
	"net/http"

	"banyan/access"
	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/backup"
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	File      []byte // the text of the configuration file
	Authority *pki.Authority
	Policies  *auth.Policies
	Logs      *eventrecorder.Logs
	// History and VerifyHistory are as in backup.Source. HistoryScheduled says whether backup_dir gets history.
	History          func(ctx context.Context, file string) error
	VerifyHistory    func(ctx context.Context, file string) (problem string, err error)
	HistoryScheduled func() bool
	// Disk returns the state of a directory's file system. The default is diskspace.Of.
	Disk func(dir string) diskspace.Disk
	// Changed is called when the variables that describe backups have changed.
	Changed func()
}

// New makes the module, and removes what an interrupted backup left behind.
func New(cfg Config) *Backups {
	backup.Tidy(cfg.Dir)
	if cfg.Disk == nil {
		cfg.Disk = diskspace.Of
	}
	return &Backups{
		Config: cfg, Log: cfg.Log.Named("backup"), running: make(chan struct{}, 1), Wake: make(chan struct{}, 1), began: cfg.Now(), state: backupNone,
		omitted: loadOmitted(cfg.Dir),
	}
}

// Module registers scheduled backups and their download with a node.
func (b *Backups) Module() controller.Module {
	return controller.Module{
		Name:    "backups",
		Observe: b.observe,
		Start:   b.addRestoredHosts,
		Tasks:   []controller.Task{{Name: "backups", Run: b.run}},
		Routes: []controller.Route{{
			Pattern: "GET /backup", Handler: http.HandlerFunc(b.serveBackup),
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightAdminister, Field: "/system"},
		}},
	}
}
