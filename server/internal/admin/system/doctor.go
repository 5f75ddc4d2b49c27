package system

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// FunctionDoctor is the function of /system that runs the health checks.
const FunctionDoctor = "doctor"

var doctorFunctions = []model.Function{{
	Name: FunctionDoctor, Right: model.RightAdminister, Idempotent: true,
	Description: "Runs health checks on the node and its host: disk, files, clock, limits, certificates, ports, database, backup, links and devices.",
	Results: []model.Field{
		{Name: "state", Type: model.TypeString, Description: "Worst result of all checks: ok, unknown, warning or failed."},
		{Name: "checks", Type: model.TypeTable, Description: "Each check, its result, and what to do about it."},
	},
}}

const (
	// quickCheckTimeout bounds the integrity check, which is slow on a large database.
	quickCheckTimeout = 8 * time.Second
	// dialTimeout bounds a connection to the node's own listeners.
	dialTimeout = 2 * time.Second
	rootRemedy  = "call `banyan identity rotate`; the node rotates automatically while a linked node confirms its clock"
	// fileCertificateWarning is how long before its expiry a certificate from files causes a warning.
	fileCertificateWarning = 14 * 24 * time.Hour
	// maxNamed is how many links or devices are listed for each state.
	maxNamed = 5
)

// doctor implements the function doctor of /system.
func (n *System) doctor(ctx context.Context, by access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	found := n.Examine(ctx, by)
	return []model.Argument{
		{Name: "state", Value: model.String(string(doctor.Worst(found)))}, {Name: "checks", Value: controller.FindingsTable(found)},
	}, nil
}

// Examine runs all checks. It names and counts only the links and devices that the caller may see.
func (n *System) Examine(ctx context.Context, by access.Principal) []doctor.Finding {
	if stalled, ok := errors.AsType[*model.Error](n.Disk.Stalled()); ok { // the other checks could hang too
		return []doctor.Finding{doctor.Found("disk", doctor.Failed, stalled.Remedy, "%s", stalled.Detail)}
	}
	now := n.Now()
	found := doctor.Disk(n.Dir)
	if since := n.Disk.FullSince(); since != 0 {
		found = append(found, doctor.Found("disk", doctor.Failed, "free some disk space; the node then resumes automatically", "it has been full since %s: nothing is stored", since))
	} else if err := n.Logs.All[model.LogEvent].CheckRoom(); err != nil {
		found = append(found, doctor.Found("disk", doctor.Failed, "free some disk space; the node then resumes automatically", "events are refused: %v", err))
	}
	found = append(found, doctor.Files(nodeFiles(n.Dir), os.Geteuid())...)
	found = append(found, doctor.Clock(now)...)
	found = append(found, n.jumps.Findings(now)...)
	found = append(found, n.checkClockBehind()...)
	found = append(found, n.checkVersions()...)
	stored := append([]doctor.Finding{n.checkDatabase(ctx)}, n.LogsFound()...)
	if n.Cluster != nil {
		repairedByCluster(stored, "check the leader's disk, and run `banyan cluster transfer`: a damaged follower is rebuilt from the others")
	}
	found = append(found, stored...)
	found = append(found, doctor.OpenFiles())
	found = append(found, n.Memory.findings()...)
	found = append(found, n.CeilingsFound(by)...)
	if len(controller.OwnWhere(n.Tree, func(c *tree.Context) bool { return c.Schema.Kind == "ping" })) > 0 {
		found = append(found, doctor.Ping())
	}
	found = append(found, n.checkRoot(now))
	found = append(found, n.checkAPICertificate(now)...)
	found = append(found, n.checkListener(ctx, "API", n.Doors.Address(config.DoorAPI)), n.checkListener(ctx, "links", n.Doors.Address(config.DoorLinks)))
	found = append(found, n.checkBackups(now)...)
	found = append(found, n.checkService()...)
	found = append(found, n.SentFound(by)...)
	found = append(found, n.checkLinks(by)...)
	found = append(found, n.checkDevices(by)...)
	for _, m := range n.modules {
		if m.Checks != nil {
			found = append(found, m.Checks(ctx, by)...)
		}
	}
	return found
}

// repairedByCluster replaces the hints for damaged files. Putting a backup's file into one member
// would make it differ from the others.
func repairedByCluster(found []doctor.Finding, hint string) {
	for i := range found {
		if found[i].State == doctor.Failed {
			found[i].Remedy = hint
		}
	}
}

