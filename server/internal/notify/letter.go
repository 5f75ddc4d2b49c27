package notify

import (
	"bytes"
	"context"

	"banyan/model"
	"banyan/tree"

	"github.com/wneessen/go-mail"
)

// Letter is a mail with one attachment that another module sends.
type Letter struct {
	ID                  string // the same in every attempt
	Subject, Text       string
	FileName, MediaType string
	Content             []byte
}

// Mail makes one attempt to send a letter through an email channel, past the queue, and returns the
// server's answer. The caller has checked the rights.
func (s *Service) Mail(ctx context.Context, at *tree.Context, letter Letter) (string, error) {
	ch, err := s.channelOf(ctx, at)
	if err != nil {
		return "", err
	}
	e, isMail := ch.sender.(*email)
	if !isMail || !ch.enabled {
		return "", model.Errorf(model.KindUnavailable, "the channel is disabled, or does not send mail")
	}
	m := e.message(&Notification{ID: letter.ID, Time: s.cfg.Now(), Title: oneLine(letter.Subject), Text: letter.Text})
	if err := m.AttachReader(letter.FileName, bytes.NewReader(letter.Content), mail.WithFileContentType(mail.ContentType(letter.MediaType))); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, ch.timeout)
	defer cancel() // closes the connection
	client, err := e.connect(ctx)
	if err == nil {
		var answer string
		answer, err = transfer(client, m)
		_ = client.Quit() // the outcome is already known
		if err == nil {
			return ch.mask(answer), nil
		}
	}
	if ctx.Err() != nil {
		return "", model.Errorf(model.KindTimeout, "the mail was not accepted within the channel's timeout of %s", ch.timeout)
	}
	return "", model.Errorf(model.KindUnavailable, "the mail was not delivered: %s", ch.mask(smtpFailure(err).Error()))
}
