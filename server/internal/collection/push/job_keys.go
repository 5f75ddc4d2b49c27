package push

import (
	"slices"
	"strings"
	"sync"

	"banyan/access"
	driver "banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// JobKeys finds a device by the hash of its key, so that its job URL still works after a move.
type JobKeys struct {
	mu      sync.Mutex // guards the rest
	hashes  map[model.ContextID]string
	devices map[string][]model.ContextID
}

// NewJobKeys returns an empty index, which the module fills.
func NewJobKeys() *JobKeys {
	return &JobKeys{hashes: map[model.ContextID]string{}, devices: map[string][]model.ContextID{}}
}

// keyHashOf returns the key hash of a local push device with a job URL, and otherwise "".
func keyHashOf(c *tree.Context) string {
	if !controller.Own(c) || c.Schema.Kind != driver.Kind {
		return ""
	}
	return strings.ToLower(c.SettingNamed(driver.SettingKeyHash).Text())
}

func (k *JobKeys) observe(changed []tree.Context, removed []tree.Tombstone) {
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

func (k *JobKeys) forget(id model.ContextID) {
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

// uniqueDevice returns the device with a hash, unless there are several or none.
func (k *JobKeys) uniqueDevice(hash string) (model.ContextID, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if all := k.devices[hash]; len(all) == 1 {
		return all[0], true
	}
	return model.ContextID{}, false
}

// Gate refuses the key of a device that the caller may not configure. Viewers can read its hash, and a
// copy would break that job's URL after a move, or receive its reports.
func (k *JobKeys) Gate(live *tree.Tree, p *controller.Proposal) error {
	given, changes := p.Given(driver.SettingKeyHash)
	if !changes || p.Schema.Kind != driver.Kind {
		return nil
	}
	k.mu.Lock()
	holders := slices.Clone(k.devices[strings.ToLower(given.Text())])
	k.mu.Unlock()

	for _, id := range holders {
		for _, path := range live.ByID(id) {
			question := access.Question{Principal: p.By, Entity: access.Entity{Path: path, Kind: driver.Kind}, Need: model.RightConfigure}
			if !p.Rights.Decide(question).Allowed {
				return &model.Error{
					Kind: model.KindDenied, Name: driver.SettingKeyHash,
					Detail: "it is the key of a device that you may not configure", Remedy: "generate a new job URL",
				}
			}
		}
	}
	return nil
}
