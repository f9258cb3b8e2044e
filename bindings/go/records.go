package holdfast

import (
	"fmt"
	"time"
)

// NewRecord is a record to produce. A nil Value is a tombstone.
type NewRecord struct {
	Key, Value []byte
	Headers    map[string][]byte
	// Partition defaults to the hash of the key, or to 0 without a key.
	Partition *int
	// Timestamp defaults to now.
	Timestamp time.Time
}

// Text returns a record with this value.
func Text(value string) NewRecord { return NewRecord{Value: []byte(value)} }

// Position is the place of a record in its topic.
type Position struct {
	Partition int
	Offset    int64
}

// Record is a record read from a topic.
type Record struct {
	Position
	Topic      string
	Timestamp  time.Time
	Key, Value []byte
	Headers    map[string][]byte
	// DecodedKey and DecodedValue are JSON text, if they have a schema in the registry.
	DecodedKey, DecodedValue string
}

// String shows the key, the value and the headers as quoted text.
func (r Record) String() string {
	return fmt.Sprintf("%s-%d@%d key=%q value=%q headers=%q", r.Topic, r.Partition, r.Offset, r.Key, r.Value, r.Headers)
}

type wireBytes struct {
	Base64 []byte `json:"base64"`
}

type wireRecord struct {
	Position
	Topic      string
	Timestamp  int64
	Key, Value wireBytes
	Headers    map[string]wireBytes

	DecodedKey, DecodedValue string
}

func (w wireRecord) decode() Record {
	headers := make(map[string][]byte, len(w.Headers))
	for name, value := range w.Headers {
		headers[name] = value.Base64
	}
	return Record{w.Position, w.Topic, time.UnixMilli(w.Timestamp), w.Key.Base64, w.Value.Base64, headers, w.DecodedKey, w.DecodedValue}
}

func encodeRecords(records []NewRecord) []Fields {
	encoded := make([]Fields, len(records))
	for i, r := range records {
		headers := Fields{}
		for name, value := range r.Headers {
			headers[name] = encodeBytes(value)
		}
		encoded[i] = Fields{"key": encodeBytes(r.Key), "value": encodeBytes(r.Value), "headers": headers, "partition": r.Partition}
		if !r.Timestamp.IsZero() {
			encoded[i]["timestamp"] = r.Timestamp.UnixMilli()
		}
	}
	return encoded
}

func encodeBytes(bytes []byte) any {
	if bytes == nil {
		return nil
	}
	return wireBytes{bytes}
}
