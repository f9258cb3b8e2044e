package holdfast

import "time"

// OAuth starts a token issuer, and makes clients log in with its tokens.
func OAuth() Option { return With("secure", "oauth") }

// Token returns a token of the cluster's issuer, as in Token(Fields{"user": "alice", "problem": "expired-token"}).
func (c *Cluster) Token(options Fields) string {
	c.t.Helper()
	return must[string](c.remote, "token", options)
}

// LoginWith is like [Cluster.Login], with options such as Fields{"user": "alice", "lifetimeSeconds": 5}.
// The settings include bootstrap.servers.
func (c *Cluster) LoginWith(options Fields) map[string]string {
	c.t.Helper()
	login := must[struct {
		BootstrapServers string
		Librdkafka       map[string]string
	}](c.remote, "login", options)
	login.Librdkafka["bootstrap.servers"] = login.BootstrapServers
	return login.Librdkafka
}

// RotateIssuerKey makes the issuer sign with a new key. With retire, it stops publishing its earlier keys.
func (c *Cluster) RotateIssuerKey(retire bool) {
	c.t.Helper()
	must[any](c.remote, "rotateIssuerKey", Fields{"retire": retire})
}

// IssuerDown makes the issuer close all connections.
func (c *Cluster) IssuerDown() Fault {
	c.t.Helper()
	return c.Fault(Fields{"type": "issuer-down"})
}

// SlowIssuer delays the issuer's responses.
func (c *Cluster) SlowIssuer(delay time.Duration) Fault {
	c.t.Helper()
	return c.Fault(Fields{"type": "slow-issuer", "ms": delay.Milliseconds()})
}
