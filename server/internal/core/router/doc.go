// Package router is the one path of every set, call, create, remove and batch: it authorizes,
// audits, and then executes or forwards. It owns the durable request queue. It does not own links.
package router
