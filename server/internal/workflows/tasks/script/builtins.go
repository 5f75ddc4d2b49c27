package script

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"banyan/model"

	"go.starlark.net/lib/json"
	"go.starlark.net/lib/math"
	startime "go.starlark.net/lib/time"
	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// invocation is one call of a built-in function.
type invocation struct {
	*session
	thread *starlark.Thread
	name   string
	args   starlark.Tuple
	kwargs []starlark.Tuple
}

// globals returns all names that a script can use besides Starlark's own.
func (s *session) globals(input, trigger starlark.Value) starlark.StringDict {
	all := starlark.StringDict{
		"input": input, "trigger": trigger, "json": json.Module, "math": math.Module, "time": startime.Module,
		"struct": starlark.NewBuiltin("struct", starlarkstruct.Make),
	}
	for name, f := range map[string]func(*invocation) (starlark.Value, error){
		"get": (*invocation).get, OpRead: (*invocation).read, OpFind: (*invocation).find, OpSet: (*invocation).set,
		OpCall: (*invocation).call, OpHistory: (*invocation).history, OpQuery: (*invocation).query,
		OpEmit: (*invocation).emit, OpPut: (*invocation).put, "sleep": (*invocation).sleep, "catch": (*invocation).catch,
	} {
		all[name] = starlark.NewBuiltin(name, func(t *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
			return f(&invocation{s, t, name, args, kwargs})
		})
	}
	return all
}

func (c *invocation) unpack(pairs ...any) error {
	return starlark.UnpackArgs(c.name, c.args, c.kwargs, pairs...)
}

// send sends a request to the node, with those of the named arguments that the script gave.
func (c *invocation) send(op, target string, named starlark.StringDict) ([]Record, error) {
	maps.DeleteFunc(named, func(_ string, v starlark.Value) bool { return v == nil })
	var arguments []starlark.Tuple
	for name, v := range named {
		arguments = append(arguments, starlark.Tuple{starlark.String(name), v})
	}
	return c.ask(c.thread, op, target, arguments)
}

func (c *invocation) get() (starlark.Value, error) {
	var address string
	var otherwise starlark.Value
	if err := c.unpack("address", &address, "default?", &otherwise); err != nil {
		return nil, err
	}
	found, err := c.send(OpRead, address, nil)
	switch {
	case err != nil:
		return nil, err
	case found[0]["good"].Bool():
		return fromModel(found[0]["value"].Value), nil
	case otherwise != nil:
		return otherwise, nil
	}
	return nil, fmt.Errorf("get %s: the value is %s (%s)", address, found[0]["quality"].Text(), found[0]["reason"].Text())
}

func (c *invocation) read() (starlark.Value, error) {
	var address string
	if err := c.unpack("address", &address); err != nil {
		return nil, err
	}
	found, err := c.send(OpRead, address, nil)
	if err != nil {
		return nil, err
	}
	return structOf(found[0]), nil
}

func (c *invocation) find() (starlark.Value, error) {
	var pattern string
	if err := c.unpack("pattern", &pattern); err != nil {
		return nil, err
	}
	found, err := c.send(OpFind, pattern, nil)
	return listOf(found, func(r Record) starlark.Value { return fromModel(r["address"].Value) }), err
}

func (c *invocation) set() (starlark.Value, error) {
	var address string
	var value starlark.Value
	if err := c.unpack("address", &address, "value", &value); err != nil {
		return nil, err
	}
	_, err := c.send(OpSet, address, starlark.StringDict{"value": value})
	return starlark.None, err
}

func (c *invocation) call() (starlark.Value, error) {
	var address string
	if err := starlark.UnpackPositionalArgs(c.name, c.args, nil, 1, &address); err != nil {
		return nil, err
	}
	found, err := c.ask(c.thread, OpCall, address, c.kwargs)
	if err != nil {
		return nil, err
	}
	return dictOf(fieldsOf(found[0])), nil
}

func (c *invocation) history() (starlark.Value, error) {
	var address string
	var since, until starlark.Value
	if err := c.unpack("address", &address, "since?", &since, "until?", &until); err != nil {
		return nil, err
	}
	found, err := c.send(OpHistory, address, starlark.StringDict{"since": since, "until": until})
	return listOf(found, structOf), err
}

func (c *invocation) query() (starlark.Value, error) {
	var text string
	var partial, strict bool
	if err := c.unpack("query", &text, "partial?", &partial, "strict?", &strict); err != nil {
		return nil, err
	}
	found, err := c.send(OpQuery, text, starlark.StringDict{"partial": starlark.Bool(partial), "strict": starlark.Bool(strict)})
	return listOf(found, func(r Record) starlark.Value {
		fields := fieldsOf(r)
		fields["labels"] = fromText(c.thread, r["labels"].Text())
		return starlarkstruct.FromStringDict(starlarkstruct.Default, fields)
	}), err
}

func (c *invocation) emit() (starlark.Value, error) {
	var text string
	if err := starlark.UnpackPositionalArgs(c.name, c.args, nil, 1, &text); err != nil {
		return nil, err
	}
	_, err := c.ask(c.thread, OpEmit, text, c.kwargs)
	return starlark.None, err
}

func (c *invocation) put() (starlark.Value, error) {
	var queue string
	var body, delay, dedupID starlark.Value
	if err := c.unpack("queue", &queue, "body", &body, "delay?", &delay, "dedup_id?", &dedupID); err != nil {
		return nil, err
	}
	if _, text := body.(starlark.String); !text {
		encoded, err := toJSON(c.thread, body)
		if err != nil {
			return nil, fmt.Errorf("put: body: %w", err)
		}
		body = starlark.String(encoded)
	}
	found, err := c.send(OpPut, queue, starlark.StringDict{"body": body, "delay": delay, "dedup_id": dedupID})
	if err != nil {
		return nil, err
	}
	return fromModel(found[0]["id"].Value), nil
}

func (c *invocation) sleep() (starlark.Value, error) {
	var given starlark.Value
	if err := c.unpack("duration", &given); err != nil {
		return nil, err
	}
	var d time.Duration
	var err error
	if seconds, number := starlark.AsFloat(given); number {
		d = time.Duration(min(seconds, 1e9) * 1e9)
	} else if text, is := given.(starlark.String); is {
		d, err = model.ParseDuration(string(text))
	} else {
		err = (*startime.Duration)(&d).Unpack(given)
	}
	if err != nil {
		return nil, fmt.Errorf("sleep: %w", err)
	}
	select {
	case <-time.After(d):
		return starlark.None, nil
	case <-c.expired:
		return nil, errExpired
	}
}

// catch stands in for try, which Starlark does not have. It cannot catch the time limit.
func (c *invocation) catch() (starlark.Value, error) {
	if len(c.args) == 0 {
		return nil, errors.New("catch: give a function and its arguments, like catch(get, address)")
	}
	if _, callable := c.args[0].(starlark.Callable); !callable {
		return nil, errors.New("catch: the first argument must be a function: write catch(get, address), not catch(get(address))")
	}
	v, err := starlark.Call(c.thread, c.args[0], c.args[1:], c.kwargs)
	select {
	case <-c.expired:
		return nil, errExpired
	default:
	}
	if err != nil {
		return starlark.Tuple{starlark.None, starlark.String(err.Error())}, nil
	}
	return starlark.Tuple{v, starlark.None}, nil
}
