package workflows

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newTasks(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tasks",
		Short: "List, run and test tasks",
		Long: `List the tasks of this node and of everything mounted on it. A task is a Starlark script that
runs with its author's rights: on request, on a schedule, or for each event, alert or queue
message.

Tasks are contexts below /tasks. Use "banyan create", "set" and "remove", or settings files.
In the commands below, TASK is a path, or a name below /tasks.`,
		Example: `  banyan tasks test lights.star
  banyan create /tasks/lights task 'schedule=0 22 * * *' --stdin script < lights.star
  banyan tasks run lights
  banyan tasks runs lights`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return listTasks(c, cmd) },
	}
	cmd.AddCommand(newTasksRun(c), newTasksRuns(c), newTasksCancel(c), newTasksTest(c))
	return cmd
}

func listTasks(c *cli.Invocation, cmd *cobra.Command) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	found, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"task"}}, cli.PageSize)
	if err != nil {
		return err
	}
	t := &cli.Table{}
	t.Add("TASK", "STATE", "RUNNING", "WAITING", "LAST RUN", "NEXT RUN", "PROBLEM")
	for _, entry := range found.GetEntries() {
		info, err := cli.Ask(ctx, client, "describe", model.Address{}, client.Trees.Describe, &apiv1.DescribeRequest{Path: entry.GetPath()})
		if model.KindOf(err) == model.KindNotFound {
			continue
		} else if err != nil {
			return err
		}
		texts := map[string]string{}
		form := map[string]any{"path": info.GetPath(), "stale": info.GetStale() != ""}
		for _, v := range info.GetVariables() {
			r := v.GetReading()
			texts[r.GetName()] = cli.CellText(r.GetType(), r.GetValue())
			form[r.GetName()] = cli.ValueJSON(r.GetType(), r.GetValue())
		}
		if info.GetStale() != "" {
			texts = map[string]string{"state": "stale"}
		}
		t.Add(info.GetPath(), texts["state"], texts["running"], texts["waiting"], texts["last_run"], texts["next_run"], texts["problem"])
		if c.JSON {
			if err := c.PrintJSON(form); err != nil {
				return err
			}
		}
	}
	if found.GetNext() != "" {
		c.Note("these are the first %d of %d tasks; `banyan find --kind task` lists all", cli.PageSize, found.GetTotal())
	}
	switch {
	case c.JSON:
		return nil
	case len(found.GetEntries()) == 0:
		return c.Printf("there are no tasks\n")
	}
	return t.Write(c.Out)
}

func taskPath(cmd *cobra.Command, name string) (model.Path, error) {
	if !strings.HasPrefix(name, "/") {
		name = "/tasks/" + name
	}
	return cli.ParsePath(cmd, []string{name})
}

