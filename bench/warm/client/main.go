// A light client for the benchmarks: franz-go with its defaults, but without compression and linger.
// For each line on standard input, it prints what it has counted since the previous one, as JSON.
// It exits at the end of the input, or if a record fails.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	servers = flag.String("servers", "", "bootstrap servers")
	topic   = flag.String("topic", "", "the topic")
	size    = flag.Int("bytes", 1000, "size of a value")
	keyed   = flag.Bool("keyed", false, "give each record another key")
	rate    = flag.Int("rate", 0, "records a second; 0 is as many as possible")
	fill    = flag.Int("fill", 0, "write this many records to the partitions in turn, and exit")
	read    = flag.Int("read", 0, "read this many records from the start, over and over")

	ctx = context.Background()
)

type counts struct {
	Records int     `json:"records"`
	P50Ms   float64 `json:"p50Ms"`
	P99Ms   float64 `json:"p99Ms"`
	// The longest time without an acknowledgement.
	StallMs float64 `json:"stallMs"`
}

type meter struct {
	sync.Mutex
	records   int
	latencies []time.Duration
	lastAck   time.Time
	stall     time.Duration
}

func (m *meter) onAcknowledged(sent time.Time) {
	m.Lock()
	defer m.Unlock()
	now := time.Now()
	m.records++
	m.latencies = append(m.latencies, now.Sub(sent))
	m.stall = max(m.stall, now.Sub(m.lastAck))
	m.lastAck = now
}

func (m *meter) onRead(records int) {
	m.Lock()
	defer m.Unlock()
	m.records += records
}

func (m *meter) take() counts {
	m.Lock()
	taken := counts{Records: m.records, StallMs: milliseconds(max(m.stall, time.Since(m.lastAck)))}
	latencies := m.latencies
	m.records, m.latencies, m.stall = 0, nil, 0
	m.Unlock()
	if len(latencies) == 0 {
		// Every record has waited at least this long.
		taken.P50Ms, taken.P99Ms = taken.StallMs, taken.StallMs
		return taken
	}
	slices.Sort(latencies)
	taken.P50Ms = milliseconds(latencies[len(latencies)/2])
	taken.P99Ms = milliseconds(latencies[len(latencies)*99/100])
	return taken
}

func milliseconds(duration time.Duration) float64 {
	return duration.Seconds() * 1000
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(*servers, ",")...),
		kgo.DefaultProduceTopic(*topic), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0),
		kgo.DisableClientMetrics())...)
	check(err)
	return client
}

func randomValue() []byte {
	value := make([]byte, *size)
	rand.Read(value)
	return value
}

func fillTopic() {
	client, value := connect(kgo.RecordPartitioner(kgo.RoundRobinPartitioner())), randomValue()
	for range *fill {
		client.Produce(ctx, &kgo.Record{Value: value}, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
}

func produce(m *meter) {
	client, value, start := connect(), randomValue(), time.Now()
	for n := int64(0); ; n++ {
		if *rate > 0 {
			time.Sleep(time.Until(start.Add(time.Duration(n) * time.Second / time.Duration(*rate))))
		}
		record, sent := &kgo.Record{Value: value}, time.Now()
		if *keyed {
			record.Key = strconv.AppendInt(nil, n, 10)
		}
		client.Produce(ctx, record, func(_ *kgo.Record, err error) {
			check(err)
			m.onAcknowledged(sent)
		})
	}
}

func consume(m *meter) {
	for {
		client := connect(kgo.ConsumeTopics(*topic))
		for left := *read; left > 0; {
			fetches := client.PollFetches(ctx)
			check(fetches.Err())
			left -= fetches.NumRecords()
			m.onRead(fetches.NumRecords())
		}
		// Closing may wait for a fetch at the end of the log.
		go client.Close()
	}
}

func main() {
	flag.Parse()
	m := &meter{lastAck: time.Now()}
	switch {
	case *fill > 0:
		fillTopic()
		return
	case *read > 0:
		go consume(m)
	default:
		go produce(m)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(m.take()))
	}
}
