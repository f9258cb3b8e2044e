package holdfast

import "time"

// Hold is an active hold.
type Hold struct{ remote }

// RequestedPartition is a partition that a request names.
type RequestedPartition struct {
	Topic     string
	Partition int
	// Offset is the one that the request commits or fetches, and 0 for other APIs.
	Offset int64
}

// HeldRequest is a request that its broker has received but not handled. A field that its API lacks
// has the zero value. Only the first decision counts, and takes effect once the earlier requests on
// the same connection are decided.
type HeldRequest struct {
	remote
	// API is Kafka's name for the request, such as "Produce".
	API     string
	Version int
	Broker  int
	// Connection is the number of the client's connection, which is unique in the cluster.
	Connection      int
	ClientID        string
	Group           string
	MemberID        string
	TransactionalID string
	// Acks is -1 for all.
	Acks       int
	Partitions []RequestedPartition
	// Records are those of a Produce request. Their Offset is -1, because they are not appended yet.
	Records []Record
}

// Hold makes the brokers keep these requests of clients, until the test decides about each.
func (c *Cluster) Hold(requests Requests) Hold {
	c.t.Helper()
	return Hold{c.open("hold", requests.with(nil))}
}

// Next returns the next held request in order of arrival, waiting up to 15 s.
func (h Hold) Next() HeldRequest {
	h.t.Helper()
	return h.NextWithin(15 * time.Second)
}

// NextWithin is Next with another timeout.
func (h Hold) NextWithin(timeout time.Duration) HeldRequest {
	h.t.Helper()
	var held struct {
		HeldRequest
		Handle string
		Packed packedRecords `json:"records"`
	}
	h.check(h.Call("next", Fields{"timeoutMs": timeout.Milliseconds(), "packed": true}, &held))
	held.remote = h.other(held.Handle)
	held.Records = held.Packed.records()
	return held.HeldRequest
}

// End stops holding, and releases the requests that are still held. Further calls do nothing.
func (h Hold) End() {
	h.t.Helper()
	must[any](h.remote, "end", nil)
}

// State returns "held", "released", "failed" or "dropped". A request is also dropped if its connection closes.
func (r HeldRequest) State() string {
	r.t.Helper()
	return must[string](r.remote, "state", nil)
}

// Release lets the broker handle the request.
func (r HeldRequest) Release() {
	r.t.Helper()
	must[any](r.remote, "release", nil)
}

// Fail responds with one of Kafka's errors instead. If the hold has a topic, only that topic's part fails.
func (r HeldRequest) Fail(kafkaError string) {
	r.t.Helper()
	must[any](r.remote, "fail", Fields{"error": kafkaError})
}

// Drop closes the client's connection without handling the request or those behind it.
func (r HeldRequest) Drop() {
	r.t.Helper()
	must[any](r.remote, "drop", nil)
}
