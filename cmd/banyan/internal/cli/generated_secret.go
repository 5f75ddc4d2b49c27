package cli

import (
	"cmp"
	"context"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/apiv1"
)

// AskWithSecret is Ask for a request that carries a secret generated here. It reports whether the
// node may have stored it, as it may when the response is lost. The secret must then be shown too,
// since nobody else knows it.
func AskWithSecret[Q, S any](
	ctx context.Context, client *Client, op string, address model.Address,
	method func(context.Context, *Q) (*S, error), q *Q,
) (maybeStored bool, err error) {
	var sent atomic.Bool // the request itself was sent, not just a login before it
	traced := func(ctx context.Context, q *Q) (*S, error) {
		return method(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }}), q)
	}
	if _, err = Ask(ctx, client, op, address, traced, q); err == nil {
		return true, nil
	}
	switch model.KindOf(err) {
	case model.KindTimeout, model.KindUnavailable, model.KindCanceled, model.KindUnknownFate, model.KindInternal:
		return sent.Load(), err
	}
	return false, err // the node refused it
}

// PrintPassword prints a password alone on standard output, so that it can be piped. lost is the
// error if it is unknown whether the node stored it, and is returned.
func (c *Invocation) PrintPassword(user, password string, lost error) error {
	if lost != nil {
		c.Note("The node's response was lost, so user %s may or may not have this password. Try it; if it fails, repeat the command.", Clean(user))
	}
	if c.JSON {
		return cmp.Or(lost, c.PrintJSON(struct {
			User     string `json:"user"`
			Password string `json:"password"`
		}{user, password}))
	}
	c.Note("The password of user %s is shown only once:", Clean(user))
	return cmp.Or(lost, c.Printf("%s\n", password))
}

// PrintInvitation prints a token on standard output, and what it is for and how to use it as a note.
func (c *Invocation) PrintInvitation(answer *apiv1.CallResponse, purpose, use string) error {
	if c.JSON {
		return c.PrintJSON(struct {
			Token   string `json:"token"`
			Expires string `json:"expires"`
		}{Result(answer, "token"), Result(answer, "expires")})
	}
	ends := Result(answer, "expires")
	c.Note("%s. It works once, until %s (%s). %s", purpose, Clean(ends), Clean(Span(time.Second-AgeOf(ends))), use)
	c.NoteAddresses(Result(answer, "token"))
	return c.Printf("%s\n", Clean(Result(answer, "token")))
}

// NoteAddresses prints the addresses in a token, since a wrong one would otherwise be noticed only at
// the other machine.
func (c *Invocation) NoteAddresses(text string) {
	token, err := pki.ParseToken(text)
	if err != nil {
		return // not a token for a link
	}
	addresses := Clean(strings.Join(token.Addresses, ", "))
	if slices.ContainsFunc(token.Addresses, func(address string) bool { return !peering.IsLocalAddress(address) }) {
		c.Note("The token leads to %s.", addresses)
		return
	}
	c.Note("The token leads to %s, which other machines cannot reach. For those, give --address, such as the address in your browser.", addresses)
}
