package holdfast

// Client has the methods that clusters and namespaces share.
type Client struct{ remote }

// Topic is a topic to create. By default, it has one partition and up to three replicas.
// Name may have the short form "orders:3" (3 partitions) or "orders:3:2" (and 2 replicas).
type Topic struct {
	Name              string            `json:"name"`
	Partitions        int               `json:"partitions,omitempty"`
	ReplicationFactor int               `json:"replicationFactor,omitempty"`
	Configs           map[string]string `json:"configs,omitempty"`
}

// CreateTopic creates a topic, and waits until its replicas are in sync.
func (c Client) CreateTopic(topic Topic) {
	c.t.Helper()
	must[any](c.remote, "createTopic", Fields{"topic": topic})
}

// DeleteTopic deletes a topic, and waits until the brokers have stopped serving it.
func (c Client) DeleteTopic(topic string) {
	c.t.Helper()
	must[any](c.remote, "deleteTopic", Fields{"topic": topic})
}

// ConfigureGroup sets configs of a group, such as "share.auto.offset.reset". The group need not exist yet.
func (c Client) ConfigureGroup(group string, configs map[string]string) {
	c.t.Helper()
	must[any](c.remote, "configureGroup", Fields{"group": group, "configs": configs})
}

// Produce writes records with acks=all, and returns their positions in the same order.
func (c Client) Produce(topic string, records ...NewRecord) []Position {
	c.t.Helper()
	return c.produce(topic, nil, records, nil)
}

// ProduceWith is Produce with the options "transaction" ("commit" or "abort"), "schema" and "keySchema".
func (c Client) ProduceWith(topic string, options Fields, records ...NewRecord) []Position {
	c.t.Helper()
	return c.produce(topic, options, records, nil)
}

// ProduceWithHeaders writes one record and appends these headers, whose keys may repeat, to its own.
func (c Client) ProduceWithHeaders(topic string, record NewRecord, headers ...Header) Position {
	c.t.Helper()
	return c.produce(topic, nil, []NewRecord{record}, headers)[0]
}

func (c Client) produce(topic string, options Fields, records []NewRecord, headers []Header) []Position {
	c.t.Helper()
	packed, err := packRecords(records, headers)
	c.check(err)
	params := merged(options, Fields{"topic": topic, "records": packed, "packed": "attached"})
	return must[packedRecords](c.remote, "produce", params).positions()
}

// Records returns the records of a topic, ordered by partition and offset.
// The options are "partition", "from" and "isolation".
func (c Client) Records(topic string, options ...Fields) []Record {
	c.t.Helper()
	return c.packedRecords(topic, options).records()
}

// RecordsWithHeaders is like [Client.Records], and also returns repeated headers.
func (c Client) RecordsWithHeaders(topic string, options ...Fields) []RecordWithHeaders {
	c.t.Helper()
	var records []RecordWithHeaders
	for record, headers := range c.packedRecords(topic, options).all() {
		records = append(records, RecordWithHeaders{record, headers})
	}
	return records
}

func (c Client) packedRecords(topic string, options []Fields) packedRecords {
	c.t.Helper()
	return must[packedRecords](c.remote, "records", merged(Fields{"topic": topic, "packed": "attached"}, merged(options...)))
}

// WaitForRecord waits for the first record that where accepts, or for any record if where is nil.
// The options are "partition" and "timeoutMs" (default: 15,000).
func (c Client) WaitForRecord(topic string, where func(Record) bool, options ...Fields) Record {
	c.t.Helper()
	var found packedRecords
	params := Fields{"event": "record", "topic": topic, "where": whereParam(where), "packed": "attached"}
	c.check(c.call(c.ctx, "waitFor", merged(params, merged(options...)), &found, where))
	return found.records()[0]
}

// WaitForRecords is like [Client.WaitForRecord], but waits for count records. They are ordered by partition and offset.
func (c Client) WaitForRecords(topic string, count int, where func(Record) bool, options ...Fields) []Record {
	c.t.Helper()
	var found packedRecords
	params := Fields{"event": "records", "topic": topic, "count": count, "where": whereParam(where), "packed": "attached"}
	c.check(c.call(c.ctx, "waitFor", merged(params, merged(options...)), &found, where))
	return found.records()
}

func whereParam(where func(Record) bool) any {
	if where == nil {
		return false
	}
	return "batch"
}

// WaitFor waits for the condition "caught-up", "group", "leader", "isr" or "hw".
// The match may include "timeoutMs" (default: 15,000).
func (c Client) WaitFor(event string, match Fields) Fields {
	c.t.Helper()
	return must[Fields](c.remote, "waitFor", merged(match, Fields{"event": event}))
}

// Why explains why a consumer group has not received a record.
func (c Client) Why(topic string, at Position, group string) Fields {
	c.t.Helper()
	return must[Fields](c.remote, "why", Fields{"topic": topic, "partition": at.Partition, "offset": at.Offset, "group": group})
}

// Namespace has topics and groups with a common prefix. Its methods accept names without the prefix.
type Namespace struct{ Client }

// Name returns the full name of a topic or a group.
func (n Namespace) Name(name string) string {
	n.t.Helper()
	return must[string](n.remote, "topic", Fields{"name": name})
}

// Reset deletes the topics and groups.
func (n Namespace) Reset() {
	n.t.Helper()
	must[any](n.remote, "reset", nil)
}
