package setup

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server"
	"banyan/store/backup"

	"github.com/hashicorp/go-hclog"
)

// UnfinishedFile is in the data directory during the first start. Every step can be repeated, so a
// start that finds it begins again.
const UnfinishedFile = ".bootstrap"

// FirstStart creates a node unattended. Call CreateNode, run the node, and then call Finish.
type FirstStart struct {
	File        server.File
	Version     string            // of the program
	Hosts       []string          // further names for the API certificate
	Password    string            // the administrator's password
	Recipient   string            // public half of the recovery key; optional
	Token       string            // an invitation to redeem; optional
	Join        map[string]string // further text arguments of /links:join
	Secrets     bool              // the consumer may write secret settings
	Support     bool              // the export allows support
	AcceptFleet bool              // the nodes above may apply their assignments
	Cluster     Cluster
	Log         hclog.Logger
}

// Finished reports whether a data directory holds a node whose first start is complete.
func Finished(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, UnfinishedFile))
	return err != nil && HoldsNode(dir)
}

// CreateNode fills the data directory with a new node, or with the keys of a cluster that it joins.
func (b *FirstStart) CreateNode(ctx context.Context) error {
	err := atomicfile.MakeDirs(b.File.Data, 0o700)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(b.File.Data, UnfinishedFile), nil, 0o600)
	}
	switch {
	case err != nil:
		return model.Errorf(model.KindInvalid, "cannot write to %s as user %d: %w", b.File.Data, os.Geteuid(), err)
	case b.isMember():
		return nil
	case b.Cluster.joins(ctx):
		return b.joinMembers(ctx)
	}
	if err := b.awaitClock(ctx); err != nil {
		return err
	}
	made, err := server.InitNode(ctx, server.InitConfig{
		Dir: b.File.Data, Name: b.File.Name, Hosts: CertificateHosts(b.File.Listeners.API, b.Hosts), Password: b.Password, Version: b.Version,
	})
	if err == nil {
		b.Log.Info("node created", "id", made.NodeID.Short())
	} else if model.KindOf(err) != model.KindExists || !HoldsNode(b.File.Data) {
		return err
	}
	if b.Recipient == "" {
		b.Log.Warn("backups need a recovery key: run `banyan recovery renew`")
		return nil
	}
	return backup.SetRecipient(b.File.Data, b.Recipient)
}

// awaitClock waits until the clock is set, which the node's certificates need. A machine without a
// clock battery boots in 1970, and learns the time only once it has a network.
func (b *FirstStart) awaitClock(ctx context.Context) error {
	for !HoldsNode(b.File.Data) && !pki.ClockIsSet(time.Now()) {
		b.Log.Warn("waiting for the clock to be set", "clock", time.Now().UTC().Format(time.RFC3339))
		if !backoff.Sleep(ctx, 10*time.Second) {
			return ctx.Err()
		}
	}
	return nil
}

// Finish takes the steps that need the node to run.
func (b *FirstStart) Finish(ctx context.Context, node *server.Server) error {
	if err := b.optIn(ctx, node); err != nil {
		return err
	}

	var err error
	if b.Token != "" {
		err = b.redeem(ctx, node)
	} else if len(b.Cluster.Members) > 0 && !b.isMember() {
		err = b.foundCluster(ctx, node)
	}
	if err != nil {
		return err
	}
	return b.complete(UnfinishedFile)
}

func (b *FirstStart) optIn(ctx context.Context, node *server.Server) error {
	if !b.AcceptFleet || b.isMember() { // a member gets it from the founder
		return nil
	}
	return node.Set(ctx, model.Address{Path: model.MustPath("/system"), Name: "accept_fleet"}, model.Bool(true))
}

func (b *FirstStart) redeem(ctx context.Context, node *server.Server) error {
	return b.retry(ctx, "cannot redeem the invitation yet", peering.JoinTimeout, func(ctx context.Context) error {
		arguments := textArguments(b.Join, model.Argument{Name: "token", Value: model.String(b.Token)})
		if b.Secrets {
			arguments = append(arguments, model.Argument{Name: "secrets", Value: model.Bool(true)})
		}
		if b.Support {
			arguments = append(arguments, model.Argument{Name: access.SettingSupport, Value: model.Bool(true)})
		}
		return node.Call(ctx, model.Address{Path: model.MustPath("/links"), Name: "join"}, arguments)
	})
}

// complete removes the file that marks the start as unfinished.
func (b *FirstStart) complete(marker string) error {
	if err := os.Remove(filepath.Join(b.File.Data, marker)); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(b.File.Data); err != nil {
		return err
	}
	b.Log.Info("first start complete")
	return nil
}

func textArguments(given map[string]string, arguments ...model.Argument) []model.Argument {
	for name, text := range given {
		if text != "" {
			arguments = append(arguments, model.Argument{Name: name, Value: model.String(text)})
		}
	}
	return arguments
}

// retry repeats a step, with exponential backoff, for as long as waiting may help. Each attempt has a
// time limit.
func (b *FirstStart) retry(ctx context.Context, message string, limit time.Duration, step func(context.Context) error) error {
	for failures := 1; ; failures++ {
		attempt, cancel := context.WithTimeout(ctx, limit)
		err := step(attempt)
		waitingMayHelp := err != nil && (attempt.Err() != nil || isTemporary(err))
		cancel()
		if !waitingMayHelp || ctx.Err() != nil {
			return err
		}
		wait := backoff.Policy{First: 250 * time.Millisecond, Max: 10 * time.Second}.Delay(failures)
		b.Log.Warn(message, "error", err, "retry_in", wait)
		if !backoff.Sleep(ctx, wait) {
			return ctx.Err()
		}
	}
}

// isTemporary reports whether waiting may help. It does with the dates of certificates, since a new
// machine's clock is often wrong until NTP has set it.
func isTemporary(err error) bool {
	if reason, _ := pki.RefusalOf(err); reason == pki.NotYetValid || reason == pki.ExpiredLeaf {
		return true
	}
	temporary := []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindUnknownFate, model.KindConflict, model.KindExhausted}
	return slices.Contains(temporary, model.KindOf(err))
}
