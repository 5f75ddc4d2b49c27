package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"banyan/store"
)

var (
	doorAsSwitch    = strings.Replace(houseDevices, `"type":"lock"`, `"type":"switch"`, 1)
	allWithoutADoor = strings.Replace(houseGroups, `,{"ieee_address":"0xd0"}`, "", 1)
)

// restartWithLocks restarts with the known locks, and then hears some messages.
func (s *site) restartWithLocks(messages ...string) {
	s.t.Helper()
	known, _ := s.KnownLocks()
	encoded, err := json.Marshal(known)
	s.must(err)
	if len(encoded) > store.MaxRecordBytes-1000 {
		s.t.Errorf("the known locks take %d bytes", len(encoded))
	}

	var stored KnownLocks
	s.must(json.Unmarshal(encoded, &stored))
	s.restart()
	s.RestoreLocks(stored)
	s.connect("z", "").says(messages...)
}

func TestKnownLocksOutlastForgedListsAndRestarts(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says(houseGroups, houseDevices)
		for range 2 {
			s.restartWithLocks(doorAsSwitch, allWithoutADoor)
			s.require(asGuarded, lockCommands...)
			s.require(asOutput, "z/hall/set/state TOGGLE")
		}

		s.restartWithLocks()
		s.require(asGuarded, lockCommands...)
		s.connect("z", "").says(doorAsSwitch, `z/bridge/groups [{"id":9,"friendly_name":"later","members":[{"ieee_address":"0xd0"}]}]`)
		s.require(asGuarded, "z/later/set/state TOGGLE")
	})
}

func TestAReplacedLockIsForgotten(t *testing.T) {
	atSite(t, func(s *site) {
		s.connect("z", "").says(houseGroups, houseDevices)
		s.restartWithLocks(doorAsSwitch, houseGroups)
		s.must(s.ForgetTopic("z/hall/door"))
		s.require(asGuarded, lockCommands...) // until a list describes it

		s.restartWithLocks(doorAsSwitch, houseGroups)
		s.require(asOutput, "z/hall/door/set/state TOGGLE", "z/0xd0/set/state TOGGLE")
		s.require(asOption, "z/all/set/state TOGGLE", "z/1/set/state TOGGLE")
	})
}

func TestLocksBeyondTheLimitPutEveryTargetInDoubt(t *testing.T) {
	atSite(t, func(s *site) {
		s.cfg.MaxDevices = 1000
		p := s.connect("z", "").says(houseGroups, houseDevices)
		for i := range 600 {
			p.says(fmt.Sprintf(`a/bridge/devices [{"friendly_name":"%0900d","definition":{"exposes":[{"type":"lock"}]}}]`, i))
		}
		for range 2 {
			s.restartWithLocks(doorAsSwitch, allWithoutADoor)
			s.require(asGuarded, lockCommands...)
			s.require(asOutput, "z/hall/set/state ON")
		}

		s.must(s.ForgetTopic("a"))
		s.require(asOutput, "z/hall/set/state TOGGLE")
	})
}
