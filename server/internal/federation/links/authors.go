package links

import "context"

// AuthorsAt asks a provider who has saved definitions there. It returns the authors as runas.Parse reads
// them, by the opaque names that the provider has for them.
func (l *Links) AuthorsAt(ctx context.Context, link string) (map[string]string, error) {
	provider := l.providerOf(link)
	answer, err := l.renewals.ask(ctx, link, provider, nil)
	if err != nil {
		return nil, err
	}
	return l.Config.Authors.Identify(answer.GetStored(), provider), nil
}
