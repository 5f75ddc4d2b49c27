package refbuilding

import (
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

// The door controller's objects.
var (
	entrance    = wire.AccessDoor.Instance(1)
	loadingDock = wire.AccessDoor.Instance(2)
	cardReader  = wire.AccessPoint.Instance(1)
)

// Keys of wire.DoorValues, wire.DoorAlarmStates and wire.AccessEvents.
const (
	lock, unlock = 0, 1
	forcedOpen   = 3

	granted                = 1
	lockedByHigherPriority = 9
	credentialExpired      = 152
)

const (
	visitEvery  = 15 * time.Second
	visitLasts  = 5 * time.Second
	forcedEvery = 7 * time.Minute
	forcedLasts = 40 * time.Second

	cards = 5 // the last has expired
)

type doors struct{ controller }

func newDoors() doors {
	c := newController(3001, "Door controller", "Simulated door controller", simulated.Options{})
	c.Add(entrance, "Main entrance", simulated.ReportsTo(alarms))
	c.Add(loadingDock, "Loading dock", simulated.ReportsTo(alarms))
	c.Add(cardReader, "Main entrance reader", simulated.ReportsTo(alarms))
	c.Add(alarms, "Security alarms")
	return doors{c}
}

func (d doors) step(age time.Duration) {
	switch age % visitEvery {
	case 0:
		d.presentCard(uint32(age/visitEvery)%cards + 1)
	case visitLasts:
		d.Set(entrance, wire.DoorStatus, binary(false))
		d.Command(entrance, programPriority, wire.Null())
	}

	opened := age%forcedEvery >= forcedEvery-forcedLasts
	d.Set(loadingDock, wire.DoorStatus, binary(opened))
	if opened && d.locked(loadingDock) {
		d.Set(loadingDock, wire.DoorAlarmState, wire.Enum(forcedOpen))
		d.setEventState(loadingDock, simulated.Offnormal, "Forced open")
	} else {
		d.Set(loadingDock, wire.DoorAlarmState, wire.Enum(0))
		d.setEventState(loadingDock, simulated.Normal, "No longer forced open")
	}

	for _, door := range []wire.Object{entrance, loadingDock} {
		d.Set(door, wire.LockStatus, binary(!d.locked(door)))
	}
}

func (d doors) locked(door wire.Object) bool { return d.state(door, wire.PresentValue) == lock }

func (d doors) presentCard(card uint32) {
	credential := wire.AccessCredential.Instance(card)
	if card == cards {
		d.Access(cardReader, credentialExpired, credential)
		return
	}

	d.Command(entrance, programPriority, wire.Enum(unlock))
	if d.locked(entrance) {
		d.Access(cardReader, lockedByHigherPriority, credential)
		return
	}
	d.Access(cardReader, granted, credential)
	d.Set(entrance, wire.DoorStatus, binary(true))
}
