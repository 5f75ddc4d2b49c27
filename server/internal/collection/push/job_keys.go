package push

import (
	"slices"
	"strings"
	"sync"

	driver "banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// jobKeys finds a device by the hash of its key, so that its job URL still works after a move.
type jobKeys struct {
	mu      sync.Mutex // guards the rest
	hashes  map[model.ContextID]string
	devices map[string][]model.ContextID
}

func newJobKeys() *jobKeys {
	return &jobKeys{hashes: map[model.ContextID]string{}, devices: map[string][]model.ContextID{}}
}

// keyHashOf is empty unless the context is an own push device with a job URL.
func keyHashOf(c *tree.Context) string {
	if !controller.Own(c) || c.Schema.Kind != driver.Kind {
		return ""
	}
	return strings.ToLower(c.SettingNamed(driver.SettingKeyHash).Text())
}

func (k *jobKeys) observe(changed []tree.Context, removed []tree.Tombstone) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for i := range removed {
		k.forget(removed[i].ID)
	}
	for i := range changed {
		c := &changed[i]
		k.forget(c.ID)
		if hash := keyHashOf(c); hash != "" {
			k.hashes[c.ID] = hash
			k.devices[hash] = append(k.devices[hash], c.ID)
		}
	}
}

func (k *jobKeys) forget(id model.ContextID) {
	hash, known := k.hashes[id]
	if !known {
		return
	}

	delete(k.hashes, id)
	k.devices[hash] = slices.DeleteFunc(k.devices[hash], func(other model.ContextID) bool { return other == id })
	if len(k.devices[hash]) == 0 {
		delete(k.devices, hash)
	}
}

// only returns the device with a hash, unless there are several or none.
func (k *jobKeys) only(hash string) (model.ContextID, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if all := k.devices[hash]; len(all) == 1 {
		return all[0], true
	}
	return model.ContextID{}, false
}
