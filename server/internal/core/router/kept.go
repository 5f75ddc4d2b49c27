package router

import (
	"slices"

	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/tree"
)

// Keeps reports whether a setting keeps its stored value when a settings file omits it. That holds for what
// the node may have stored by itself, which a file that was written before cannot name.
func (r *Router) Keeps(c *tree.Context, setting string) bool {
	isSupplied := r.Kinds[c.Schema.Kind].Supplies[setting] != nil && !controller.Stored(c, setting).IsNone()
	return isSupplied || migration.IsPinned(c, setting)
}

// withoutResetsOfKept leaves out the resets of kept settings, if the batch comes from a file or a document
// that resets whatever it omits. To change such a setting, that names a value.
func (b *batch) withoutResetsOfKept(c *tree.Context, settings []model.Argument) []model.Argument {
	_, source := batchid.Of(b.q.ID)
	isDocument := source == batchid.Single && len(b.q.Document) > 0
	if !isDocument && source != batchid.Bulk && source != batchid.Assignment {
		return settings
	}
	return slices.DeleteFunc(slices.Clone(settings), func(a model.Argument) bool { return a.Value.IsNone() && b.router.Keeps(c, a.Name) })
}
