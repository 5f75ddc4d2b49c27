package links

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/peering"
)

// maxClones limits the refused machines that are stored for a link.
const maxClones = 512

// machineState is the status of a machine that has connected with the ID of a link's peer.
type machineState string

const (
	machineAccepted machineState = "accepted"
	// machineChosen is accepted by an administrator, and has not connected since.
	machineChosen machineState = "chosen"
	// machineWaiting connected while the accepted machine was silent. It may be that same machine,
	// rolled back to a snapshot.
	machineWaiting machineState = "waiting"
	// machineRefused is proven to be another machine.
	machineRefused machineState = "refused"
	// machineRejected is refused, and an administrator has chosen another.
	machineRejected machineState = "rejected"
)

// machine is one branch of a peer's history. It is recognised after a restart, because its epoch
// chain includes all earlier epochs.
type machine struct {
	ID       int          `json:"id"`
	State    machineState `json:"state"`
	Epoch    model.Epoch  `json:"epoch"`              // the latest
	Restores int          `json:"restores,omitempty"` // how often it was restored from a backup
	Address  string       `json:"address"`
	First    time.Time    `json:"first"` // zero for the machine that was linked before any other connected
	Last     time.Time    `json:"last"`
}

func isClone(m machine) bool { return m.State == machineRefused || m.State == machineRejected }

// machines records the machines that have connected to a link with its peer's ID. It is unused
// while Others is empty. It is a value type: its methods return a changed copy.
type machines struct {
	Accepted machine   `json:"accepted"`
	Others   []machine `json:"others"`
	LastID   int       `json:"last_id"`
}

// cloned reports whether the peer is proven to run on several machines.
func (s machines) cloned() bool { return slices.ContainsFunc(s.Others, isClone) }

// find returns the index in Others of the machine that presents a chain, or -1. A copy of a running
// node has the original's epoch too, so the latest known epoch of the chain decides.
func (s machines) find(chain model.Chain) int {
	byEpoch := make(map[model.Epoch]int, len(s.Others)+1)
	for i, other := range s.Others {
		byEpoch[other.Epoch] = i
	}
	byEpoch[s.Accepted.Epoch] = -1

	for _, begin := range slices.Backward(chain) {
		if i, known := byEpoch[begin.Epoch]; known {
			return i
		}
	}
	return -1
}

// aliveAt notes that the accepted machine was alive at this time. Waiting machines that had
// connected by then are thus proven to be clones.
func (s machines) aliveAt(at time.Time) machines {
	s.Others = slices.Clone(s.Others)
	for i, other := range s.Others {
		if other.State == machineWaiting && !at.Before(other.First) {
			s.Others[i].State = machineRefused
		}
	}
	return s
}

// judge is like judgeEpoch, for a link that may have seen clones.
func (s machines) judge(m *peering.Meeting, restores []peering.RestoreID, left []model.Epoch, now time.Time) epochVerdict {
	usual := judgeEpoch(m, restores, left, now)
	i := s.find(m.Told.Chain)
	onward := i < 0 && (s.Accepted.Epoch.IsZero() || m.Told.Chain.Index(s.Accepted.Epoch) >= 0)
	switch {
	// An administrator's choice outranks all history.
	case s.Accepted.State == machineChosen && onward:
		return epochVerdict{storeRestores: true}
	case i >= 0 && s.Others[i].State == machineRejected && len(m.Told.Restores) <= max(len(restores), s.Others[i].Restores):
		return epochVerdict{refused: "an administrator has chosen another machine with this ID", final: true}

	// A restore is deliberate, and takes over once the accepted machine is gone.
	case isRestored(m, restores):
		return usual
	case i >= 0 && isClone(s.Others[i]) && usual.refused == "":
		return epochVerdict{refused: "it is a copy of a node, and was seen beside it", final: true}
	case i >= 0 && isClone(s.Others[i]):
		return epochVerdict{refused: usual.refused, final: true}
	case usual.refused != "":
		return usual

		// A copy of a running node looks like a restart, except that the original still answers.
	case m.Answers && m.Told.Chain.Last().Epoch != m.Known.Last().Epoch:
		return epochVerdict{refused: "it is a copy of a node that is connected"}

		// An image that was deployed twice may be deployed again, which looks like a rollback.
	case s.cloned() && !onward:
		return epochVerdict{refused: "it is a copy of a node that has been copied before"}
	}
	return usual
}

// isRestored reports whether the peer has been restored from a backup since it was last accepted.
func isRestored(m *peering.Meeting, restores []peering.RestoreID) bool {
	reported := m.Told.Restores
	return len(reported) > len(restores) && slices.Equal(reported[:len(restores)], restores)
}

// refuse records a machine that was refused.
func (s machines) refuse(m *peering.Meeting, now time.Time) machines {
	if len(s.Others) == 0 {
		s = machines{LastID: 1, Accepted: machine{ID: 1, State: machineAccepted, Epoch: m.Known.Last().Epoch, Address: m.KnownAddress}}
	}

	s.Others = slices.Clone(s.Others)
	i := s.find(m.Told.Chain)
	if i < 0 && len(s.Others) < maxClones {
		i = len(s.Others)
		s.LastID++
		s.Others = append(s.Others, machine{ID: s.LastID, State: machineWaiting, First: now})
	}
	if i >= 0 {
		s.Others[i].update(m, now)
	}
	if m.Answers || s.cloned() {
		return s.aliveAt(now)
	}
	return s
}

// accept records a machine that was accepted.
func (s machines) accept(m *peering.Meeting, now time.Time) machines {
	if i := s.find(m.Told.Chain); i >= 0 {
		s.Accepted = s.Others[i]
		s.Others = slices.Delete(slices.Clone(s.Others), i, i+1)
	} else if m.Told.Chain.Index(s.Accepted.Epoch) >= 0 {
		s = s.aliveAt(now)
	}
	if len(s.Others) == 0 {
		return machines{}
	}

	s.Accepted.State = machineAccepted
	s.Accepted.update(m, now)
	return s
}

// update records a connection attempt of the machine.
func (m *machine) update(at *peering.Meeting, now time.Time) {
	m.Epoch = at.Told.Chain.Last().Epoch
	m.Restores = len(at.Told.Restores)
	m.Address = at.Address
	m.Last = now
}

// choose accepts one machine and rejects all others. It reports false if there is none with that ID.
func (s machines) choose(id int) (machines, bool) {
	s.Others = slices.Clone(s.Others)
	if i := slices.IndexFunc(s.Others, func(m machine) bool { return m.ID == id }); i >= 0 {
		s.Accepted, s.Others[i] = s.Others[i], s.Accepted
		s.Accepted.State = machineChosen
	}
	for i := range s.Others {
		s.Others[i].State = machineRejected
	}
	return s, len(s.Others) > 0 && s.Accepted.ID == id
}

// equivalent reports whether two lists differ at most in addresses and times.
func (s machines) equivalent(other machines) bool {
	same := func(a, b machine) bool { return a.ID == b.ID && a.State == b.State && a.Epoch == b.Epoch }
	return same(s.Accepted, other.Accepted) && slices.EqualFunc(s.Others, other.Others, same)
}
