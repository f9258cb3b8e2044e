package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	slowBytesPerSecond = 500_000
	writeInterval      = 5 * time.Second
)

// A member of the crowd runs for ever, and calls progress whenever it has read or written records.
type member func(progress func())

// startCrowd starts the kinds of clients in turn. Each counts as one record when it first makes progress in a round.
// Idle consumers have nothing more to read, so they repeat that they have caught up.
func startCrowd(m *meter) {
	values := events()
	replaying := replay()
	slow := replay(kgo.Dialer(dialSlowly))
	greedy := replay(kgo.FetchMaxPartitionBytes(50 << 20))
	kinds := []member{replaying, replaying, replaying, slow, slow, greedy, idle, idle, writeMegabytes, writeTable(values)}
	for i := range *crowd {
		counted := -1
		go kinds[i%len(kinds)](func() {
			m.Lock()
			defer m.Unlock()
			if counted < m.round {
				counted = m.round
				m.records++
			}
		})
		time.Sleep(5 * time.Millisecond)
	}
}

// replay reads the topic from its start, over and over.
func replay(options ...kgo.Opt) member {
	return func(progress func()) {
		for {
			client := connect(append([]kgo.Opt{kgo.ConsumeTopics(*topic)}, options...)...)
			for left := *read; left > 0; progress() {
				left -= poll(client)
			}
			client.Close()
		}
	}
}

// idle reads the last record of each partition, and then waits for more.
func idle(progress func()) {
	client := connect(kgo.ConsumeTopics(*topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd().Relative(-1)))
	poll(client)
	go func() {
		for range time.Tick(time.Second) {
			progress()
		}
	}()
	for {
		poll(client)
	}
}

// poll waits for records and returns their number. Like an application, it leaves errors to the client's retries.
func poll(client *kgo.Client) int {
	for {
		if count := client.PollFetches(ctx).NumRecords(); count > 0 {
			return count
		}
	}
}

func writeMegabytes(progress func()) {
	client, value := connect(), make([]byte, 999_000)
	for range time.Tick(writeInterval) {
		check(client.ProduceSync(ctx, &kgo.Record{Topic: *topic + "-large", Value: value}).FirstErr())
		progress()
	}
}

func writeTable(values [][]byte) member {
	return func(progress func()) {
		client := connect(kgo.ProducerBatchCompression(kgo.ZstdCompression()))
		for at := range time.Tick(writeInterval) {
			records := make([]*kgo.Record, 1000)
			for i := range records {
				records[i] = &kgo.Record{Topic: *topic + "-table", Key: fmt.Append(nil, at.UnixMicro(), i), Value: values[i]}
			}
			check(client.ProduceSync(ctx, records...).FirstErr())
			progress()
		}
	}
}

type slowConn struct{ net.Conn }

func (c slowConn) Read(into []byte) (int, error) {
	count, err := c.Conn.Read(into)
	time.Sleep(time.Duration(count) * time.Second / slowBytesPerSecond)
	return count, err
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	return (&tls.Dialer{Config: trust()}).DialContext(ctx, network, address)
}

func dialSlowly(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return slowConn{conn}, nil
}