// callTask calls a function of a task, and returns its results in their JSON form.
func callTask(c *cli.Invocation, cmd *cobra.Command, task, function string, texts map[string]string) (map[string]any, error) {
	path, err := taskPath(cmd, task)
	if err != nil {
		return nil, err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer stop()
	answer, err := client.Call(ctx, model.Address{Path: path, Name: function}, cli.Named{Texts: texts})
	results := map[string]any{}
	for _, r := range answer.GetResults() {
		results[r.GetName()] = r.GetValue().AsInterface()
	}
	return results, err
}

// taskInput reads the optional argument INPUT.
func taskInput(c *cli.Invocation, args []string) (map[string]string, error) {
	texts := map[string]string{}
	if len(args) < 2 {
		return texts, nil
	}
	texts["input"] = args[1]
	if args[1] != "-" {
		return texts, nil
	}
	var err error
	texts["input"], err = c.ReadInput()
	return texts, err
}

// printRun prints the output and the result of a run, and returns an error unless it has succeeded.
func printRun(c *cli.Invocation, results map[string]any) error {
	text := func(name string) string { s, _ := results[name].(string); return s }
	result := text("result")
	what := strings.TrimSpace("run " + text("run"))
	status := text("status")
	if text("run") == "" {
		what = "test"
	}
	if c.JSON {
		delete(results, "result")
		if json.Valid([]byte(result)) {
			results["result"] = json.RawMessage(result)
		}
		if err := c.PrintJSON(results); err != nil {
			return err
		}
	} else {
		for line := range strings.Lines(text("output") + result) {
			if err := c.Printf("%s\n", cli.Clean(strings.TrimSuffix(line, "\n"))); err != nil {
				return err
			}
		}
	}
	switch status {
	case "ok":
		c.Note("%s: ok in %s", cli.Clean(what), cli.Clean(text("duration")))
		return nil
	case "waiting", "running":
		c.Note("%s: %s", cli.Clean(what), status)
		return errStillRunning
	}
	return fmt.Errorf("%s: %s: %s", what, status, text("error"))
}

var errStillRunning error = cli.EndedWith{Code: cli.ExitQueued}

func newTasksRun(c *cli.Invocation) *cobra.Command {
	var async bool
	cmd := &cobra.Command{
		Use:   "run TASK [INPUT]",
		Short: "Run a task now",
		Long: `Run a task with its author's rights, wait for the end, and print its output and result. INPUT
is JSON or other text; - reads it from standard input. The exit code is 1 if the run failed,
and 6 if it is still going on at --timeout.`,
		Example:           "  banyan tasks run lights\n  banyan tasks run /sites/berlin/tasks/setback '{\"to\": 17}' --async",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			texts, err := taskInput(c, args)
			if err != nil {
				return err
			}
			texts["async"] = strconv.FormatBool(async)
			results, err := callTask(c, cmd, args[0], "run", texts)
			if err != nil {
				return err
			}
			if err := printRun(c, results); !async || !errors.Is(err, errStillRunning) {
				return err
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&async, "async", false, "return as soon as the run is stored")
	return cmd
}

func newTasksRuns(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "runs TASK [RUN]",
		Short: "List the runs of a task, or show one",
		Long: `List the stored runs of a task, newest first. With RUN, print that run's output and result,
and exit as "banyan tasks run" would. Only the run's author and administrators may see them.`,
		Example:           "  banyan tasks runs lights\n  banyan tasks runs lights 12",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				path, err := taskPath(cmd, args[0])
				if err != nil {
					return err
				}
				return c.ListAt(cmd, path, "runs", "runs", "there are no runs", "run", "status", "trigger", "attempts", "time", "duration", "by", "error")
			}
			results, err := callTask(c, cmd, args[0], "log", map[string]string{"run": args[1]})
			if err != nil {
				return err
			}
			if input, _ := results["input"].(string); input != "" && !c.JSON {
				c.Note("input: %s", cli.Clean(input))
			}
			return printRun(c, results)
		},
	}
}

func newTasksCancel(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:               "cancel TASK RUN",
		Short:             "Cancel a run",
		Long:              "Cancel a waiting run, or stop a running one. What the script has already done stays done.",
		Example:           "  banyan tasks cancel lights 12",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := callTask(c, cmd, args[0], "cancel", map[string]string{"run": args[1]}); err != nil {
				return err
			}
			return c.PrintDone("canceled run "+cli.Clean(args[1]), cli.DoneJSON{Mirrored: true})
		},
	}
}

func newTasksTest(c *cli.Invocation) *cobra.Command {
	var task string
	var live bool
	cmd := &cobra.Command{
		Use:   "test FILE [INPUT]",
		Short: "Test a script without saving it",
		Long: `Run the script in FILE on the node, with your rights. It reads real values, but set, call, put
and emit are only checked and printed, unless you give --live. INPUT is JSON or other text.
Either argument can be - for standard input.

It needs the right configure on /system and /tasks, or with --task only on that task.`,
		Example: "  banyan tasks test lights.star\n  banyan tasks test setback.star '{\"to\": 17}' --task /sites/berlin/tasks/setback --live",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := c.ReadFile(args[0])
			if known := (*model.Error)(nil); errors.As(err, &known) {
				known.Remedy = "name a file with a Starlark script"
			}
			if err != nil {
				return err
			}
			texts, err := taskInput(c, args)
			if err != nil {
				return err
			}
			if texts["script"], err = scriptText(source); err != nil {
				return err
			}
			texts["live"] = strconv.FormatBool(live)
			path, function := task, "test"
			if task == "" {
				path, function = "/system", "test_task"
			}
			results, err := callTask(c, cmd, path, function, texts)
			if err != nil {
				return err
			}
			return printRun(c, results)
		},
	}
	cmd.Flags().StringVar(&task, "task", "", "test on the node and with the limits of this `TASK`")
	cmd.Flags().BoolVar(&live, "live", false, "really carry out what the script changes")
	return cmd
}

func scriptText(source []byte) (string, error) {
	text, ok := charset.Decode(string(source), charset.UTF8)
	if !ok || strings.Contains(text, "\x00") {
		return "", &model.Error{Kind: model.KindInvalid, Detail: "the script is not UTF-8 text", Remedy: "save it as UTF-8"}
	}
	return text, nil
}
