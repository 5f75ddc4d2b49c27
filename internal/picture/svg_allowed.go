package picture

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

const (
	svgSpace   = "http://www.w3.org/2000/svg"
	htmlSpace  = "http://www.w3.org/1999/xhtml"
	mathSpace  = "http://www.w3.org/1998/Math/MathML"
	xlinkSpace = "http://www.w3.org/1999/xlink"
	xmlSpace   = "http://www.w3.org/XML/1998/namespace"
)

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

// allowedElements lists elements by namespace. draw.io writes its labels as XHTML.
var allowedElements = map[string]map[string]bool{
	svgSpace: setOf(`svg g defs symbol use switch a title desc style image foreignObject
		path rect circle ellipse line polyline polygon text tspan textPath
		marker pattern clipPath mask linearGradient radialGradient stop
		filter feBlend feColorMatrix feComponentTransfer feComposite feConvolveMatrix feDiffuseLighting
		feDisplacementMap feDistantLight feDropShadow feFlood feFuncA feFuncB feFuncG feFuncR feGaussianBlur feImage
		feMerge feMergeNode feMorphology feOffset fePointLight feSpecularLighting feSpotLight feTile feTurbulence`),
	htmlSpace: setOf(`div span p br hr a b i u s em strong strike small sub sup font pre code blockquote center
		h1 h2 h3 h4 h5 h6 ul ol li table thead tbody tr th td`),
}

// droppedElements are those that no browser draws.
var droppedElements = setOf("metadata flowRoot view color-profile font-face")

var allowedAttributes = setOf(`id class style version viewBox preserveAspectRatio transform transform-origin
	x y x1 y1 x2 y2 cx cy r rx ry fx fy fr dx dy width height d points pathLength rotate offset
	requiredFeatures requiredExtensions systemLanguage media type
	fill fill-opacity fill-rule stroke stroke-width stroke-opacity stroke-linecap stroke-linejoin stroke-miterlimit
	stroke-dasharray stroke-dashoffset opacity color display visibility overflow paint-order vector-effect
	shape-rendering text-rendering image-rendering color-interpolation color-interpolation-filters
	clip-path clip-rule clipPathUnits mask mask-type maskUnits maskContentUnits filter filterUnits primitiveUnits
	marker-start marker-mid marker-end markerUnits markerWidth markerHeight refX refY orient
	gradientUnits gradientTransform spreadMethod stop-color stop-opacity patternUnits patternContentUnits patternTransform
	font-family font-size font-size-adjust font-style font-weight font-variant font-stretch text-anchor text-decoration
	letter-spacing word-spacing dominant-baseline alignment-baseline baseline-shift direction unicode-bidi writing-mode
	textLength lengthAdjust startOffset method spacing side
	in in2 result mode operator values k1 k2 k3 k4 stdDeviation edgeMode flood-color flood-opacity lighting-color
	tableValues slope intercept amplitude exponent order kernelMatrix divisor bias targetX targetY preserveAlpha
	surfaceScale diffuseConstant specularConstant specularExponent azimuth elevation z pointsAtX pointsAtY pointsAtZ
	limitingConeAngle scale xChannelSelector yChannelSelector radius baseFrequency numOctaves seed stitchTiles
	face size align valign dir border cellpadding cellspacing colspan rowspan bgcolor start`)

var (
	// allowedCSS lists functions and at-rules. A bare parenthesis belongs to a media query or a name.
	allowedCSS = setOf(`( rgb( rgba( hsl( hsla( hwb( lab( lch( oklab( oklch( color( color-mix( light-dark( icc-color(
		var( calc( min( max( clamp( matrix( translate( translatex( translatey( scale( scalex( scaley( rotate( skew( skewx( skewy(
		linear-gradient( radial-gradient( drop-shadow( blur( invert( hue-rotate( brightness( contrast( grayscale( saturate(
		opacity( inset( rect( circle( ellipse( polygon( path( format( local( not( is( where( nth-child( cubic-bezier( steps(
		@media @media( @supports @supports( @font-face @keyframes`)
	cssWord = regexp.MustCompile(`@?[a-z0-9_-]*\(|@[a-z0-9_-]*`)
	// ownURL matches a reference to a part of the same file, or an embedded font.
	ownURL = regexp.MustCompile(`^\s*["']?(#|data:(font/|application/(x-)?font-)[a-z0-9-]+(;charset=utf-8)?;base64,)`)
)

// checkCSS validates a style sheet or the value of an attribute. It looks into strings and comments
// too, so that it need not agree with a browser on where they end.
func checkCSS(text string) error {
	if strings.Contains(text, `\`) {
		return errors.New("has a backslash escape, which is not allowed")
	}
	text = strings.ToLower(text)
	for _, span := range cssWord.FindAllStringIndex(text, -1) {
		word, rest := text[span[0]:span[1]], text[span[1]:]
		switch {
		case word == "url(" && !ownURL.MatchString(rest):
			target, _, _ := strings.Cut(rest, ")")
			return fmt.Errorf("refers to %.60q, outside of the file: embed it", target)
		case word != "url(" && !allowedCSS[word]:
			return fmt.Errorf("uses %.40q, which is not allowed", word)
		}
	}
	return nil
}
