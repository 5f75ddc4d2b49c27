// Package moduletest runs modules for their own tests, on a node that has only a tree, a store, event
// logs, users and the router. It opens no listener, so it also works in a synctest bubble. It has no
// links, devices, undo or resource limits; tests of those run a whole node in package server.
package moduletest

import (
	"context"
	"testing"
	"time"

	"banyan/access"
	"banyan/failover"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

const (
	nodeName  = "test"
	adminName = "admin"
)

// Node has what most modules take in their Config. Restart replaces all of these fields.
type Node struct {
	controller.Env
	Router  *router.Router
	Auth    *auth.Auth
	Authors *runas.Remote
	Audit   *audit.Log
	Logs    *eventrecorder.Logs
	Sealer  *pki.Sealer

	t     testing.TB
	build func(*Node) []controller.Module
	stops []func() // undo the steps of the start
}

// Start runs a node in a temporary directory until the test ends. build makes the modules under test.
// It is called again at each restart, and as in a real node, before the tree is loaded.
func Start(t testing.TB, build func(*Node) []controller.Module) *Node {
	t.Helper()
	n := &Node{t: t, build: build}
	n.Dir = t.TempDir()
	_, err := pki.CreateSealer(n.Dir)
	n.check(err)

	t.Cleanup(n.Stop)
	n.Restart()
	return n
}

// Stop ends the modules' tasks and closes the files. It fails the test if a task has failed.
func (n *Node) Stop() {
	for len(n.stops) > 0 {
		last := len(n.stops) - 1
		stop := n.stops[last]
		n.stops = n.stops[:last]
		stop()
	}
}

// Restart stops the node if it runs, and starts it from what it has stored.
func (n *Node) Restart() {
	n.t.Helper()
	n.Stop()
	ctx := n.t.Context()

	committer, newRun := n.open(ctx)
	n.compose()
	folders := controller.Declaration{Schema: controller.FolderSchema, Kind: controller.Kind{Controller: controller.Folders{}, Movable: true}}
	modules := append([]controller.Module{
		{Name: "folders", Kinds: []controller.Declaration{folders}},
		n.Auth.Module(), n.Authors.Module(), n.Audit.Module(), n.Router.Module(), n.Logs.Module(),
	}, n.build(n)...)

	var tasks []controller.Task
	for _, m := range modules {
		n.check(n.Kinds.Declare(m.Kinds))
		if m.Observe != nil {
			n.Commits.Observe(m.Observe)
		}
		tasks = append(tasks, m.Tasks...)
	}

	own, err := n.Store.Own(ctx)
	n.check(err)
	_, err = n.Store.Load(ctx, own, nil, n.Tree)
	n.check(err)
	n.Subjects.Loaded(n.Tree)
	n.check(n.Router.Ledger.Load(ctx))
	n.check(n.Authors.Load(ctx))
	n.Commits.Tell()

	n.run(controller.Task{Name: "commits", Run: committer.Run}, controller.Task{Name: "pulse", Run: n.Commits.Pulse.Run})
	if len(own) == 0 {
		n.populate(ctx, newRun)
	}
	n.check(n.StartModules(ctx, modules))
	n.run(tasks...)
}

// open makes the store, the tree and the write path. newRun records the release in a new store.
func (n *Node) open(ctx context.Context) (committer *failover.Solo, newRun []store.Change) {
	n.t.Helper()
	kinds := controller.Kinds{}
	n.Env = controller.Env{
		Name: nodeName, ID: model.NodeID{1}, Dir: n.Dir, Started: time.Now(), Now: time.Now, Subjects: subjects.New(kinds), Kinds: kinds,
		Log: hclog.New(&hclog.LoggerOptions{Output: n.t.Output()}),
	}

	var err error
	n.Sealer, err = pki.LoadSealer(n.Dir)
	n.check(err)
	n.Store, err = store.Open(ctx, store.Config{Dir: n.Dir, Node: n.ID, Name: n.Name, Sealer: n.Sealer, Logger: n.Log})
	n.check(err)
	n.atStop(n.Store.Close)
	n.Releases, newRun, err = releases.Open(ctx, n.Store, n.Version, n.Started)
	n.check(err)

	n.Tree = tree.New(tree.Config{Observer: n.Subjects, FirstChange: n.Store.FirstChange()})
	n.Subjects.Attach(n.Tree)
	n.Logs, err = eventrecorder.Open(ctx, n.Env)
	n.check(err)
	n.atStop(n.Logs.Close)

	committer, err = failover.NewSolo(failover.Config{Store: n.Store, Logs: n.Logs.Stores(), Retention: n.Logs.Retention, Numbers: n.Tree, Logger: n.Log})
	n.check(err)
	n.Logs.Connect(committer)
	n.Commits = controller.NewCommits(controller.CommitsConfig{
		To: committer, Store: n.Store, Tree: n.Tree, Now: n.Now, Committed: n.Logs.Committed, Admit: func([]store.Change) error { return nil },
	})
	return committer, newRun
}

// compose makes the router and the modules that it needs.
func (n *Node) compose() {
	n.Audit = audit.New(n.Commits, n.Now, n.Log)
	n.Auth = auth.New(auth.Config{
		Env: n.Env, Audit: n.Audit, Sealer: n.Sealer, Grants: func() map[string]*access.Grant { return nil },
		Tenures: func(d *access.Decider) access.Tenures { return n.Authors.Accounts.Tenures(d) },
	})
	n.Authors = runas.NewRemote(runas.Config{Env: n.Env, Sealer: n.Sealer, Decider: n.Auth.Policies.Decider, Changed: n.Auth.Policies.Changed})
	n.Router = router.New(router.Config{
		Env: n.Env, Auth: n.Auth, Audit: n.Audit, Authors: n.Authors, Sealer: n.Sealer, Reached: func(string) {},
		Part: func(*tree.Context) (controller.Kind, bool) { return controller.Kind{}, false },
	})
	n.Router.Connect(noLinks{}, noLinks{})
	n.Router.Changes = noUndo{}
	n.Router.RecordAlert = n.Logs.All[model.LogAlert].Record
}

// populate creates the built-in contexts and the administrator. A context whose kind no module has
// declared, such as /system, is a plain folder.
func (n *Node) populate(ctx context.Context, changes []store.Change) {
	n.t.Helper()
	create := func(path model.Path, kindName string, settings ...store.Setting) {
		kind, declared := n.Kinds[kindName]
		if !declared {
			kind = n.Kinds[controller.KindFolder]
		}
		changes = append(changes, store.PutSchema{Schema: kind.Schema}, store.Create{ID: n.Store.NewID(), Path: path, Schema: kind.Schema.Hash, Settings: settings})
	}
	for _, place := range controller.OwnPlaces {
		create(place.Path, place.Kind)
	}
	everything := auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})
	create(model.MustPath(userPath(adminName)), controller.KindUser, store.Setting{Name: auth.SettingRules, Value: everything})

	_, err := n.Commits.Do(ctx, store.Commit{Changes: changes})
	n.check(err)
}

// run starts tasks that end at Stop, before those that were started earlier.
func (n *Node) run(tasks ...controller.Task) {
	group, ctx := controller.NewTasks(context.Background()) // the test's context ends before its cleanup
	for _, task := range tasks {
		group.Start(ctx, task.Name, task.Run)
	}
	n.atStop(func() error {
		endedEarly := ctx.Err() != nil
		group.Cancel()
		<-group.Ended()
		if endedEarly {
			n.t.Error("a task ended by itself, which stops a real node")
		}
		return group.Err()
	})
}

func (n *Node) atStop(stop func() error) {
	n.stops = append(n.stops, func() {
		if err := stop(); err != nil {
			n.t.Errorf("stopping the node: %v", err)
		}
	})
}

func (n *Node) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}
