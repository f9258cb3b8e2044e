// A test program for sarama and for franz-go's group members. test/support/exchange-client.ts
// describes its commands and output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

var (
	out  = bufio.NewWriter(os.Stdout)
	lock sync.Mutex
)

func printLine(words ...any) {
	lock.Lock()
	defer lock.Unlock()
	fmt.Fprintln(out, words...)
	out.Flush()
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func number(word string) int {
	n, err := strconv.Atoi(word)
	must(err)
	return n
}

func value(sequence, size int) string {
	text := strconv.Itoa(sequence) + " " + strings.Repeat("the same words again and again ", size/31+1)
	return text[:max(size, len(strconv.Itoa(sequence))+1)]
}

func check(partition int32, offset int64, value []byte, header string) {
	sequence, _, _ := strings.Cut(string(value), " ")
	if header != sequence {
		printLine("mixed", sequence, header)
	}
	printLine("record", partition, offset, sequence)
}

func checkMessage(record *sarama.ConsumerMessage) {
	header := ""
	for _, each := range record.Headers {
		if string(each.Key) == "sequence" {
			header = string(each.Value)
		}
	}
	check(record.Partition, record.Offset, record.Value, header)
}

func config() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Metadata.Retry.Max = 100
	config.Metadata.Retry.Backoff = 100 * time.Millisecond
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.Offsets.Retry.Max = 100
	if os.Args[1] == "committed" {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	logIn(config)
	return config
}

func producerConfig() *sarama.Config {
	config := config()
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	// Retries for two minutes, like the Java client, because Apache Kafka replaces a dead leader
	// only after its session timeout.
	config.Producer.Retry.Max = 1200
	config.Producer.Retry.Backoff = 100 * time.Millisecond
	config.Net.MaxOpenRequests = 1
	return config
}

func produce(brokers []string, topic string, words []string) {
	partitions, count, size := number(words[0]), number(words[1]), number(words[2])
	perSecond, err := strconv.ParseFloat(words[4], 64)
	must(err)
	config := producerConfig()
	must(config.Producer.Compression.UnmarshalText([]byte(words[3])))
	producer, err := sarama.NewAsyncProducer(brokers, config)
	must(err)
	var reporters, unanswered sync.WaitGroup
	reporters.Add(2)
	unanswered.Add(count)
	go func() {
		defer reporters.Done()
		for sent := range producer.Successes() {
			printLine("ack", sent.Partition, sent.Offset, sent.Metadata)
			unanswered.Done()
		}
	}()
	go func() {
		defer reporters.Done()
		for failed := range producer.Errors() {
			printLine("failed", failed.Msg.Metadata, failed.Err)
			unanswered.Done()
		}
	}()
	begin := time.Now()
	for sequence := 0; sequence < count; sequence++ {
		if perSecond > 0 {
			time.Sleep(time.Until(begin.Add(time.Duration(float64(sequence) / perSecond * float64(time.Second)))))
		}
		producer.Input() <- &sarama.ProducerMessage{
			Topic:     topic,
			Partition: int32(sequence % partitions),
			Value:     sarama.StringEncoder(value(sequence, size)),
			Headers:   []sarama.RecordHeader{{Key: []byte("sequence"), Value: []byte(strconv.Itoa(sequence))}},
			Metadata:  sequence,
		}
	}
	// Closing the producer earlier would fail records that wait for a retry.
	unanswered.Wait()
	producer.AsyncClose()
	reporters.Wait()
}

func read(brokers []string, topic string, words []string) {
	partitions, count := number(words[0]), number(words[1])
	consumer, err := sarama.NewConsumer(brokers, config())
	must(err)
	records := make(chan *sarama.ConsumerMessage)
	for partition := 0; partition < partitions; partition++ {
		of, err := consumer.ConsumePartition(topic, int32(partition), sarama.OffsetOldest)
		must(err)
		go func() {
			for record := range of.Messages() {
				records <- record
			}
		}()
	}
	wait := 60 * time.Second
	for seen := 0; ; seen++ {
		if seen >= count {
			// All records were read. Reading a little longer detects duplicates.
			wait = 500 * time.Millisecond
		}
		select {
		case record := <-records:
			checkMessage(record)
		case <-time.After(wait):
			return
		}
	}
}

type member struct{}

func (member) Setup(session sarama.ConsumerGroupSession) error {
	for _, partitions := range session.Claims() {
		sort.Slice(partitions, func(a, b int) bool { return partitions[a] < partitions[b] })
		printLine("assigned", strings.Trim(fmt.Sprint(partitions), "[]"))
	}
	if len(session.Claims()) == 0 {
		printLine("assigned")
	}
	return nil
}

func (member) Cleanup(session sarama.ConsumerGroupSession) error {
	session.Commit()
	return nil
}

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case record, open := <-claim.Messages():
			if !open {
				return nil
			}
			checkMessage(record)
			session.MarkMessage(record, "")
			if len(claim.Messages()) == 0 {
				session.Commit()
			}
		case <-session.Context().Done():
			return nil
		}
	}
}

