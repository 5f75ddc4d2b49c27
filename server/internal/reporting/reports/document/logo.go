package document

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"

	"golang.org/x/image/draw"
)

// Limits of a logo's file, and the box in pixels into which it is scaled down.
const (
	maxLogoBytes          = 256 << 10
	maxLogoSide           = 2048
	logoWidth, logoHeight = 720, 240
)

// Logo is a picture for the top of a document.
type Logo struct {
	png           []byte
	width, height int
}

// ParseLogo reads a PNG or JPEG file. It re-encodes the pixels, so that every format can embed them
// and no other part of the file reaches a reader. SVG is refused: it can carry scripts.
func ParseLogo(file []byte) (*Logo, error) {
	if len(file) > maxLogoBytes {
		return nil, fmt.Errorf("the image has %d bytes, and the limit is %d KiB", len(file), maxLogoBytes>>10)
	}
	measure, decode := jpeg.DecodeConfig, jpeg.Decode
	if bytes.HasPrefix(file, []byte("\x89PNG")) {
		measure, decode = png.DecodeConfig, png.Decode
	}
	size, err := measure(bytes.NewReader(file))
	if err != nil || min(size.Width, size.Height) < 1 {
		return nil, errors.New("the file is not a PNG or JPEG image")
	}
	if max(size.Width, size.Height) > maxLogoSide {
		return nil, fmt.Errorf("the image has %d by %d pixels, and the limit is %d each way", size.Width, size.Height, maxLogoSide)
	}

	source, err := decode(bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("the image is damaged: %w", err)
	}
	l := &Logo{width: size.Width, height: size.Height}
	if width, height := l.fit(logoWidth, logoHeight); width < float64(l.width) {
		l.width, l.height = max(int(width), 1), max(int(height), 1)
	}
	flat := image.NewRGBA(image.Rect(0, 0, l.width, l.height))
	draw.Draw(flat, flat.Rect, image.White, image.Point{}, draw.Src)
	draw.BiLinear.Scale(flat, flat.Rect, source, source.Bounds(), draw.Over, nil)
	var out bytes.Buffer
	err = png.Encode(&out, flat)
	l.png = out.Bytes()
	return l, err
}

// PNG returns the re-encoded picture.
func (l *Logo) PNG() []byte { return l.png }

// fit returns the largest size within a box that keeps the proportions.
func (l *Logo) fit(width, height float64) (float64, float64) {
	scale := min(width/float64(l.width), height/float64(l.height))
	return float64(l.width) * scale, float64(l.height) * scale
}
