package notify

import (
	"cmp"
	"path"
	"strings"
	"time"

	"banyan/model"
)

const (
	presetBanyan    = "banyan"
	presetPagerDuty = "pagerduty"
)

// preset is the payload of one service. Each puts text where the service does not interpret it,
// and keeps within the service's limits, counted in bytes to be on the safe side.
type preset struct {
	example string // an address, for hints
	bearer  bool   // the token goes into the Authorization header
	prepare func(w *webhook) error
	payload func(n *Notification, token, to string) any
}

type object = map[string]any

var presets = map[string]preset{
	presetBanyan:    {example: "https://example.com/hook", bearer: true, payload: func(n *Notification, _, _ string) any { return n }},
	"slack":         {example: "https://hooks.slack.com/services/..., in secret_url", payload: slackPayload},
	"teams":         {example: "the https:// address of the workflow, in secret_url", payload: teamsPayload},
	"telegram":      {example: "https://api.telegram.org", prepare: prepareTelegram, payload: telegramPayload},
	"ntfy":          {example: "https://ntfy.sh/TOPIC", bearer: true, prepare: prepareNtfy, payload: ntfyPayload},
	presetPagerDuty: {example: "https://events.pagerduty.com/v2/enqueue", prepare: preparePagerDuty, payload: pagerDutyPayload},
}

// slackEscapes are the three characters with which Slack marks mentions and links.
var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackPayload is a message for an incoming webhook. Slack advises at most 4,000 characters.
func slackPayload(n *Notification, _, _ string) any {
	return object{"text": slackEscapes.Replace(clip(n.Title+"\n"+n.Text, 4000)), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false}
}

// teamsPayload is an Adaptive Card. Unlike a TextBlock, a TextRun is not read as Markdown. Teams
// accepts messages of up to 28 KB.
func teamsPayload(n *Notification, _, _ string) any {
	block := func(run object) object {
		run["type"] = "TextRun"
		return object{"type": "RichTextBlock", "spacing": "small", "inlines": []object{run}}
	}
	color := "warning"
	if n.Event == eventResolved {
		color = "good"
	} else if n.Alerts[0].level() >= model.SeverityError {
		color = "attention"
	}
	body := []object{block(object{"text": n.Title, "weight": "bolder", "size": "medium", "color": color})}
	lines := strings.Split(clip(n.Text, 8000), "\n")
	if len(lines) > 60 {
		lines = append(lines[:60], "…")
	}
	for _, line := range lines {
		if line = oneLine(line); line != "" {
			body = append(body, block(object{"text": line}))
		}
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body}
	return object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}}}
}

func prepareTelegram(w *webhook) error {
	if w.to == "" {
		return invalid(settingTo, "set it to the chat's ID, like -1001234567890, or to @channelname", "Telegram needs a chat")
	}
	if strings.HasSuffix(w.url.Path, "/sendMessage") {
		return nil
	}
	if w.token == "" {
		return invalid(settingToken, "set it to the token that BotFather gave you", "Telegram needs the bot's token")
	}
	w.url = w.url.JoinPath("bot"+w.token, "sendMessage")
	return nil
}

// telegramPayload calls sendMessage. Without parse_mode the text, 4,096 characters at most, is plain.
func telegramPayload(n *Notification, _, to string) any {
	return object{"chat_id": to, "text": clip(n.Title+"\n"+n.Text, 4096), "link_preview_options": object{"is_disabled": true}}
}

// prepareNtfy moves a topic out of the address, because ntfy takes JSON only at its root.
func prepareNtfy(w *webhook) error {
	if topic := strings.TrimSuffix(w.url.Path, "/"); w.to == "" && topic != "" {
		w.url.Path, w.to = path.Split(topic)
	}
	if w.to == "" {
		return invalid(settingTo, "set it, or end the address with the topic", "ntfy needs a topic")
	}
	return nil
}

// ntfyPayload stays below the 4,096 bytes from which ntfy turns a message into an attachment.
func ntfyPayload(n *Notification, _, to string) any {
	priority, tag := 3, "warning"
	switch level := n.Alerts[0].level(); {
	case n.Event == eventResolved:
		priority, tag = 2, "white_check_mark"
	case n.ended(), n.Event == eventAcknowledged, level < model.SeverityWarning:
		priority, tag = 2, "information_source"
	case level == model.SeverityCritical:
		priority, tag = 5, "rotating_light"
	case level == model.SeverityError:
		priority = 4
	}
	return object{"topic": to, "title": n.Title, "message": clip(n.Text, 3500), "priority": priority, "tags": []string{tag}}
}

func preparePagerDuty(w *webhook) error {
	if w.token == "" {
		return invalid(settingToken, "set it to the integration key of an Events API v2 integration", "PagerDuty needs a routing key")
	}
	return nil
}

// pagerDutyPayload is an event of the Events API v2. The alert's ID is the deduplication key, so
// reminders open no second incident and the incident follows the alert.
func pagerDutyPayload(n *Notification, token, _ string) any {
	a := &n.Alerts[0]
	event := object{"routing_key": token, "dedup_key": a.ID}
	switch {
	case n.ended():
		event["event_action"] = "resolve"
	case n.Event == eventAcknowledged:
		event["event_action"] = "acknowledge"
	default:
		severity := a.Severity
		if a.level() < model.SeverityWarning {
			severity = "info"
		}
		event["event_action"], event["client"] = "trigger", "Banyan on "+n.Sender
		event["payload"] = object{
			"summary": cmp.Or(n.Title, a.Path), "source": a.Node, "severity": severity, "timestamp": a.Since.Format(time.RFC3339),
			"component": a.Path, "class": a.Definition, "custom_details": a,
		}
	}
	return event
}
