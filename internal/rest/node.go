package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Node describes this node.
type Node struct {
	Name      string `json:"name" example:"berlin" doc:"The node's name."`
	ID        string `json:"id" doc:"The fingerprint of its first root certificate, 64 hexadecimal digits."`
	Version   string `json:"version,omitempty" doc:"The program's version. This and the following fields require the view right on /system."`
	Epoch     string `json:"epoch,omitempty" example:"7-0123456789abcdef" doc:"The node's current epoch."`
	Started   string `json:"started,omitempty" format:"date-time" doc:"When it began."`
	Contexts  int64  `json:"contexts,omitempty" doc:"How many contexts its tree has, mounted ones included."`
	ProcessID int64  `json:"process_id,omitempty" doc:"The process ID."`
}

type nodeAnswer struct{ Body Node }

// addNode registers the public operation that describes the node.
func (h *Handler) addNode() {
	register(h, operation{
		id: "getNode", tag: "node", method: http.MethodGet, path: "/node", summary: "Get information about this node",
		description: "The name and ID are public. The other fields require the view right on /system.",
	}, func(ctx context.Context, _ *struct{}) (*nodeAnswer, error) {
		info, err := h.cfg.Core.Info(ctx, &apiv1.InfoRequest{})
		if err != nil {
			return nil, err
		}
		return &nodeAnswer{Node{
			Name: info.GetName(), ID: info.GetId(), Version: info.GetVersion(), Epoch: info.GetEpoch(), Started: info.GetStarted(),
			Contexts: info.GetContexts(), ProcessID: info.GetProcessId(),
		}}, nil
	})
}
