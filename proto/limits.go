package proto

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"banyan/internal/fault"
	"banyan/model"
)

// fieldLimits is the maximum count of each repeated field in a message from another node, by the field's
// full name without "banyan.". It is checked before decoding, because two bytes on the wire can
// take two hundred in memory. Consumers of the messages apply their own, tighter limits. No value
// here may be below what any released version sends.
var fieldLimits = map[string]int{
	// A delta is about 64 KiB or one context, and has at most 512 contexts; a comparison has 1,000.
	"link.v1.Delta.definitions": 4096, "link.v1.Delta.removals": 16_384, "link.v1.Delta.origins": 32_768, "link.v1.Delta.routes": 4096, "link.v1.Delta.schemas": 4096,
	"link.v1.Definition.settings": model.MaxSchemaEntries, "link.v1.Route.hops": 64, "link.v1.Known.contexts": 4096, "link.v1.Known.origins": 8192,
	"link.v1.Bindings.origins": 65_536, "link.v1.Bindings.paths": 65_536,
	// There is one staleness marker for each mount behind the provider, and one for each restart
	// there.
	"link.v1.Overlays.stale": 10_000, "link.v1.Stale.nodes": 64, "link.v1.Freshness.hops": 5000, "link.v1.HopFreshness.lanes": 16, "link.v1.Beat.lanes": 16,
	"link.v1.Beat.mute":      100,
	"link.v1.Interest.rules": 512, "link.v1.Permit.patterns": 64, "link.v1.Permit.revoked": 10_000,
	"link.v1.Principal.relays": 64, "link.v1.ExecuteResponse.via": 64, "link.v1.ExplainResponse.hops": 64, "link.v1.InspectResponse.exports": 1024,
	"link.v1.CallOperation.arguments": model.MaxSchemaEntries, "link.v1.CreateOperation.settings": model.MaxSchemaEntries,
	"link.v1.ChangeOperation.settings": model.MaxSchemaEntries, "link.v1.ExecuteResponse.results": model.MaxSchemaEntries, "link.v1.ApplyOperation.edits": 10_000,
	// Events come in batches of a few hundred KiB, or singly if they are larger.
	"link.v1.OfferEventsRequest.logs": 16, "link.v1.OfferEventsResponse.logs": 16, "link.v1.LogOffer.ranges": 100_000,
	"link.v1.FetchEventsRequest.ranges": 1024, "link.v1.FetchEventsResponse.pieces": 1024,
	"link.v1.FetchEventsResponse.contexts": 65_536, "link.v1.FetchEventsResponse.words": 65_536, "link.v1.EventPiece.events": 65_536,
	"link.v1.SearchRequest.asked": 64, "link.v1.SearchResponse.nodes": 10_000, "link.v1.CountResponse.nodes": 10_000, "link.v1.CountResponse.sources": 65_536,
	"link.v1.SearchResponse.gaps": 1_000, "link.v1.CountResponse.gaps": 1_000, "link.v1.CountResponse.contexts": 32_768, "link.v1.CountResponse.words": 65_536,
	"link.v1.HistoryRequest.addresses": 1000, "link.v1.HistoryResponse.series": 1000, "link.v1.WithdrawnRequest.entries": 1000,
	"link.v1.AuthorsRequest.updates": 4, "link.v1.AuthorsResponse.stored": 4096,
	"link.v1.CopiedEvent.fields":   model.MaxEventFields,
	"link.v1.MeetRequest.restores": 1024, "link.v1.MeetResponse.restores": 1024,
	"link.v1.RedeemRequest.roots": 64, "link.v1.RedeemResponse.roots": 64, "link.v1.RedeemRequest.addresses": 64, "link.v1.ExportTerms.patterns": 1024,
	"link.v1.RemovedResponse.series": 1000, "link.v1.RemovedResponse.unlisted": 1000, "link.v1.RemovedSeries.route_ids": 64, "link.v1.RemovedSeries.route_names": 64,
	"link.v1.RemovedSeries.above": model.MaxPathDepth, "link.v1.MovesRequest.via": 64, "link.v1.MovesResponse.moves": 20_000,
	"link.v1.HistoryChanges.contexts": 50_000, "link.v1.HistoryChanges.revisions": 1000, "link.v1.DeclaredUnits.spans": 17,
	"link.v1.AggregateRequest.addresses": 1000, "link.v1.AggregateResponse.groups": 1000, "link.v1.AggregateResponse.gaps": 20_000,

	"model.v1.Chain.begins": maxEpochs, "model.v1.Table.columns": model.MaxTableColumns, "model.v1.Table.rows": model.MaxTableRows, "model.v1.Row.cells": model.MaxTableColumns,
	"model.v1.Schema.settings": model.MaxSchemaEntries, "model.v1.Schema.variables": model.MaxSchemaEntries, "model.v1.Schema.functions": model.MaxSchemaEntries,
	"model.v1.Schema.events": model.MaxSchemaEntries, "model.v1.Function.parameters": model.MaxSchemaEntries, "model.v1.Function.results": model.MaxSchemaEntries,
	"model.v1.EventType.fields": model.MaxSchemaEntries, "model.v1.Samples.boxed": MaxSamples, "model.v1.Error.also": 64,
	"model.v1.CommandReport.warnings": 64,
}

// maxFields exceeds the number of fields in any counted message.
const maxFields = 32

// maxOccurrences returns how often a field may occur in one message. A singular field may occur only
// once, because protobuf would merge the repeats.
func maxOccurrences(field protoreflect.FieldDescriptor) int {
	if fault.Planted(fault.FieldsNotCounted) {
		return maxParts
	}
	if !field.IsList() {
		return 1
	}
	if limit, listed := fieldLimits[string(field.FullName())[len("banyan."):]]; listed {
		return limit
	}
	return maxParts
}
