// Package columnar is the format of compacted events, and the scan over it. It turns rows into
// compressed, checksummed parts and back. It does not own where parts are stored, nor what the IDs
// and the encoded details of a row mean.
//
// # Layout
//
// Rows are in key order, in blocks of at most 8,192 rows or about 4 MiB. A directory lists the
// blocks with their key range, commit times and highest severity. Each block has these parts:
//
//	identity    key, number and severity
//	attributes  lateness and the IDs of context, source and name
//	times       the producer's timestamp
//	message     a text column
//	header      a text column: count, and the raw bytes around the message
//	fields      a text column: the encoded fields
//	filter      a Bloom filter of the words in the messages
//
// A text column has two parts. The first has the distinct templates, which are the texts with each
// digit replaced by 0, and the template of each row. The second has the digits, ordered by template
// and position. Logs repeat few templates, so most searches test each template once and never read
// the digits.
//
// # Damage
//
// Every part begins with a CRC-32C of its ID and content, which is checked before anything is
// decoded. A row that needs a damaged part is reported as damaged, and has no content. The directory
// and the identities are stored twice, so that a reader can still say which rows those are.
package columnar
