// Package explanation says what each route has done about an alert. It decides and sends nothing.
//
// The past comes from notes in the alert's timeline, which outlive the alert. The present comes from
// each route's function explain, on whichever node has the route. The node that is asked joins the
// two, and shows only what the caller may see in its own tree.
package explanation