// checkRoot checks the node's root CA.
func (n *System) checkRoot(now time.Time) doctor.Finding {
	if n.Authority.IsProvisional() {
		return doctor.Found("root", doctor.Failed, "check the clock; run `banyan invite --again LINK` at each other node, and `banyan join TOKEN` here",
			"it has expired, or the clock is wrong: other nodes reject this one")
	}
	left := min(config.RootDue, n.Authority.Root().NotAfter.Sub(n.Authority.DueAt(n.Options.Certificates.Root))/2)
	return doctor.Certificate("root", n.Authority.Root(), now, left, rootRemedy)
}

// nodeFiles are the files of a node that others must not read.
func nodeFiles(dir string) []doctor.File {
	files := []doctor.File{{Path: dir, Most: 0o700, Needed: true}}
	for _, name := range []string{pki.RootFile, pki.SecretFile, "node.db"} {
		files = append(files, doctor.File{Path: filepath.Join(dir, name), Most: 0o600, Needed: true})
	}
	return append(files, doctor.File{Path: filepath.Join(dir, pki.APIFile), Most: 0o600})
}

func (n *System) checkVersions() []doctor.Finding {
	version := n.Version
	if version == "" {
		version = "an unknown version"
	}
	sqlite, err := store.SQLiteVersion()
	if err != nil {
		return []doctor.Finding{doctor.Found("versions", doctor.Failed, "use a build with a newer SQLite", "%v", err)}
	}
	return []doctor.Finding{doctor.Good("versions", "banyan %s, SQLite %s, database layout %d", version, sqlite, n.Store.Layout())}
}

func (n *System) checkDatabase(ctx context.Context) doctor.Finding {
	ctx, cancel := context.WithTimeout(ctx, quickCheckTimeout)
	defer cancel()
	began := time.Now()
	err := n.Store.QuickCheck(ctx)
	return databaseFinding(ctx, err, time.Since(began))
}

func databaseFinding(ctx context.Context, err error, took time.Duration) doctor.Finding {
	switch {
	case ctx.Err() != nil:
		return doctor.Found("database", doctor.Unknown, "stop the node and use `banyan doctor --dir`", "the check did not finish within %s", quickCheckTimeout)
	case err != nil:
		return doctor.Found("database", doctor.Failed, "stop the node and restore the newest backup", "%v", err)
	}
	return doctor.Good("database", "its structure is intact (read in %s)", took.Round(time.Millisecond))
}

// checkAPICertificate checks the certificate that API clients get.
func (n *System) checkAPICertificate(now time.Time) []doctor.Finding {
	held := n.API.Certifier.Load()
	if held == nil {
		return []doctor.Finding{doctor.Found("API certificate", doctor.Unknown, "", "the API is not serving yet")}
	}
	certificate, err := (*held).GetCertificate(nil)
	if err != nil || len(certificate.Certificate) == 0 {
		return []doctor.Finding{doctor.Found("API certificate", doctor.Failed, "check the certificate files", "there is none: %v", err)}
	}
	leaf, err := x509.ParseCertificate(certificate.Certificate[0])
	if err != nil {
		return []doctor.Finding{doctor.Found("API certificate", doctor.Failed, "check the certificate files", "%v", err)}
	}
	remedy := "check the log for why it was not renewed"
	due := leaf.NotAfter.Sub(leaf.NotBefore) / 4
	if n.Options.API.Certificate != "" {
		remedy = "renew " + n.Options.API.Certificate + "; the node reloads it automatically"
		due = fileCertificateWarning
	}
	return []doctor.Finding{doctor.Certificate("API certificate", leaf, now, due, remedy), doctor.Names(leaf, controller.APIHosts(n.Tree))}
}

// checkListener connects to one of the node's own listeners.
func (n *System) checkListener(ctx context.Context, what, address string) doctor.Finding {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	target := localAddress(address)
	dial := n.Options.Dial
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}
	}
	conn, err := dial(ctx, target)
	if err != nil {
		return doctor.Found("port of "+what, doctor.Failed, "check whether a firewall on this machine blocks the port", "cannot connect to %s: %v", target, err)
	}
	_ = conn.Close()
	return doctor.Good("port of "+what, "it listens on %s", address)
}

// localAddress returns the address at which this machine reaches one of its own listeners.
func localAddress(address string) string {
	host, port, err := net.SplitHostPort(address)
	anyInterface := host == "" || net.ParseIP(host).IsUnspecified()
	if err == nil && anyInterface {
		return net.JoinHostPort("localhost", port)
	}
	return address
}
