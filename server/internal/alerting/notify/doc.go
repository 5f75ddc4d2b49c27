// Package notify tells people and other systems about alerts.
//
// Routes choose alerts and group them into notifications; channels deliver those by mail, by
// webhook or to Alertmanager. It does not decide when an alert is raised or cleared: package alerts
// does.
//
// Delivery is at least once, and in order for each alert. Each route records what it has sent
// about each alert, and after a start compares that with the open alerts, so it needs no position
// in a log. A notification is committed to the queue no later than the record that says it was
// sent. It leaves the queue when the receiver accepts it, refuses it for good, or time runs out.
//
// If commits fail, for example on a full disk, the queue works from memory and is saved later:
// that is when a notification matters most.
package notify
