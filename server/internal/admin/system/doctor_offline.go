package system

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"banyan/failover"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/damage"
	"banyan/store"
)

// Examine runs the checks that need only a node's directory, whether or not the node is running.
func Examine(ctx context.Context, f config.File) []doctor.Finding {
	found := doctor.Disk(f.Data)
	owner := -1
	if info, err := os.Stat(f.Data); err == nil {
		owner = ownerOf(info)
	}
	found = append(found, doctor.Files(nodeFiles(f.Data), owner)...)
	found = append(found, doctor.Clock(time.Now())...)
	examined, err := store.Examine(ctx, f.Data)
	found = append(found, layoutFinding(&examined))
	found = append(found, offlineDatabase(ctx, err))
	if failover.IsMember(f.Data) {
		repairedByCluster(found[len(found)-1:], "check the disk, and start the member: it is rebuilt from the others if they have a leader")
	}
	found = append(found, damage.Findings(examined.Damaged)...)
	if err == nil {
		found = append(found, wrongKey(ctx, f.Data)...)
	}
	if authority, err := pki.Look(f.Data); err != nil {
		found = append(found, doctor.Found("root", doctor.Failed, "restore it from a backup of this node", "%v", err))
	} else {
		found = append(found, doctor.Certificate("root", authority, time.Now(), config.RootDue, rootRemedy))
	}
	for _, l := range []struct{ what, setting, address string }{{"API", "listeners.api", f.Listeners.API}, {"links", "listeners.links", f.Listeners.Links}} {
		found = append(found, listenable(l.what, l.setting, l.address, examined.Running))
	}
	return append(found, cluster.Examine(ctx, f.Data)...)
}

// wrongKey reports a secret key that does not belong to the database.
func wrongKey(ctx context.Context, dir string) []doctor.Finding {
	sealer, err := pki.LoadSealer(dir)
	if err != nil || !errors.Is(store.ExamineKey(ctx, dir, sealer), store.ErrWrongKey) {
		return nil
	}
	remedy := "restore it from a backup of this node"
	if failover.IsMember(dir) {
		remedy = failover.WrongKey(dir).Remedy
	}
	return []doctor.Finding{doctor.Found("secret key", doctor.Failed, remedy, "%s is the wrong key: %v", pki.SecretFile, store.ErrWrongKey)}
}

func offlineDatabase(ctx context.Context, err error) doctor.Finding {
	f := databaseFinding(ctx, err, 0)
	if f.State == doctor.OK {
		f.Detail = "its structure is intact"
	}
	return f
}

func layoutFinding(e *store.Examined) doctor.Finding {
	sqlite, err := store.SQLiteVersion()
	switch {
	case err != nil:
		return doctor.Found("versions", doctor.Failed, "use a build with a newer SQLite", "%v", err)
	case e.Layout > e.Newest:
		return doctor.Found("versions", doctor.Failed, "use the newer version of the program", "the database has layout %d, this program knows %d", e.Layout, e.Newest)
	case e.Layout < e.Newest:
		return doctor.Good("versions", "SQLite %s; the next start migrates the database from layout %d to %d", sqlite, e.Layout, e.Newest)
	}
	return doctor.Good("versions", "SQLite %s, database layout %d", sqlite, e.Layout)
}

// listenable checks that a listener's address is free, or in use while the node runs.
func listenable(what, setting, address, running string) doctor.Finding {
	l, err := net.Listen("tcp", address)
	if err == nil {
		_ = l.Close()
	}
	check := "port of " + what
	switch {
	case err == nil && running != "":
		return doctor.Found(check, doctor.Failed, "check the node's log", "the process %s has the directory open and does not listen on %s", running, address)
	case err == nil:
		return doctor.Good(check, "%s is free", address)
	case running != "":
		return doctor.Good(check, "%s is in use, and the process %s runs the node", address, running)
	}
	var refusal *model.Error
	_ = errors.As(config.CannotListen(what, setting, address, err), &refusal)
	return doctor.Found(check, doctor.Failed, refusal.Remedy, "%s", refusal.Detail)
}
