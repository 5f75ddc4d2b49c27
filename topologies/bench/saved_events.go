package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
)

// savedStar is a star topology with stored events that is reused across runs, since generating 50
// million takes a quarter of an hour.
type savedStar struct {
	fillStats
	Nodes []savedNode
}

// savedNode holds the addresses and credentials of one of its nodes. It restarts on the addresses that
// its peers know.
type savedNode struct {
	Name, User, Password string
	At                   listenAddresses
}

// makeEvents generates a star with events in a directory, for later runs.
func makeEvents(ctx context.Context, o *options) error {
	if o.data == "" || o.events == 0 {
		return errors.New("say where with -data, and how many with -events")
	}
	if _, err := os.Stat(o.data); err == nil {
		return fmt.Errorf("%s is there already: remove it to make the events anew", o.data)
	}
	if err := os.MkdirAll(o.data, 0o700); err != nil {
		return err
	}
	star, err := startStar(ctx, o.data, "")
	defer star.stop()
	if err != nil {
		return err
	}
	var saved savedStar
	if err := star.fill(ctx, o.events, &saved.fillStats); err != nil {
		return err
	}
	for _, n := range star.nodes {
		saved.Nodes = append(saved.Nodes, savedNode{n.name, n.user, n.password, n.addresses})
	}
	text, err := json.Marshal(saved)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(o.data, "made.json"), text, 0o600)
}

// resumeStar starts the nodes of a star again.
func resumeStar(ctx context.Context, manifest, profile string, f *fillStats) (*chain, error) {
	c := &chain{}
	text, err := os.ReadFile(manifest)
	if err != nil {
		return c, err
	}
	var saved savedStar
	if err := json.Unmarshal(text, &saved); err != nil {
		return c, err
	}
	*f = saved.fillStats
	for _, k := range saved.Nodes {
		n := &node{name: k.Name, dir: filepath.Join(filepath.Dir(manifest), k.Name), user: k.User, password: k.Password, addresses: k.At}
		if err := n.launch("-address", k.At.API, "-links", k.At.Links, "-profile", profile); err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, n)
		if err := errors.Join(n.awaitServing(), n.login(ctx)); err != nil {
			return c, err
		}
	}
	return c, c.awaitLinked(ctx)
}

// awaitLinked waits until a search reaches all nodes.
func (c *chain) awaitLinked(ctx context.Context) error {
	for began := time.Now(); time.Since(began) < 30*time.Second; time.Sleep(100 * time.Millisecond) {
		answer, err := c.centre().events.Search(ctx, &apiv1.SearchRequest{Limit: 1})
		if err != nil {
			return err
		}
		if len(answer.GetMissing()) == 0 {
			return nil
		}
	}
	return errors.New("the nodes do not find each other")
}
