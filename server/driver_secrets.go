package server

import (
	"context"
	"sync"

	"banyan/model"
	"banyan/store"
)

const driverSecretSpace = "driver-secrets"

// secretFunc returns a named secret, and stores the result of create if there is none yet.
type secretFunc = func(ctx context.Context, name string, create func() ([]byte, error)) ([]byte, error)

// driverSecrets stores what drivers generate as encrypted records, which are replicated and backed up.
func (n *Node) driverSecrets() secretFunc {
	var mu sync.Mutex // makes devices that start together create one secret
	return func(ctx context.Context, name string, create func() ([]byte, error)) ([]byte, error) {
		mu.Lock()
		defer mu.Unlock()

		purpose := driverSecretSpace + "/" + name
		sealed, found, err := n.store.Record(ctx, driverSecretSpace, name)
		if err != nil {
			return nil, err
		}
		if found {
			return n.sealer.Open(sealed, model.ContextID{}, purpose)
		}

		plain, err := create()
		if err != nil {
			return nil, err
		}
		record := store.PutRecord{Space: driverSecretSpace, Key: name, Value: n.sealer.Seal(plain, model.ContextID{}, purpose)}
		if _, err := n.commits.Do(ctx, store.Commit{Changes: []store.Change{record}}); err != nil {
			return nil, err
		}
		return plain, nil
	}
}
