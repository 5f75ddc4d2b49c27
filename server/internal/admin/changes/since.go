package changes

import (
	"bytes"
	"context"
	"slices"

	"banyan/model"
)

// SetSince returns when a setting got a value, for each local context whose newest logged change of
// that setting gave it that value. It decodes only the commits that name the setting.
func (s *Service) SetSince(ctx context.Context, setting string, value model.Value) (map[model.ContextID]model.Time, error) {
	since, seen := map[model.ContextID]model.Time{}, map[string]bool{}
	quoted := []byte(`"` + setting + `"`)
	err := s.log.newestFirst(ctx, func(at slot, document []byte) error {
		if !bytes.Contains(document, quoted) {
			return nil
		}
		var r record
		if err := decode(document, &r); err != nil {
			return err
		}

		for _, e := range slices.Backward(r.Entries) {
			i := slices.IndexFunc(e.Items, func(i item) bool { return i.field == field{Name: setting} })
			if i < 0 || seen[e.Context] {
				continue
			}
			seen[e.Context] = true
			if e.Items[i].New.Equal(value) {
				since[s.idOf(e.Context)] = at.time
			}
		}
		return nil
	})
	return since, err
}
