package upgrades

import (
	"context"
	"slices"
	"strings"
	"sync"

	"banyan/access"
	"banyan/internal/release"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func digestOf(args controller.Arguments) release.Digest {
	return release.Digest{Size: args["size"].Int64(), SHA256: args["sha256"].Text()}
}

func fileArguments(d release.Digest, more ...model.Argument) []model.Argument {
	return append(more, stringArgument("sha256", d.SHA256), intArgument("size", d.Size))
}

// receive stores files for this node, or for the sites below it.
func (s *Service) receive(_ context.Context, by access.Principal, args controller.Arguments) ([]model.Argument, error) {
	if by.Link != "" && s.Keys == "" && !s.isRelay() {
		return nil, model.Errorf(model.KindUnsupported, notOptedIn)
	}
	has, err := s.files.Receive(digestOf(args), args["offset"].Int64(), args["chunk"].Bytes())
	return []model.Argument{intArgument("received", has)}, err
}

// isRelay reports whether the node stores files for the sites below it without having opted in.
func (s *Service) isRelay() bool {
	return s.SystemSetting(settingRelay).Bool() && slices.Contains(s.linkedRoles(), pki.RoleConsumer.String())
}

// forward sends a stored file to a node below. It acts with the caller's rights, so it reaches only
// nodes that the caller could send to directly.
func (s *Service) forward(ctx context.Context, by access.Principal, args controller.Arguments) ([]model.Argument, error) {
	to, err := model.ParsePath(args["to"].Text())
	if err != nil {
		return nil, err
	}
	has, err := s.send(ctx, by, digestOf(args), to)
	return []model.Argument{intArgument("received", has)}, err
}

func (s *Service) send(ctx context.Context, who access.Principal, d release.Digest, to model.Path) (int64, error) {
	return s.files.Send(d, func(offset int64, chunk []byte) (int64, error) {
		arguments := fileArguments(d, intArgument("offset", offset), model.Argument{Name: "chunk", Value: model.Bytes(chunk)})
		results, err := s.call(ctx, who, to, functionReceive, arguments)
		return results["received"].Int64(), err
	})
}

// delivery takes a file to a site, and leaves a copy at each node on the way.
type delivery struct {
	*Service
	who      access.Principal
	file     release.Digest
	progress func(node string, percent int64)
}

func (d *delivery) deliver(ctx context.Context, system *tree.Context) error {
	from := model.Root
	for _, relay := range d.relaysOf(system) {
		switch err := d.hop(ctx, from, &relay); {
		case err == nil:
			from = relay.Path.Parent()
		case isTransient(err):
			return err
		default:
			d.Log.Warn("a node does not store the release, so it is sent through it for each site", "node", relay.Path, "error", err)
		}
	}
	return d.hop(ctx, from, system)
}

// relaysOf returns the /system of the nodes between this one and a site, nearest first.
func (s *Service) relaysOf(system *tree.Context) (relays []tree.Context) {
	for target := system.Path.Parent().Parent(); !target.IsRoot(); target = target.Parent() {
		c, exists := s.Tree.Lookup(systemAt(target))
		if !exists || controller.Own(&c) || c.Schema.FunctionIndex(functionForward) < 0 {
			continue
		}
		if len(c.Route) < len(system.Route) && slices.Equal(c.Route, system.Route[:len(c.Route)]) {
			relays = append(relays, c)
		}
	}
	slices.Reverse(relays)
	return relays
}

func systemAt(root model.Path) model.Path {
	path, _ := root.Child(controller.SystemPath.Base()) // a longer path exists below it
	return path
}

// hop transfers the file from the node that is mounted at from. The root stands for this node.
func (d *delivery) hop(ctx context.Context, from model.Path, to *tree.Context) error {
	receiver := to.Route[len(to.Route)-1]
	stored, _ := d.receivers.LoadOrStore(receiver.Node, new(sync.Mutex))
	sending := stored.(*sync.Mutex) //nolint:forcetypeassert // nothing else is stored
	sending.Lock()
	defer sending.Unlock()

	for had := int64(0); had != d.file.Size; {
		has, err := d.sendSome(ctx, from, to.Path)
		if err != nil {
			return err
		}
		if has <= had || has > d.file.Size {
			return model.Errorf(model.KindInvalid, "the transfer makes no progress")
		}
		had = has
		d.progress(receiver.Name, 100*has/d.file.Size)
	}
	return nil
}

// sendSome continues the transfer for some seconds, and returns how many bytes the receiver has.
func (d *delivery) sendSome(ctx context.Context, from, to model.Path) (int64, error) {
	if from.IsRoot() {
		return d.send(ctx, d.who, d.file, to)
	}
	below := stringArgument("to", strings.TrimPrefix(to.String(), from.String()))
	results, err := d.call(ctx, d.who, systemAt(from), functionForward, fileArguments(d.file, below))
	return results["received"].Int64(), err
}
