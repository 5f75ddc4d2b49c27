package pagerduty

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"banyan/server/internal/core/jsonapi"
)

// acknowledgement is a user's acknowledgement of one alert at PagerDuty.
type acknowledgement struct {
	key      string // the deduplication key of the event
	severity string // with which that key was first triggered
	user     string
	time     time.Time
}

type incident struct {
	ID               string
	Created          time.Time `json:"created_at"`
	Changed          time.Time `json:"last_status_change_at"`
	Acknowledgements []struct {
		At           time.Time
		Acknowledger struct{ Type, Summary string }
	}
}

// latest returns the most recent acknowledgement by a user. It ignores those by a service, which
// include the channel's own events.
func (in incident) latest() (found acknowledgement) {
	for _, a := range in.Acknowledgements {
		byUser := a.Acknowledger.Type == "user_reference" || a.Acknowledger.Type == "user"
		if byUser && a.At.After(found.time) {
			found = acknowledgement{user: a.Acknowledger.Summary, time: a.At}
		}
	}
	return found
}

// lapse returns the time at which an incident went back to triggered. It is zero for one that was
// never acknowledged.
func (in incident) lapse() (found acknowledgement) {
	if in.Changed.After(in.Created) {
		found.time = in.Changed
	}
	return found
}

type alert struct {
	Key      string `json:"alert_key"`
	Severity string
	Created  time.Time             `json:"created_at"`
	Body     struct{ Details any } // other senders put anything here
}

// client reads the REST API v2.
type client struct {
	api   *jsonapi.Client
	known map[string]map[string][]acknowledgement // alerts by status, then by incident and time; avoids fetching them again
}

func (c *client) incidents(ctx context.Context, status string) ([]incident, error) {
	return jsonapi.Pages(func(offset int) ([]incident, bool, error) {
		var page struct {
			Incidents []incident
			More      bool
		}
		err := c.api.Get(ctx, fmt.Sprint("/incidents?statuses%5B%5D=", status, "&date_range=all&limit=100&offset=", offset), &page)
		if err == nil && page.Incidents == nil {
			err = errors.New("the answer has no list of incidents; check " + SettingURL)
		}
		return page.Incidents, page.More, err
	})
}

// acknowledgements returns those of the account's acknowledged incidents.
func (c *client) acknowledgements(ctx context.Context) ([]acknowledgement, error) {
	return c.collect(ctx, "acknowledged", incident.latest)
}

// lapses returns the alerts of the incidents that are triggered again, each with the time of that.
func (c *client) lapses(ctx context.Context) ([]acknowledgement, error) {
	return c.collect(ctx, "triggered", incident.lapse)
}

// collect returns the latest change of each incident in a status, once for each of its alerts. With
// an error, it still returns what it could read.
func (c *client) collect(ctx context.Context, status string, changeOf func(incident) acknowledgement) (all []acknowledgement, failed error) {
	incidents, err := c.incidents(ctx, status)
	if err != nil {
		return nil, err
	}

	before := c.known[status]
	c.known[status] = map[string][]acknowledgement{}
	for _, in := range incidents {
		latest := changeOf(in)
		key := fmt.Sprint(in.ID, " ", latest.time.Unix())
		found, fetched := before[key]
		if !fetched {
			if latest.time.IsZero() || jsonapi.Failure(failed).General {
				continue
			}
			if found, err = c.covered(ctx, in.ID, latest); err != nil {
				failed = err
				continue
			}
		}
		c.known[status][key] = found
		all = append(all, found...)
	}
	return all, failed
}

// covered returns a copy of an acknowledgement for each alert that its incident had by then.
func (c *client) covered(ctx context.Context, id string, ack acknowledgement) (all []acknowledgement, err error) {
	alerts, err := jsonapi.Pages(func(offset int) ([]alert, bool, error) {
		var page struct {
			Alerts []alert
			More   bool
		}
		err := c.api.Get(ctx, fmt.Sprint("/incidents/", url.PathEscape(id), "/alerts?limit=100&offset=", offset), &page)
		return page.Alerts, page.More, err
	})

	for _, a := range alerts {
		if !a.Created.After(ack.time) {
			details, _ := a.Body.Details.(map[string]any)
			exact, _ := details["severity"].(string) // PagerDuty has fewer severities
			ack.key = a.Key
			ack.severity = cmp.Or(exact, a.Severity)
			all = append(all, ack)
		}
	}
	return all, err
}
