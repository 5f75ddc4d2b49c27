package peering

import (
	"context"

	"banyan/model"
	"banyan/proto/linkv1"
)

// Release is what a link shows of its peer's release. The zero value means that the peer has not
// connected since this node started.
type Release struct {
	Number    string // such as 1.2.0
	OrEarlier bool   // the peer names none, and Number is the latest that behaves as it does
	Outdated  bool   // see HubConfig.Outdated
}

func (r Release) String() string {
	if r.OrEarlier {
		return r.Number + " or earlier"
	}
	return r.Number
}

// providerRelease returns the release of the provider that has answered a handshake with named.
func providerRelease(ctx context.Context, client linkv1.LinkServiceClient, named string) (Release, error) {
	if named == "" {
		return probeProvider(ctx, client)
	}
	return Release{Number: cleanWord(named)}, nil
}

// setRelease records the peer's release, and reports whether the status has changed. The caller holds mu.
func (l *link) setRelease(r Release) bool {
	l.shownRelease = r
	r = r.narrowedBy(l.peerSoftware)
	r.Outdated = r.Number != "" && l.hub.cfg.Outdated != nil && l.hub.cfg.Outdated(r.Number)

	changed := r != l.status.Release
	l.status.Release = r
	return changed
}

// noteConsumerRelease records the release that a consumer names in its handshake. If it names none,
// its hello tells.
func (l *link) noteConsumerRelease(named string) {
	l.mu.Lock()
	awaitsHello := named == "" && l.shownRelease.OrEarlier
	changed := !awaitsHello && l.setRelease(Release{Number: cleanWord(named)})
	l.mu.Unlock()
	if changed {
		l.notify()
	}
}

// noteSoftware records the program's version from the peer's report.
func (l *link) noteSoftware(version string) {
	l.mu.Lock()
	l.peerSoftware = version
	changed := l.setRelease(l.shownRelease)
	l.mu.Unlock()
	if changed {
		l.notify()
	}
}

// checkRestricted refuses to send an outdated provider the request or search of a restricted caller,
// since it may act with the export's whole rights. It must be called after the client has been
// chosen: a connection's release is recorded before its client can be.
func (l *link) checkRestricted(caller *linkv1.Principal, kind model.ErrorKind) error {
	if !caller.GetRestricted() {
		return nil
	}
	release := l.statusNow().Release
	if !release.Outdated {
		return nil
	}
	return notSent{&model.Error{
		Kind:   kind,
		Detail: "denied by " + l.hub.cfg.Self.Name + ": the next node runs release " + release.String() + ", and takes no requests of users whose rights there are restricted",
		Remedy: "upgrade that node, or ask a user who has this right on all of it",
	}}
}
