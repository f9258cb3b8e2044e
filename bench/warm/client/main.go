// A light client for the benchmarks: franz-go with its defaults, but without compression and linger.
// For each line on standard input, it prints what it has counted since the previous one, as JSON.
// It exits at the end of the input, or if a record fails.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

var (
	servers = flag.String("servers", "", "bootstrap servers")
	topic   = flag.String("topic", "", "the topic")
	size    = flag.Int("bytes", 1000, "size of a value")
	keyed   = flag.Bool("keyed", false, "give each record another key")
	rate    = flag.Int("rate", 0, "records a second; 0 is as many as possible")
	fill    = flag.Int("fill", 0, "write this many records to the partitions in turn, and exit")
	read    = flag.Int("read", 0, "read this many records from the start, over and over")

	ca            = flag.String("ca", "", "file with the certificate to trust; turns on TLS, and a login with $LOGIN (USER:PASSWORD)")
	codec         = flag.String("events", "", "write JSON events with this codec")
	batchBytes    = flag.Int("batch", 1000012, "maximum size of a batch")
	producers     = flag.Int("producers", 1, "number of producers")
	transactional = flag.Bool("transactions", false, "write each record in its own transaction")
	groups        = flag.Int("groups", 0, "number of groups that read what is written")
	share         = flag.Int("share", 0, "read with this many members of a share group")
	crowd         = flag.Int("crowd", 0, "run this many clients of all kinds; the line \"round\" begins a round")

	ctx    = context.Background()
	codecs = map[string]kgo.CompressionCodec{"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(), "none": kgo.NoCompression()}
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
	round     int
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

func (m *meter) take(beginsRound bool) counts {
	m.Lock()
	if beginsRound {
		m.round++
	}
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

var trust = sync.OnceValue(func() *tls.Config {
	pem, err := os.ReadFile(*ca)
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &tls.Config{RootCAs: roots}
})

func connect(options ...kgo.Opt) *kgo.Client {
	common := []kgo.Opt{kgo.SeedBrokers(strings.Split(*servers, ",")...), kgo.DefaultProduceTopic(*topic),
		kgo.ProducerBatchCompression(codecs[*codec]), kgo.ProducerBatchMaxBytes(int32(*batchBytes)),
		kgo.ProducerLinger(0), kgo.DisableClientMetrics()}
	if *ca != "" {
		user, password, _ := strings.Cut(os.Getenv("LOGIN"), ":")
		common = append(common, kgo.Dialer(dial), kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	}
	client, err := kgo.NewClient(append(common, options...)...)
	check(err)
	return client
}

var recordValues = sync.OnceValue(func() [][]byte {
	if *codec != "" {
		return events()
	}
	value := make([]byte, *size)
	rand.Read(value)
	return [][]byte{value}
})

func newRecord(n int) *kgo.Record {
	values := recordValues()
	record := &kgo.Record{Value: values[n%len(values)]}
	if *keyed {
		record.Key = strconv.AppendInt(nil, int64(n), 10)
	}
	return record
}

func fillTopic() {
	client := connect(kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	for n := range *fill {
		client.Produce(ctx, newRecord(n), func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
}

// produce writes this producer's part of the records. Together, all producers keep to the rate.
func produce(m *meter, id int) {
	client, start := connect(), time.Now()
	for n := id; ; n += *producers {
		if *rate > 0 {
			time.Sleep(time.Until(start.Add(time.Duration(n) * time.Second / time.Duration(*rate))))
		}
		sent := time.Now()
		client.Produce(ctx, newRecord(n), func(_ *kgo.Record, err error) {
			check(err)
			m.onAcknowledged(sent)
		})
	}
}

func transact(m *meter, id int) {
	client := connect(kgo.TransactionalID(fmt.Sprint(*topic, "-", id)))
	for n := id; ; n += *producers {
		began := time.Now()
		check(client.BeginTransaction())
		check(client.ProduceSync(ctx, newRecord(n)).FirstErr())
		check(client.EndTransaction(ctx, kgo.TryCommit))
		m.onAcknowledged(began)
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
	case *crowd > 0:
		go startCrowd(m)
	case *share > 0:
		for range *share {
			go work(m)
		}
	case *transactional:
		for id := range *producers {
			go transact(m, id)
		}
	case *read > 0:
		go consume(m)
	default:
		for id := range *producers {
			go produce(m, id)
		}
	}
	for group := range *groups {
		go follow(group)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(m.take(input.Text() == "round")))
	}
}
