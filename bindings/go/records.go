package holdfast

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"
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
	// Headers has the last value of each header. [Client.RecordsWithHeaders] also returns the others.
	Headers map[string][]byte
	// DecodedKey and DecodedValue are JSON text, if they have a schema in the registry.
	DecodedKey, DecodedValue string
}

// String shows the key, the value and the headers as quoted text.
func (r Record) String() string {
	return fmt.Sprintf("%s-%d@%d key=%q value=%q headers=%q", r.Topic, r.Partition, r.Offset, r.Key, r.Value, r.Headers)
}

// Header is one header of a record. Several headers may have the same key.
type Header struct {
	Key   string
	Value []byte
}

// RecordWithHeaders is a record with all its headers in their order.
type RecordWithHeaders struct {
	Record
	HeaderList []Header
}

// String is like [Record.String], with all headers.
func (r RecordWithHeaders) String() string {
	return fmt.Sprintf("%s-%d@%d key=%q value=%q headers=%q", r.Topic, r.Partition, r.Offset, r.Key, r.Value, r.HeaderList)
}

type wireBytes struct {
	Base64 []byte `json:"base64"`
}

// packedRecords has records in the packed form of the control protocol.
type packedRecords []byte

// all yields each record with its list of headers.
func (p packedRecords) all() iter.Seq2[Record, []Header] {
	return func(yield func(Record, []Header) bool) {
		for rest := p; len(rest) > 0; {
			if !yield(rest.readRecord()) {
				return
			}
		}
	}
}

func (p packedRecords) records() []Record {
	var records []Record
	for record := range p.all() {
		records = append(records, record)
	}
	return records
}

func (p *packedRecords) readRecord() (r Record, headers []Header) {
	r.Partition, r.Offset, r.Timestamp = p.readInt32(), p.readInt64(), time.UnixMilli(p.readInt64())
	headerCount := p.readInt32()
	r.Topic, r.Key, r.Value = string(p.readField()), p.readField(), p.readField()
	r.DecodedKey, r.DecodedValue = string(p.readField()), string(p.readField())
	r.Headers = make(map[string][]byte, headerCount)
	for range headerCount {
		header := Header{string(p.readField()), p.readField()}
		headers = append(headers, header)
		r.Headers[header.Key] = header.Value
	}
	return r, headers
}

func (p *packedRecords) readInt32() int { return int(int32(binary.BigEndian.Uint32(p.read(4)))) }

func (p *packedRecords) readInt64() int64 { return int64(binary.BigEndian.Uint64(p.read(8))) }

func (p *packedRecords) readField() []byte {
	if length := p.readInt32(); length >= 0 {
		return p.read(length)
	}
	return nil
}

// read limits the capacity of its result, so that appending to one field cannot overwrite the next.
func (p *packedRecords) read(length int) []byte {
	bytes := (*p)[:length:length]
	*p = (*p)[length:]
	return bytes
}

func encodeRecords(records []NewRecord) []Fields {
	encoded := make([]Fields, len(records))
	for i, record := range records {
		encoded[i] = record.encode(nil)
	}
	return encoded
}

// encode returns the record with its own headers, sorted by key, and then more.
func (r NewRecord) encode(more []Header) Fields {
	var own []Header
	for key, value := range r.Headers {
		own = append(own, Header{key, value})
	}
	slices.SortFunc(own, func(a, b Header) int { return strings.Compare(a.Key, b.Key) })
	headers := []Fields{}
	for _, header := range append(own, more...) {
		headers = append(headers, Fields{"key": header.Key, "value": encodeBytes(header.Value)})
	}
	encoded := Fields{"key": encodeBytes(r.Key), "value": encodeBytes(r.Value), "headers": headers, "partition": r.Partition}
	if !r.Timestamp.IsZero() {
		encoded["timestamp"] = r.Timestamp.UnixMilli()
	}
	return encoded
}

func encodeBytes(bytes []byte) any {
	if bytes == nil {
		return nil
	}
	return wireBytes{bytes}
}
