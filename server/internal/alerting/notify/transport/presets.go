package transport

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// Presets that package notify treats specially.
const (
	PresetBanyan    = "banyan"
	PresetPagerDuty = "pagerduty"
)

// preset is the payload of one service. Each puts text where the service does not interpret it,
// and keeps within the service's limits, counted in bytes to be on the safe side.
type preset struct {
	example  string // an address, for hints
	bearer   bool   // the token goes into the Authorization header
	prepare  func(w *webhook) error
	payloads func(n *message.Notification, token, to string) []any
	complete func(body []byte, to string) []byte // adds what the JSON of a template must have; may be nil
	check    func(answer []byte) *Failure        // see Endpoint
}

type object = map[string]any

var presets = map[string]preset{
	PresetBanyan:    {example: "https://example.com/hook", bearer: true, payloads: singlePayload(func(n *message.Notification, _, _ string) any { return n })},
	"slack":         {example: "https://hooks.slack.com/services/..., in secret_url", payloads: singlePayload(slackPayload), check: rejectingHTML(slackFailure)},
	"teams":         {example: "the https:// address of the workflow, in secret_url", payloads: singlePayload(teamsPayload), check: rejectingHTML(teamsFailure)},
	"telegram":      {example: "https://api.telegram.org", prepare: prepareTelegram, payloads: singlePayload(telegramPayload), check: rejectingHTML(telegramFailure)},
	"ntfy":          {example: "https://ntfy.sh/TOPIC", bearer: true, prepare: prepareNtfy, payloads: singlePayload(ntfyPayload), complete: withNtfyTopic, check: rejectingHTML(ntfyFailure)},
	PresetPagerDuty: {example: "https://events.pagerduty.com/v2/enqueue", prepare: preparePagerDuty, payloads: pagerDutyEvents, check: rejectingHTML(pagerDutyFailure)},
}

func singlePayload(payload func(n *message.Notification, token, to string) any) func(*message.Notification, string, string) []any {
	return func(n *message.Notification, token, to string) []any { return []any{payload(n, token, to)} }
}

func levelOf(n *message.Notification) model.Severity {
	a := n.Alert()
	return a.Level()
}

// slackEscapes are the three characters with which Slack marks mentions and links.
var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackPayload is a message for an incoming webhook. Slack advises at most 4,000 characters.
func slackPayload(n *message.Notification, _, _ string) any {
	return object{"text": slackEscapes.Replace(message.FitWithTitle(n, 4000)), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false}
}

// teamsPayload is an Adaptive Card. Unlike a TextBlock, a TextRun is not read as Markdown. Teams
// accepts messages of up to 28 KB.
func teamsPayload(n *message.Notification, _, _ string) any {
	block := func(run object) object {
		run["type"] = "TextRun"
		return object{"type": "RichTextBlock", "spacing": "small", "inlines": []object{run}}
	}
	color := "warning"
	if n.Event == message.EventResolved {
		color = "good"
	} else if levelOf(n) >= model.SeverityError {
		color = "attention"
	}
	body := []object{block(object{"text": n.Title, "weight": "bolder", "size": "medium", "color": color})}
	lines := strings.Split(message.Fit(n, 8000, 60), "\n")
	if len(lines) > 60 {
		lines = append(lines[:60], "…")
	}
	for _, line := range lines {
		if line = message.OneLine(line); line != "" {
			body = append(body, block(object{"text": line}))
		}
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body}
	if n.Link != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": "Open in Banyan", "url": n.Link}}
	}
	return object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}}}
}

func prepareTelegram(w *webhook) error {
	if w.to == "" {
		return invalid.Setting(SettingTo, "set it to the chat's ID, like -1001234567890, or to @channelname", "Telegram needs a chat")
	}
	if strings.HasSuffix(w.url.Path, "/sendMessage") {
		return nil
	}
	if w.token == "" {
		return invalid.Setting(SettingToken, "set it to the token that BotFather gave you", "Telegram needs the bot's token")
	}
	w.url = w.url.JoinPath("bot"+w.token, "sendMessage")
	return nil
}

// telegramPayload calls sendMessage. Without parse_mode the text, 4,096 characters at most, is plain.
func telegramPayload(n *message.Notification, _, to string) any {
	return object{"chat_id": to, "text": message.FitWithTitle(n, 4096), "link_preview_options": object{"is_disabled": true}}
}

func preparePagerDuty(w *webhook) error {
	if w.token == "" {
		return invalid.Setting(SettingToken, "set it to the integration key of an Events API v2 integration", "PagerDuty needs a routing key")
	}
	return nil
}

// pagerDutyEvents builds events of the Events API v2. The alert's ID is the deduplication key, so
// reminders open no second incident. An alert that gets worse opens another, because a trigger of
// an acknowledged incident pages nobody.
//
// A trigger opens a new incident if somebody has resolved the last one, so none is sent for an
// alert that needs no action. Only a recovery resolves an incident.
func pagerDutyEvents(n *message.Notification, token, _ string) []any {
	a := &n.Alerts[0]
	keys := []string{a.ID}
	for _, severity := range announced(a)[1:] {
		keys = append(keys, a.ID+"-"+severity)
	}
	action := map[string]string{message.EventResolved: "resolve", message.EventAcknowledged: "acknowledge"}[n.Event]
	if a.Drill() && n.Over() {
		action = "resolve"
	}
	if action != "" {
		var all []any
		for _, key := range keys {
			all = append(all, object{"routing_key": token, "dedup_key": key, "event_action": action})
		}
		return all
	}
	if n.Event == message.EventWithdrawn || a.AcknowledgedBy != "" && !message.AsksToAct(n.Event) {
		return nil
	}

	severity := a.Severity
	if a.Level() < model.SeverityWarning {
		severity = "info"
	}
	event := object{
		"routing_key": token, "dedup_key": keys[len(keys)-1], "event_action": "trigger", "client": "Banyan on " + n.Sender,
		"payload": object{
			"summary": cmp.Or(n.Title, a.Path), "source": a.Node, "severity": severity, "timestamp": a.Since.Format(time.RFC3339),
			"component": a.Path, "class": a.Definition, "custom_details": a,
		},
	}
	if n.Link != "" {
		event["client_url"] = n.Link
	}

	// No event takes an acknowledgement back, so the incident is replaced.
	worseAtSameSeverity := n.Event == message.EventRaised && a.Was == a.Severity
	if a.HandedBack && n.Event == message.EventReminder || worseAtSameSeverity {
		return []any{object{"routing_key": token, "dedup_key": event["dedup_key"], "event_action": "resolve"}, event}
	}
	return []any{event}
}

// announced returns the severities that the receiver has been given for an alert, oldest first.
func announced(a *message.Alert) []string {
	if len(a.Announced) > 0 {
		return a.Announced
	}
	return slices.Compact([]string{cmp.Or(a.Was, a.Severity), a.Severity})
}
