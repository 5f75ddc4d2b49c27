// Package promparser is Prometheus's parser of PromQL, with errors that name no feature flags, since Banyan
// has none of them. It does not evaluate queries.
package promparser

import (
	"cmp"
	"errors"
	"fmt"

	"banyan/internal/text/lazyregexp"

	"github.com/prometheus/prometheus/promql/parser"
)

// New returns a parser without Prometheus's experimental features.
func New() parser.Parser { return stableParser{parser.NewParser(parser.Options{})} }

type stableParser struct{ parser.Parser }

// missingFeature matches the library's errors for what is experimental, and for a function of Prometheus 2
// that is experimental under another name.
var missingFeature = lazyregexp.New(`^function "(\w+)" is not enabled|^(\w+)\(\) is experimental|^unknown function with name "(holt_winters)"|^binop (fill) modifiers`)

func (p stableParser) ParseExpr(text string) (parser.Expr, error) {
	expression, err := p.Parser.ParseExpr(text)
	if all, _ := errors.AsType[parser.ParseErrors](err); len(all) > 0 {
		if names := missingFeature.FindStringSubmatch(all[0].Err.Error()); names != nil {
			err = fmt.Errorf("%s: Banyan does not have %s(), which is experimental in Prometheus",
				all[0].PositionRange.StartPosInput(text, 0), cmp.Or(names[1:]...))
		}
	}
	return expression, err
}
