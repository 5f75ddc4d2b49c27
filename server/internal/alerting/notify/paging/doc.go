// Package paging decides what one route sends about each alert, and when, and names the reason.
//
// It has no clock, goroutine or storage. Package notify matches alerts with routes, feeds them to
// the route's Tracker, stores the tracker's records and delivers its messages. ../DESIGN.md has the
// state tables.
//
// In names and comments, "told" means notified. "People" are the channels that humans read (mail,
// chats and users), as opposed to "programs" (webhooks, pagers and Alertmanager). To "gather" is to
// hold messages to people back for one summary of an outage. To "combine" is to let the alerts of
// an outage share one incident at a pager.
package paging
