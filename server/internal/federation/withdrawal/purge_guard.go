package withdrawal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

// purgePropagationTime is how long a purge may take to reach every tier that is connected.
const purgePropagationTime = time.Minute

// GuardPurge refuses a change of a link or an export that would cancel a purge on its way up: the nodes
// above ask what to delete, and must still get the same answer. It never refuses to withdraw more.
func (s *Service) GuardPurge(ctx context.Context, p *controller.Proposal) error {
	var affected []string
	switch {
	case p.Schema.Kind == controller.KindLink && p.Op == controller.OpRemove:
		affected = []string{p.Path.Base()}
	case p.Schema.Kind == controller.KindExport && p.Op != controller.OpRemove:
		affected = slices.DeleteFunc(controller.ExportedTo(p.After), func(link string) bool { return !mayWiden(p, link) })
	}

	for _, link := range providerLinks(s.cfg.Tree) {
		if !slices.Contains(affected, link.Path.Base()) {
			continue
		}
		last, purged, err := s.lastPurge(ctx, link.ID)
		if err != nil {
			return err
		}
		if age := s.cfg.Now().Sub(last.At); purged && age >= 0 && age < purgePropagationTime {
			return &model.Error{
				Kind: model.KindConflict, Detail: "a purge of the link " + link.Path.Base() + " is on its way to the nodes above, and this could cancel it",
				Remedy: fmt.Sprintf("try again in %d s", (purgePropagationTime-age)/time.Second+1),
			}
		}
	}
	return nil
}

// mayWiden reports whether a proposal for an export can give a link something that it lacks.
func mayWiden(p *controller.Proposal, link string) bool {
	if p.At == nil || !slices.Contains(controller.ExportedTo(p.At.SettingNamed), link) {
		return true
	}
	old, oldRoot, err := links.ReadExport(p.Path.Base(), p.At.SettingNamed)
	if err != nil {
		return true
	}
	next, root, err := links.ReadExport(p.Path.Base(), p.After)
	return err != nil || !oldRoot.Contains(root) || !includes(&old, &next)
}

// includes reports whether old certainly exports all the variables that next does.
func includes(old, next *access.Export) bool {
	addsPath := slices.ContainsFunc(next.Paths, func(pattern model.Pattern) bool { return !coversPattern(old.Paths, pattern) })
	addsKind := len(old.Kinds) > 0 && (len(next.Kinds) == 0 || !isSubset(next.Kinds, old.Kinds))
	omitsAsMuch := isSubset(old.ExceptKinds, next.ExceptKinds) && isSubset(old.Hide, next.Hide) && isSubset(old.Without, next.Without)
	addsUsers := next.People && !old.People
	addsRelated := !old.Related && (next.Related || next.ViewAlerts && !old.ViewAlerts)
	addsContexts := addsPath || addsKind || addsUsers
	return omitsAsMuch && !addsContexts && !addsRelated
}

// coversPattern reports whether one of the patterns certainly matches everything that other does.
func coversPattern(patterns []model.Pattern, other model.Pattern) bool {
	return slices.ContainsFunc(patterns, func(p model.Pattern) bool {
		return p.Equal(other) || strings.HasSuffix(p.String(), "/**") && p.Matches(other.Prefix())
	})
}

func isSubset[T comparable](subset, all []T) bool {
	return !slices.ContainsFunc(subset, func(item T) bool { return !slices.Contains(all, item) })
}
