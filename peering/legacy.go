package peering

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// Releases up to 0.6.0 do not name themselves in the handshake, and are told by what they lack.
// Whatever cannot be told from 0.6.0 counts as 0.6.0.
var (
	upTo030 = Release{Number: "0.3.0", OrEarlier: true}
	upTo040 = Release{Number: "0.4.0", OrEarlier: true}
	upTo060 = Release{Number: "0.6.0", OrEarlier: true}
)

// releaseOfHello tells the release of a consumer that has named none.
func releaseOfHello(hello *linkv1.Hello) Release {
	switch {
	case hello.GetReturnsMarks():
		return upTo060
	case hello.GetDifferencesMemory() > 0:
		return upTo040
	}
	return upTo030
}

// probeProvider tells the release of a provider that has named none. All of them send the same welcome,
// so it makes calls that change nothing. It fails rather than take 0.3.0, which ignores restrictions,
// for a later release.
func probeProvider(ctx context.Context, client linkv1.LinkServiceClient) (Release, error) {
	const nobody = "release-probe" // no export and no author has this name

	asking, cancel := context.WithTimeout(ctx, meetTimeout)
	defer cancel()
	history, _ := client.History(asking, &linkv1.HistoryRequest{ // after an error, the next call decides
		Export: nobody, Withdrawn: &linkv1.WithdrawnRequest{Entries: []*linkv1.StoredEntry{{Path: "/" + nobody}}},
	})
	switch answer := history.GetWithdrawn(); {
	case len(answer.GetCovered()) > 0:
		return upTo060, nil
	case len(answer.GetEntries()) > 0:
		return upTo040, nil
	}

	asking, cancel = context.WithTimeout(ctx, meetTimeout)
	defer cancel()
	_, err := client.Authors(asking, &linkv1.AuthorsRequest{Updates: []*linkv1.Restriction{{Author: nobody}}})
	if err = proto.FromStatus(err); model.KindOf(err) == model.KindUnsupported {
		return upTo030, nil
	}
	return upTo060, err
}

// narrowedBy tells 0.5.0 from 0.6.0 by the program's version in the peer's report, if it was built
// with one. Nothing else on a link does.
func (r Release) narrowedBy(software string) Release {
	for _, number := range []string{"0.5.0", "0.6.0"} {
		if r == upTo060 && strings.HasPrefix(software, number) {
			return Release{Number: number}
		}
	}
	return r
}
