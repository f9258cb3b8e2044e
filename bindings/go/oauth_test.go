package holdfast

import (
	"strings"
	"testing"
	"time"
)

func TestIssuer(t *testing.T) {
	cluster := Start(t, Brokers(1), OAuth())
	settings := cluster.LoginWith(Fields{"lifetimeSeconds": 5})
	equal(t, settings["sasl.mechanism"], "OAUTHBEARER")
	equal(t, settings["bootstrap.servers"], cluster.BootstrapServers)
	header := func() string { return strings.Split(cluster.Token(Fields{"problem": "expired-token"}), ".")[0] }
	before := header()
	cluster.RotateIssuerKey(true)
	equal(t, header() != before, true)
	cluster.IssuerDown().Heal()
	cluster.SlowIssuer(time.Second).Heal()
}
