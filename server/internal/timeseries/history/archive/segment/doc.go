// Package segment writes and reads the immutable files that hold finished blocks of history. It does
// not know what a block holds, or which files and blocks are still live: package disk does.
//
// A file begins with a magic text, and ends with the offset and the length of its directory as two
// 32-bit numbers. Between them are records of three kinds, each followed by a CRC-32C that also covers
// the file's ID and the record's offset. All other numbers are varints.
//
//   - A times record is the compressed prefix that several blocks share.
//   - A page has a list of spans, and then the blocks of some series in the order of their IDs. Each
//     series begins with the delta of its ID and a length. Each block has the index of its span, a
//     length, and its data.
//   - The directory has the first series, the offset and the length of each page.
//
// Compressed data is a zstd frame without its first four bytes, which are always the same.
package segment
