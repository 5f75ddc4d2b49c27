package links

import "context"

// AuthorsAt asks a provider which users have saved definitions there. It returns the authors in the
// format of runas.Parse, keyed by the provider's opaque names for them.
func (l *Links) AuthorsAt(ctx context.Context, link string) (map[string]string, error) {
	provider := l.providerOf(link)
	answer, err := l.renewals.ask(ctx, link, provider, nil)
	if err != nil {
		return nil, err
	}
	return l.Config.Authors.Identify(answer.GetStored(), provider), nil
}

// RenewAuthors returns once a provider has the present rights of all authors that it has stored.
func (l *Links) RenewAuthors(ctx context.Context, link string) error {
	_, err := l.renewals.renew(ctx, link, nil, true)
	return err
}
