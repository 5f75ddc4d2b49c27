package hostile

import (
	"context"
	"time"

	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// Bomb is one malicious message, or sequence of messages, from a peer.
type Bomb struct {
	Name  string
	Sends string // a description for reports
	// Reason is a substring of the victim's expected refusal. It is empty if the victim should just
	// carry on.
	Reason string
	Aims   []string // the message types, or fields of their oneofs, that it misuses
	Rude   bool     // it skips the Welcome or Meet
	Deaf   bool     // it never reads
	// Stranger means that it is sent before enrolment, by an unknown node.
	Stranger bool
	Second   bool // The provider also opens the bulk connection.
	// Asks is what the victim must be told to do, so that the bomb can arrive as a response.
	Asks Question

	follow          func(*Following) error
	meet            func(*linkv1.MeetResponse)
	inspect         func(*linkv1.InspectResponse)
	execute         func(*linkv1.ExecuteRequest, *linkv1.ExecuteResponse)
	explain         func(*linkv1.ExplainResponse)
	bulk            func(*Peer, linkv1.LinkService_BulkServer) error
	keep            func(*Keeping) error
	call            func(*Calling) error
	redeem          func(*linkv1.RedeemResponse)
	restore         func(*Handing) error
	offer           func(*Peer, *linkv1.OfferEventsResponse)
	events          func(*linkv1.FetchEventsResponse)
	search          func(*Peer, *linkv1.SearchRequest, *linkv1.SearchResponse)
	count           func(*Peer, *linkv1.CountResponse)
	historySeries   func(*linkv1.HistorySeries)
	historyResponse func(*linkv1.HistoryResponse)
	authors         func(*linkv1.AuthorsResponse)
}

// Question is an action that the test asks the victim to perform during a bomb.
type Question int

// Actions of the victim.
const (
	Nothing    Question = iota
	AskSet              // set a setting below the mount
	AskCall             // call a function there
	AskKept             // set a setting there with a queued request
	AskExplain          // ask what would be decided there
	AskInspect          // explain the link
	AskSearch           // search for events
	AskCount            // count them
	AskBackup           // store the provider's backups
	AskJoin             // join with the peer's invitation
	AskFetch            // fetch a backup that the peer claims to store
	AskHistory          // query past values below the mount
	AskAuthors          // wait until it has asked for the stored authors
)

// Role returns the role of the peer that sends the bomb.
func (b *Bomb) Role() pki.Role {
	if b.call != nil {
		return pki.RoleConsumer
	}
	return pki.RoleProvider
}

// Throw sends a bomb, and returns when the victim closes the connection or stream, or ctx ends. It
// returns the victim's refusal, or nil if the victim only logged it.
func (p *Peer) Throw(ctx context.Context, b *Bomb) error {
	if b.Role() == pki.RoleConsumer {
		return p.throw(ctx, b)
	}
	return p.serve(ctx, b, false)
}

// Sweep returns a harmless message that withdraws everything the provider has exported, so that the
// next bomb starts with an empty mirror.
func Sweep() *Bomb {
	return &Bomb{Name: "sweep", follow: func(f *Following) error {
		return f.Send(&linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Farewell{Farewell: &linkv1.Farewell{Refusal: pki.Withdrawn.String(), Error: &modelv1.Error{Kind: 4}}}})
	}}
}

// Within is the time limit of a bomb that would otherwise send forever.
var Within = time.Second / 2

// Bombs returns all bombs.
func Bombs() []*Bomb {
	var all []*Bomb
	for _, some := range [][]*Bomb{welcomeBombs(), schemaBombs(), deltaBombs(), sampleBombs(), reportBombs(), answerBombs(), churnBombs(), helloBombs(), requestBombs(), floodBombs(), inviterBombs(),
		eventBombs(), eventRequestBombs(), searchBombs(), searchRequestBombs(), historyBombs(), authorBombs()} {
		all = append(all, some...)
	}
	return all
}
