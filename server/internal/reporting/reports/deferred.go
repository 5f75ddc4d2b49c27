package reports

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/tree"
)

// deferFor is how long a deferred recipient is retried. RFC 5321 suggests 4 to 5 days.
const deferFor = 5 * 24 * time.Hour

// deferral is a run that the mail server has accepted for some recipients only. It is retried
// separately from the schedule, so that one full mailbox does not delay later runs for the others.
type deferral struct {
	Run        time.Time `json:"run"`
	Since      time.Time `json:"since"`
	Recipients []string  `json:"recipients"`
}

// retryDeferred mails runs to the recipients who have not got them. It returns an error if it gives
// up on a run.
func (s *Service) retryDeferred(ctx context.Context, c *tree.Context, j *job) (givenUp error) {
	var left []deferral
	for i, d := range j.Deferred {
		if len(j.Deferred)-i > maxBacklog || s.cfg.Now().Sub(d.Since) > deferFor {
			givenUp = fmt.Errorf("the run of %s was never delivered to %s", d.Run.Format(time.RFC3339), strings.Join(d.Recipients, ", "))
			continue
		}

		if sent, err := s.mail(ctx, c, mailing{at: d.Run, scheduled: true, recipients: d.Recipients}); err == nil {
			d.Recipients = sent.Deferred
		}
		if len(d.Recipients) > 0 {
			left = append(left, d)
		}
	}

	j.Deferred = left
	return givenUp
}

// deferredError names the recipients who still lack a run, or is nil.
func (j *job) deferredError() error {
	var all []string
	for _, d := range j.Deferred {
		all = append(all, d.Recipients...)
	}
	if len(all) == 0 {
		return nil
	}

	slices.Sort(all)
	return fmt.Errorf("the mail server has deferred the mail to %s; it is retried", strings.Join(slices.Compact(all), ", "))
}
