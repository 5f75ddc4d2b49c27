package transfer

import (
	"context"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

const (
	// redirectEvery is how often the worker looks for a probe that has connected and is to be redirected.
	redirectEvery = time.Second
	// redirectAgain is how soon it asks a probe that stays connected once more.
	redirectAgain = 30 * time.Second
)

// checkProbes asks all probes at once whether they reach the target.
func (w *Worker) checkProbes(ctx context.Context, s *step) (Response, error) {
	facts, _, err := w.factsOf(ctx, s)
	problems := map[string]string{}
	var mu sync.Mutex // guards problems
	var asking sync.WaitGroup
	for _, probe := range facts.Probes {
		asking.Go(func() {
			err := w.cfg.Links.CheckRedirect(ctx, probe.Link, s.To.Successor)
			mu.Lock()
			defer mu.Unlock()
			if link, _ := w.cfg.Links.LinkNamed(probe.Link); links.ApprovalOf(&link) == links.ApprovalWaiting {
				problems[probe.Name] = "it waits for approval"
			} else if model.KindOf(err) == model.KindNotFound {
				problems[probe.Name] = "its release is too old to follow"
			} else if err != nil {
				problems[probe.Name] = controller.Clip(router.ReasonOf(err), 200)
			}
		})
	}
	asking.Wait()
	return Response{Problems: problems}, err
}

// redirect stores the successor for the links that a tenant has left behind.
func (w *Worker) redirect(ctx context.Context, s *step) (Response, error) {
	facts, _, err := w.factsOf(ctx, s)
	if err != nil {
		return Response{}, err
	}
	var changes []store.Change
	for _, probe := range facts.Probes {
		if w.isLeftBehind(probe.Link) {
			changes = append(changes, put(successorSpace, probe.Link, s.To))
		}
	}
	defer controller.Signal(w.wakeRedirector)
	return Response{Facts: facts}, w.commit(ctx, changes...)
}

// redirectProbes redirects each probe whose tenant has left, whenever it connects.
func (w *Worker) redirectProbes(ctx context.Context) error {
	var asking sync.WaitGroup
	defer asking.Wait()
	askedAt := map[string]time.Time{}
	for {
		var again <-chan time.Time
		for link, to := range all[Destination](ctx, w, successorSpace) {
			again = time.After(redirectEvery)
			status, _ := w.cfg.Links.Hub.Status(link)
			if !w.isLeftBehind(link) || status.State != peering.StateIdle || time.Since(askedAt[link]) < redirectAgain {
				continue
			}

			askedAt[link] = time.Now()
			asking.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, redirectAgain)
				defer cancel()
				err := w.cfg.Links.Redirect(ctx, link, to.Successor, to.Heir) // a probe that follows may hang up before it answers
				w.cfg.Log.Info("a probe was told to follow its tenant", "link", link, "to", to.Successor.Name, "error", err)
			})
		}
		select {
		case <-again:
		case <-w.wakeRedirector:
		case <-ctx.Done():
			return nil
		}
	}
}

// isLeftBehind reports whether a link is that of a probe whose tenant has left.
func (w *Worker) isLeftBehind(name string) bool {
	link, there := w.cfg.Links.LinkNamed(name)
	return there && link.SettingNamed(links.SettingMovedTo).Text() != ""
}

func (w *Worker) dropLink(ctx context.Context, s *step) (Response, error) {
	return Response{}, w.commit(ctx, w.linkRemoval(s.Link)...)
}

// linkRemoval returns the changes that remove a link which a tenant has left behind, and none for another.
func (w *Worker) linkRemoval(name string) []store.Change {
	if !w.isLeftBehind(name) {
		return nil
	}
	link, _ := w.cfg.Links.LinkNamed(name)
	return []store.Change{store.Remove{Target: store.ByID(link.ID)}, store.DeleteRecord{Space: successorSpace, Key: name}}
}
