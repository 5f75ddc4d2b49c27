package amqp

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"io"
	"mime"
	"strings"

	"banyan/internal/text/charset"
	"banyan/model"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

// decompressed returns a body without the compression that the property content_encoding names.
// Other encodings are left alone, since many publishers put a character set there.
func decompressed(m *amqp091.Delivery, limit int) (body []byte, err error) {
	var reader io.Reader
	switch encoding := strings.ToLower(m.ContentEncoding); { // a character set may follow, as in gzip:UTF-8
	case strings.HasPrefix(encoding, "gzip"):
		reader, err = gzip.NewReader(bytes.NewReader(m.Body))
	case strings.HasPrefix(encoding, "deflate"), strings.HasPrefix(encoding, "zlib"):
		reader, err = zlib.NewReader(bytes.NewReader(m.Body))
	default:
		return m.Body, nil
	}
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(reader, int64(limit)+1))
	}

	switch {
	case err != nil:
		return nil, model.Errorf(model.KindInvalid, "the body is not valid %.20q: %v", m.ContentEncoding, err)
	case len(body) > limit:
		return nil, model.Errorf(model.KindInvalid, "the decompressed body is larger than %d bytes", limit)
	}
	return body, nil
}

// declaredEncoding returns the character set that a message's content type names, or else UTF-8.
func declaredEncoding(m *amqp091.Delivery) charset.Encoding {
	if !strings.Contains(m.ContentType, ";") {
		return charset.UTF8
	}
	_, parameters, _ := mime.ParseMediaType(m.ContentType)
	e, _ := charset.Named(parameters["charset"]) // an unknown name declares nothing
	return e
}
