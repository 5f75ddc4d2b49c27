package mqtt

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestLineProtocolAtTheBroker(t *testing.T) {
	needs.Time(t)
	s := single(t, "payload_formats=agents/#=influx")
	agent := s.connect(s.user("agent", topics+"/agents/a operate"))
	agent.publish("agents/a", fmt.Sprintf("cpu,core=0 idle=97.5 %d\ncpu,core=1 idle=12i\n", time.Now().UnixNano()))
	s.await(topics+"/agents/a/series/cpu.core-0:idle", "97.5", "good")
	s.await(topics+"/agents/a/series/cpu.core-1:idle", "12", "good")
}
