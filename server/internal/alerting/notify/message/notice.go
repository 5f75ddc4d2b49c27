package message

import (
	"path"
	"strings"
)

// NoticePrefix begins the ID of an Alert that is only a message to a user about the incident at its Path.
const NoticePrefix = "notice-"

// IsNotice reports whether no real alert stands behind a.
func (a *Alert) IsNotice() bool { return strings.HasPrefix(a.ID, NoticePrefix) }

func (a *Alert) incidentID() string { return path.Base(a.Path) }
