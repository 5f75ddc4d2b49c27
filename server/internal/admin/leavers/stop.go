package leavers

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// stop ends the access of a user or a token first, so that nothing new is saved, and then takes the
// rights from what was saved.
func (s *Service) stop(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	user, err := s.userOf(given)
	if err != nil {
		return nil, err
	}
	if err := s.mayStop(by, user.Base()); err != nil {
		return nil, err
	}

	token := given.Text(tokenField.Name, "")
	end := router.Request{Op: controller.OpSet, Path: user, Name: auth.SettingEnabled, Value: model.Bool(false)}
	if token != "" {
		tokens, _ := user.Child("tokens") // three short segments always fit
		path, err := tokens.Child(token)
		if err != nil {
			return nil, &model.Error{Kind: model.KindInvalid, Detail: "this is not the ID of a token", Remedy: "give the last segment of its path"}
		}
		end = router.Request{Op: controller.OpRemove, Path: path}
	}
	if s.Router.Has(end.Path) {
		if _, err := s.Router.Execute(ctx, by, end); err != nil {
			return nil, err
		}
	}

	if err := s.Accounts.Stop(ctx, user.Base(), token); err != nil {
		return nil, err
	}
	stopped := s.visibleOf(s.Router.Decider(), by, given)
	remaining, err := s.remaining(ctx, by, stopped, user, token)
	return []model.Argument{count(len(stopped)), {Name: "remaining", Value: model.TableValue(remaining)}}, err
}

// mayStop refuses a caller who lacks some right that the user has or had, as disabling the user does.
func (s *Service) mayStop(by access.Principal, user string) error {
	held, known := s.Accounts.RulesOf(user)
	if !known {
		return model.Errorf(model.KindInvalid, "no user %s is known, so nothing runs with their rights", user)
	}
	for _, rules := range held {
		if err := s.Router.Decider().CanGrant(by, rules); err != nil {
			return err
		}
	}
	return nil
}
