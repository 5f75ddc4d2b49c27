// Package alerts evaluates alert definitions, keeps the state of the alerts that this node owns,
// and lists the open alerts of all tiers.
//
// An alert is a context below its definition, and its state is a setting of that context. It is
// therefore committed, mirrored and marked stale like any other context, and a user's action is
// an ordinary call that travels to the owner through the durable request queue. The package sends
// no notifications: package notify does, from a Feed.
package alerts
