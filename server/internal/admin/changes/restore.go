package changes

import (
	"fmt"
	"regexp"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// This file has what a restored context needs beyond the settings that a user can give it.

// writtenByFunctions has, by kind, a setting that only the context's functions change.
var writtenByFunctions = map[string]string{"rota": "overrides"}

// extraRestoreChanges returns the changes that complete a restored context, in the commit that creates it.
func (s *Service) extraRestoreChanges(st *step, id model.ContextID) []store.Change {
	if st.removal.Written.IsNone() {
		return nil
	}
	setting := store.Setting{Name: writtenByFunctions[st.Kind], Value: st.removal.Written.Value}
	return []store.Change{store.Set{Target: store.ByID(id), Settings: []store.Setting{setting}, Schema: st.schema}}
}

// expectParts lets the parts of restored devices have their former IDs, when their drivers find them again.
func (s *Service) expectParts(devices map[model.ContextID]bool) {
	type place struct {
		path    model.Path
		removal model.Version
	}
	var gone []tree.Tombstone
	if len(devices) > 0 {
		gone = s.cfg.Subjects.RemovedBelow(model.Root)
	}
	ids := map[place]model.ContextID{}
	for i := range gone {
		ids[place{gone[i].Path, gone[i].Version}] = gone[i].ID
	}

	parts := map[controller.Part]model.ContextID{}
	for at, id := range ids {
		for above := at.path.Parent(); !above.IsRoot(); above = above.Parent() {
			if devices[ids[place{above, at.removal}]] && s.isLastRemoval(id, at.removal) {
				parts[controller.Part{Parent: ids[place{at.path.Parent(), at.removal}], Segment: at.path.Base()}] = id
			}
		}
	}
	s.cfg.Commits.ExpectParts(parts)
}

func (s *Service) isLastRemoval(id model.ContextID, removal model.Version) bool {
	last, _ := s.cfg.Tree.Removed(id)
	return last.Version == removal
}

// placeholderSecrets are valid values for the secrets that a kind may require. A context that is restored
// disabled without its secrets is validated with these, and stored without them.
var placeholderSecrets = map[string]string{
	"secret_url": "https://secret.invalid/", "token": placeholderSecret, "api_token": placeholderSecret, "password": placeholderSecret, "auth_password": placeholderSecret,
	"priv_password": placeholderSecret, "oauth_client_secret": placeholderSecret, "oauth_refresh_token": placeholderSecret, "communities": placeholderSecret, "psk": placeholderSecret,
	"source_token": placeholderSecret, "source_password": placeholderSecret,
}

const placeholderSecret = "00000000000000000000000000000000"

// certificateOf names the certificate of each private key. It is validated as if it were not set.
var certificateOf = map[string]string{"key": "certificate", "client_key": "client_certificate"}

var secretInFile = regexp.MustCompile(`\bsecret:\s*["']?([^\s,}"']+)`)

// placeholders returns the values with which a restored context is validated. They are not stored.
func (st *step) placeholders() (values []model.Argument) {
	if st.Op != opCreate || st.isEnabled() {
		return nil
	}
	for _, name := range st.lacking {
		if text := placeholderSecrets[name]; text != "" {
			values = append(values, model.Argument{Name: name, Value: model.String(text)})
		}
		if certificate := certificateOf[name]; certificate != "" {
			values = append(values, model.Argument{Name: certificate})
		}
	}
	if st.Kind != kindAssignment || len(st.lacking) == 0 {
		return values
	}

	secrets := map[string]string{}
	for _, match := range secretInFile.FindAllStringSubmatch(st.value(field{Name: "file"}).Text(), -1) {
		secrets[match[1]] = placeholderSecret
	}
	return []model.Argument{{Name: "secrets", Value: model.String(string(encode(secrets)))}}
}

// maxNamed is how many paths a note names.
const maxNamed = 10

func named(paths []string) string {
	if len(paths) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(paths[:maxNamed], ", "), len(paths)-maxNamed)
	}
	return strings.Join(paths, ", ")
}

// noteRestored says what a restored context lacks, and which logins work again.
func (p *planner) noteRestored(st *step) {
	var tagged []string
	for _, part := range st.removal.TaggedParts {
		if path, err := st.Path.Join(part.Path); err == nil && p.has(access.Entity{Path: path, Kind: part.Kind}, model.RightView) {
			tagged = append(tagged, fmt.Sprintf("%s (%s)", strings.TrimPrefix(part.Path.String(), "/"), part.Tags))
		}
	}
	if len(tagged) > 0 {
		st.Notes = append(st.Notes, "its parts are discovered again, and then need their tags: "+named(tagged))
	}

	for above := st.Path.Parent(); !above.IsRoot(); above = above.Parent() {
		if p.stillGone[above] {
			st.Notes = append(st.Notes, "the folder "+above.Base()+" is not restored with it, so it lacks the tags that it inherited there")
		}
	}
	if auth.HasLogins(p.cfg.Tree, st.restores) {
		st.Lifts = append(st.Lifts, "the logins of its devices work again")
	}
}

// noteLeftAtSites adds a note on what an assignment has set at its sites and will no longer contain. An
// assignment never reverts that by itself.
func (p *planner) noteLeftAtSites(st *step) {
	if st.Kind != kindAssignment || st.present == nil {
		return
	}
	var after *tree.Context
	if st.exists {
		var settings []store.Setting
		for f, v := range st.values {
			if f.Sort == "" {
				settings = append(settings, store.Setting{Name: f.Name, Value: v})
			}
		}
		after = withSettings(st.present, settings)
	}

	left, batch, author := p.cfg.Assignments.LeftBehind(st.present, after)
	if len(left) > 0 {
		id := batchOf(p.personOf(author), batch.Next(), 0)
		st.Notes = append(st.Notes, fmt.Sprintf("its sites keep what it has set in %s; to take back there what its last version changed, also undo %s", named(left), id))
	}
}