func group(brokers []string, topic string, words []string) {
	config := config()
	config.Consumer.Group.Session.Timeout = 6 * time.Second
	config.Consumer.Group.Heartbeat.Interval = 300 * time.Millisecond
	config.Consumer.Group.Rebalance.Timeout = 10 * time.Second
	config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategySticky()}
	consumers, err := sarama.NewConsumerGroup(brokers, words[0], config)
	must(err)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	for ctx.Err() == nil {
		if err := consumers.Consume(ctx, []string{topic}, member{}); err != nil && ctx.Err() == nil {
			// Usually the coordinator is down, and the next call finds another one.
			fmt.Fprintln(os.Stderr, err)
			time.Sleep(100 * time.Millisecond)
		}
	}
	must(consumers.Close())
}

func transact(brokers []string, topic string, words []string) {
	partitions, count := number(words[0]), number(words[1])
	config := producerConfig()
	config.Producer.Transaction.ID = words[2]
	config.Producer.Transaction.Retry.Max = 1200
	config.Producer.Transaction.Retry.Backoff = 100 * time.Millisecond
	producer, err := sarama.NewSyncProducer(brokers, config)
	must(err)
	for round := 0; round < count; round++ {
		if round%3 == 0 {
			must(producer.BeginTxn())
			must(producer.SendMessages(messages(topic, partitions, round)))
			must(producer.AbortTxn())
		}
		for {
			must(producer.BeginTxn())
			sent := messages(topic, partitions, round)
			if producer.SendMessages(sent) == nil && producer.CommitTxn() == nil {
				for _, each := range sent {
					printLine("ack", each.Partition, each.Offset, each.Metadata)
				}
				break
			}
			must(producer.AbortTxn())
		}
	}
	must(producer.Close())
}

func messages(topic string, partitions, round int) []*sarama.ProducerMessage {
	all := make([]*sarama.ProducerMessage, partitions)
	for partition := range all {
		sequence := round*partitions + partition
		all[partition] = &sarama.ProducerMessage{
			Topic:     topic,
			Partition: int32(partition),
			Value:     sarama.StringEncoder(value(sequence, 50)),
			Headers:   []sarama.RecordHeader{{Key: []byte("sequence"), Value: []byte(strconv.Itoa(sequence))}},
			Metadata:  sequence,
		}
	}
	return all
}

func main() {
	brokers := strings.Split(os.Args[2], ",")
	switch os.Args[1] {
	case "produce":
		produce(brokers, os.Args[3], os.Args[4:])
	case "transact":
		transact(brokers, os.Args[3], os.Args[4:])
	case "read", "committed":
		read(brokers, os.Args[3], os.Args[4:])
	case "group":
		group(brokers, os.Args[3], os.Args[4:])
	case "franz-group":
		franzGroup(brokers, os.Args[3], os.Args[4:])
	case "oauth":
		produceWithOAuth(brokers, os.Args[3], os.Args[4:])
	case "registry":
		registry(strings.Split(os.Args[2], ","))
	case "shapes":
		readShapes(os.Args[2], os.Args[3:])
	case "billing":
		bill(os.Args[2])
	default:
		must(fmt.Errorf("no command %q", os.Args[1]))
	}
	printLine("done")
}
