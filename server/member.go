package server

import (
	"cmp"
	"context"

	"banyan/failover"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/config"
)

// JoinConfig describes a new member of a cluster.
type JoinConfig struct {
	Dir, Token, Member string
	// Address is where other members reach it, and Listen where it listens for them if that differs.
	Address, Listen string
	Listeners       Listeners
	// Hosts are further names for the API's certificate.
	Hosts []string
}

// JoinCluster redeems a token and creates the directory of a member, without a configuration file.
// It returns the node's name. The member fetches the node's data when a Server first runs it.
func JoinCluster(ctx context.Context, j JoinConfig) (node string, err error) {
	if _, err := pki.Look(j.Dir); err == nil {
		return "", &model.Error{Kind: model.KindExists, Detail: j.Dir + " already holds a node or a member", Remedy: "a new member needs an empty directory"}
	}
	cfg := config.Config{File: config.File{Name: "joining", Data: j.Dir, Listeners: j.Listeners}}
	member := cluster.Describe(j.Member, j.Address, j.Listeners.API, j.Listeners.Links, j.Hosts)
	listen := cmp.Or(j.Listen, j.Address)
	if err := cmp.Or(member.Validate(), cfg.Validate()); err != nil {
		return "", err
	}
	if err := cluster.CheckListen(&cfg, listen); err != nil {
		return "", err
	}
	if err := makePrivateDir(j.Dir); err != nil {
		return "", err
	}
	if node, err = failover.Join(ctx, j.Dir, j.Token, member, listen); err != nil {
		return "", err
	}
	_, err = pki.Load(j.Dir) // writes ca.pem
	return node, err
}

// RecoverCluster is failover.Recover for the directory that a configuration names.
func RecoverCluster(ctx context.Context, f File, apply bool) (failover.Recovery, error) {
	cfg := config.Config{File: f}
	if err := cfg.Validate(); err != nil {
		return failover.Recovery{}, err
	}
	files, err := loadStoreConfig(&cfg)
	if err != nil {
		return failover.Recovery{}, err
	}
	return failover.Recover(ctx, files, apply)
}
