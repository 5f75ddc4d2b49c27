// Package codec has the points and buckets of history, and their encodings in blocks, in buffers and
// on links. It does not store anything: package disk does.
package codec
