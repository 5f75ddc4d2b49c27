package hostile

import (
	"context"
	"slices"

	"banyan/proto"
	"banyan/proto/linkv1"
)

// Authors lists no author, unless the bomb adds some.
func (v *Provider) Authors(context.Context, *linkv1.AuthorsRequest) (*linkv1.AuthorsResponse, error) {
	answer := &linkv1.AuthorsResponse{}
	if v.bomb.authors != nil {
		v.bomb.authors(answer)
	}
	v.peer.record(answer)
	return answer, nil
}

func authorBombs() []*Bomb {
	update := func(updates func() []*linkv1.Restriction) func(*Calling) error {
		return func(c *Calling) error {
			q := &linkv1.AuthorsRequest{Updates: updates()}
			c.record(q)
			_, err := c.Link.Authors(c.ctx, q)
			return proto.FromStatus(err)
		}
	}
	crowd := func() []*linkv1.Restriction { return slices.Repeat([]*linkv1.Restriction{{}}, 20_000) }
	return []*Bomb{
		{Name: "too many authors", Sends: "more authors than a provider may store", Reason: "more authors", Asks: AskAuthors,
			Aims: []string{"AuthorsResponse"}, authors: func(answer *linkv1.AuthorsResponse) { answer.Stored = crowd() }},
		{Name: "too many updates of authors", Sends: "more updates than a request may have", Reason: "at most",
			Aims: []string{"AuthorsRequest"}, call: update(crowd)},
		{Name: "nested restricted operations", Sends: "a restricted operation inside a thousand others", Reason: "operation",
			Aims: []string{"ExecuteRequest.restricted"}, call: func(c *Calling) error {
				q := &linkv1.ExecuteRequest{}
				for range 1000 {
					q = &linkv1.ExecuteRequest{Operation: &linkv1.ExecuteRequest_Restricted{Restricted: q}}
				}
				q.Id, q.Path = make([]byte, 16), "/"
				c.record(q)
				_, err := c.Link.Execute(c.ctx, q)
				return proto.FromStatus(err)
			}},
		{Name: "a huge restriction", Sends: "a restriction of a megabyte", Reason: "at most",
			Aims: []string{"Restriction"}, call: update(func() []*linkv1.Restriction {
				return []*linkv1.Restriction{{Author: "a", Rights: make([]byte, 1<<20)}}
			})},
	}
}
