package message

import (
	_ "embed"
	"html/template"
	"regexp"
	"strings"

	"banyan/model"
)

//go:embed mail.html
var mailSource string

var webAddress = regexp.MustCompile(`^https?://\S+$`)

// mailTemplate has only inline styles and loads nothing: mail programs drop the rest.
var mailTemplate = template.Must(template.New("mail").Funcs(template.FuncMap{
	"color":   colorOf,
	"runbook": func(f fact) bool { return f.Name == "Runbook" && webAddress.MatchString(f.Value) },
}).Parse(mailSource))

// colorOf returns a card's colour, which is green only for a recovery. Each has a contrast of at
// least 4.5 against white.
func colorOf(c card) string {
	switch {
	case c.event == EventResolved:
		return "#1a7f4b"
	case !c.Open || c.alert.Unknown || c.alert.Level() < model.SeverityWarning:
		return "#566070"
	case c.alert.Level() == model.SeverityWarning:
		return "#9a5b00"
	}
	return "#b81f31"
}

// HTML is the HTML part of a mail for a worded notification. If the text is from a template it
// shows only that, since the template may leave things out on purpose.
func HTML(n *Notification) string {
	page := struct {
		*Notification
		Sections []section
	}{Notification: n.local()}
	if !n.custom {
		page.Sections = sections(page.Notification)
	}
	var out strings.Builder
	_ = mailTemplate.Execute(&out, page) // it is fixed, and a Builder does not fail
	return out.String()
}
