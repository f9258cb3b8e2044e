package holdfast

import (
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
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

// packedRecords has records in the packed form of the control protocol.
type packedRecords []byte

const (
	// emptyRecordBytes is the size of a packed record's numbers and five lengths.
	emptyRecordBytes = 44
	positionBytes    = 12
	// unset is the partition or timestamp with which a new record gets the default.
	unset = -1
)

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

// positions reads the result of produce.
func (p packedRecords) positions() []Position {
	positions := make([]Position, len(p)/positionBytes)
	for i := range positions {
		positions[i] = Position{p.readInt32(), p.readInt64()}
	}
	return positions
}

// packRecords gives each record its own headers, sorted by key, and then more.
func packRecords(records []NewRecord, more []Header) (packedRecords, error) {
	size := 0
	for _, r := range records {
		size += emptyRecordBytes + len(r.Key) + len(r.Value)
	}
	p := make(packedRecords, 0, size)
	for i, r := range records {
		partition, timestamp := unset, int64(unset)
		if r.Partition != nil {
			if partition = *r.Partition; partition < 0 || partition > math.MaxInt32 {
				return nil, invalidField(i, "partition", partition, "a partition number")
			}
		}
		if !r.Timestamp.IsZero() {
			if timestamp = r.Timestamp.UnixMilli(); timestamp < 0 {
				return nil, invalidField(i, "timestamp", timestamp, "a time in ms since 1970")
			}
		}
		p.writeInt32(partition)
		p.writeInt64(0)
		p.writeInt64(timestamp)
		p.writeInt32(len(r.Headers) + len(more))
		p.writeFields(nil, r.Key, r.Value, nil, nil)
		for _, key := range slices.Sorted(maps.Keys(r.Headers)) {
			p.writeFields([]byte(key), r.Headers[key])
		}
		for _, header := range more {
			p.writeFields([]byte(header.Key), header.Value)
		}
	}
	return p, nil
}

func invalidField(index int, name string, value any, allowed string) error {
	return &Error{"INVALID_ARGUMENT", fmt.Sprintf("`records[%d].%s` is %v, but must be %s.", index, name, value, allowed)}
}

func (p *packedRecords) writeInt32(value int) { *p = binary.BigEndian.AppendUint32(*p, uint32(value)) }

func (p *packedRecords) writeInt64(value int64) {
	*p = binary.BigEndian.AppendUint64(*p, uint64(value))
}

func (p *packedRecords) writeFields(fields ...[]byte) {
	for _, field := range fields {
		if field == nil {
			p.writeInt32(-1)
		} else {
			p.writeInt32(len(field))
			*p = append(*p, field...)
		}
	}
}
