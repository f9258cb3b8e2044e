package holdfast

import "time"

// Broker is one broker of a cluster.
type Broker struct {
	remote
	ID   int
	Host string
	Port int
}

// IsUp reports whether the broker is running and not paused.
func (b Broker) IsUp() bool {
	b.t.Helper()
	return must[bool](b.remote, "isUp", nil)
}

// Kill kills the broker, like SIGKILL. Its data is kept.
func (b Broker) Kill() {
	b.t.Helper()
	must[any](b.remote, "kill", nil)
}

// Stop shuts the broker down cleanly.
func (b Broker) Stop() {
	b.t.Helper()
	must[any](b.remote, "stop", nil)
}

// Restart starts or restarts the broker, and waits until it serves clients.
func (b Broker) Restart() {
	b.t.Helper()
	must[any](b.remote, "restart", nil)
}

// Wipe kills the broker and deletes its data.
func (b Broker) Wipe() {
	b.t.Helper()
	must[any](b.remote, "wipe", nil)
}

// Corrupt damages a log, and returns what was changed. The spec needs a "damage" and a "topic".
func (b Broker) Corrupt(spec Fields) Fields {
	b.t.Helper()
	return must[Fields](b.remote, "corrupt", spec)
}

// Pause pauses the broker, like SIGSTOP.
func (b Broker) Pause() Fault {
	b.t.Helper()
	return Fault{b.open("pause", nil)}
}

// SlowDisk delays each write and sync of the broker's disk.
func (b Broker) SlowDisk(perWrite time.Duration) Fault {
	b.t.Helper()
	return Fault{b.open("slowDisk", Fields{"msPerWrite": perWrite.Milliseconds()})}
}

// Fault is an active fault.
type Fault struct{ remote }

// Heal ends the fault. Further calls do nothing.
func (f Fault) Heal() {
	f.t.Helper()
	must[any](f.remote, "heal", nil)
}

// Requests selects the requests that a fault or a hold affects. Fields other than API match everything by default.
type Requests struct {
	// API is Kafka's name for the request, such as "Produce".
	API      string
	Topic    string
	ClientID string
	Broker   int
	// Times limits the number of affected requests: for a fault per broker, for a hold in total.
	Times int
}

func (r Requests) with(others Fields) Fields {
	return merged(others, Fields{
		"api": r.API, "topic": optional(r.Topic), "clientId": optional(r.ClientID),
		"broker": optional(r.Broker), "times": optional(r.Times),
	})
}

// Fail responds to requests with one of Kafka's errors, such as "NOT_ENOUGH_REPLICAS".
func (c *Cluster) Fail(requests Requests, kafkaError string) Fault {
	c.t.Helper()
	return c.Fault(requests.with(Fields{"type": "error", "error": kafkaError}))
}

// Delay delays the processing of requests.
func (c *Cluster) Delay(requests Requests, delay time.Duration) Fault {
	c.t.Helper()
	return c.Fault(requests.with(Fields{"type": "delay", "ms": delay.Milliseconds()}))
}

// Disconnect closes the client's connection instead of processing a request.
func (c *Cluster) Disconnect(requests Requests) Fault {
	c.t.Helper()
	return c.Fault(requests.with(Fields{"type": "reset"}))
}

// Partition partitions the network between two groups of brokers.
func (c *Cluster) Partition(a, b []int) Fault {
	c.t.Helper()
	return c.Fault(Fields{"type": "partition", "a": a, "b": b})
}

// Fault injects any fault of the embedded API.
func (c *Cluster) Fault(spec Fields) Fault {
	c.t.Helper()
	return Fault{c.open("fault", spec)}
}

// PowerLoss kills these brokers (default: all), and discards the data that they have not synced.
func (c *Cluster) PowerLoss(brokers ...int) []Fields {
	c.t.Helper()
	return must[[]Fields](c.remote, "powerLoss", Fields{"brokers": brokers})
}

// ExpireMember expires the session of the member with this member id, instance id or client id.
// It returns the member id.
func (c *Cluster) ExpireMember(group, member string) string {
	c.t.Helper()
	return must[string](c.remote, "expireMember", Fields{"group": group, "member": member})
}

// Rebalance starts a rebalance. With the consumer protocol, the members get a new epoch and keep their partitions.
func (c *Cluster) Rebalance(group string) {
	c.t.Helper()
	must[any](c.remote, "rebalance", Fields{"group": group})
}

// HealAll ends all faults and holds, starts the brokers that are down, and waits until all replicas are in sync.
func (c *Cluster) HealAll() {
	c.t.Helper()
	must[any](c.remote, "healAll", nil)
}
