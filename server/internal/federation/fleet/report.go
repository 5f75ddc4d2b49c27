package fleet

import (
	"context"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// record stores the versions that sites have received, and the contexts that were created there. An
// empty version deletes its record. If storing fails, the worst outcome is that after a restart
// drift is overwritten once, or a context cannot be pruned.
func (r *reconciler) record(ctx context.Context, records map[string]string) {
	changes := r.unsaved
	r.unsaved = nil
	for key, version := range records {
		switch {
		case r.applied[key] == version:
		case version == "":
			delete(r.applied, key)
			changes = append(changes, store.DeleteRecord{Space: recordSpace, Key: key})
		default:
			r.applied[key] = version
			changes = append(changes, store.PutRecord{Space: recordSpace, Key: key, Value: []byte(version)})
		}
	}
	for chunk := range slices.Chunk(changes, 1000) {
		if _, err := r.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: chunk}); err != nil && ctx.Err() == nil {
			r.cfg.Log.Warn("the progress of assignments cannot be stored", "error", err)
		}
	}
}

// publish updates the variables of the assignments, where they changed.
func (r *reconciler) publish(all []tree.Context, reports map[model.ContextID][]*outcome) {
	var batch tree.Batch
	published := map[model.ContextID]string{}
	for i := range all {
		c, exists := r.cfg.Tree.Lookup(all[i].Path)
		if !exists || c.ID != all[i].ID || len(c.Schema.Variables) != len(schema.Variables) {
			continue
		}
		counts, problem := map[string]int64{}, ""
		matched := int64(0)
		for _, o := range reports[c.ID] {
			if !o.barred {
				counts[o.state]++
				matched++
			}
		}
		if err := r.loaded[c.ID].err; err != nil {
			problem = controller.Clip(err.Error(), maxDetail)
		}
		var phase, reason string
		if st := r.stagings[c.ID.String()]; st != nil {
			phase, reason = st.Rollout.Shown(c.SettingNamed(settingEnabled).Bool(), int(counts[stateFailed]))
		}
		values := []model.Value{
			model.Int64(matched), model.Int64(counts[stateInSync]), model.Int64(counts[statePending] + counts[stateTakenBack]),
			model.Int64(counts[stateDrifted]), model.Int64(counts[stateFailed]), model.String(problem), model.String(phase), model.String(reason),
		}
		if published[c.ID] = fmt.Sprint(c.Slots, values); published[c.ID] == r.published[c.ID] {
			continue
		}
		for j, v := range values {
			batch.Add(c.Slots.First+tree.Slot(j), model.Sample{Value: v, Source: model.TimeOf(r.cfg.Now())})
		}
	}
	r.published = published
	if len(batch.Slots) > 0 {
		r.cfg.Tree.Publish(&batch)
	}
}
