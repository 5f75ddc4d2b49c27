// Package peering implements links between nodes: the state machines of a link's two ends
// (Provider, Consumer, Mirror), and the Hub that dials, accepts, reconnects and monitors links.
//
// It owns the link protocol, heartbeats, and marking a mount stale during an outage. It does not
// own who may link (package pki authenticates, the server's callbacks authorize), what an export
// contains (package access), how requests are executed (the server), nor storage (package store,
// behind Keeper).
//
// # Terms
//   - A feed is one mount on a link. A session is one subscription of a feed, on one gRPC stream.
//   - A lane is the sequence of changes, or of samples, in a session. Its head is its newest
//     position.
//   - A listing is the initial transfer of an export's contexts. A large one uses a second
//     connection, the bulk connection, so that it does not delay the urgent stream.
//   - A delta is a frame of changed and removed contexts. A binding maps a context to the short key
//     that its samples carry.
//   - An epoch is one run of a node, and its chain is the history of its epochs.
//   - A comparison is a full resynchronisation: the consumer lists what it has, and the provider
//     sends the difference.
//   - A mirror is the consumer's local copy of an export, and a permit its enrolment policy.
//   - A way is a connection method: direct or WebSocket, with or without SNI.
//
// # Guarantees
//
// For each context of the export, a mirror holds the latest state that its owner committed, applied
// in the order of the provider's change numbers. Samples of one variable never go backwards. Every
// sample arrives while the consumer keeps up; otherwise the latest of each variable does, and the
// consumer learns for how many variables samples were skipped. Mirrored data is good only while the
// link is confirmed to work in both directions and no lane is stalled. After an outage it is good
// again once everything announced by the first heartbeat has been applied.
package peering
