// Package subscription implements subscriptions to a part of the tree. Link consumers and
// the API's watches subscribe through it.
//
// It owns views (what is selected, and the keys that identify variables in samples) and followers
// (one subscriber's position in a view, and what to send it next). It does not own rights, which
// determine the selection, nor frames, connections or flow control.
package subscription
