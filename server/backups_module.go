package server

import (
	"net/http"

	"banyan/access"
	"banyan/backup"
	"banyan/model"
	"banyan/pki"
)

// backupsConfig is what backups are made of.
type backupsConfig struct {
	Env
	File      []byte // the text of the configuration file
	Authority *pki.Authority
	Policies  *policies
	Logs      *Logs
	// Changed is called when the variables that describe backups have changed.
	Changed func()
}

// newBackups makes the module, and removes what an interrupted backup left behind.
func newBackups(cfg backupsConfig) *backups {
	backup.Tidy(cfg.Dir)
	return &backups{
		node: cfg, log: cfg.Log.Named("backup"), turn: make(chan struct{}, 1), wake: make(chan struct{}, 1), began: cfg.Now(), state: backupNone,
	}
}

// Module registers scheduled backups and their download with a node.
func (b *backups) Module() Module {
	return Module{
		Name:    "backups",
		Observe: b.observe,
		Tasks:   []Task{{Name: "backups", Run: b.run}},
		Routes: []Route{{
			Pattern: "GET /backup", Handler: http.HandlerFunc(b.serveBackup),
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightAdminister, Field: "/system"},
		}},
	}
}
