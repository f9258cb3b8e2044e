package main

import (
	"context"
	"encoding/hex"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	kafka "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// One consumer of the shapes of logs. ../log-shapes/readers.ts describes the arguments and the output.
type shapesJob struct {
	index, server, group string
	isCommitted          bool
	maxBytes             int
	starts               map[string]int64
}

func readShapes(client string, arguments []string) {
	read := map[string]func(shapesJob){"kafka-go": readKafkaGo, "sarama": readSarama, "franz-go": readFranz}[client]
	for _, argument := range arguments {
		words := strings.Fields(argument)
		group := strings.TrimPrefix(words[3], "-")
		job := shapesJob{words[0], words[1], group, words[2] == "committed", number(words[4]), map[string]int64{}}
		for _, start := range words[5:] {
			topic, offset, _ := strings.Cut(start, ":")
			job.starts[topic] = int64(number(offset))
		}
		go read(job)
	}
	_, err := io.ReadAll(os.Stdin)
	must(err)
	os.Exit(0)
}

func (job shapesJob) topics() []string {
	return slices.Sorted(maps.Keys(job.starts))
}

func (job shapesJob) show(topic string, offset int64, key, value []byte) {
	printLine(job.index, topic, offset, hex.EncodeToString(key), hex.EncodeToString(value))
}

func readKafkaGo(job shapesJob) {
	config := kafka.ReaderConfig{Brokers: []string{job.server}, MaxBytes: job.maxBytes, MaxWait: 2 * time.Second}
	if job.isCommitted {
		config.IsolationLevel = kafka.ReadCommitted
	}
	read := func(reader *kafka.Reader) {
		for {
			record, err := reader.ReadMessage(context.Background())
			must(err)
			job.show(record.Topic, record.Offset, record.Key, record.Value)
		}
	}
	if job.group != "" {
		config.GroupID, config.GroupTopics = job.group, job.topics()
		// A Reader gives its coordinator only 5 s, and then reads again from the last commit. So it sends no more requests.
		config.HeartbeatInterval, config.CommitInterval, config.SessionTimeout = 10*time.Minute, time.Hour, 20*time.Minute
		read(kafka.NewReader(config))
	}
	for topic, offset := range job.starts {
		config.Topic = topic
		reader := kafka.NewReader(config)
		must(reader.SetOffset(offset))
		go read(reader)
	}
}

func readSarama(job shapesJob) {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Fetch.Default = int32(job.maxBytes)
	config.Consumer.Group.Session.Timeout = time.Minute
	if job.isCommitted {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	if job.group != "" {
		group, err := sarama.NewConsumerGroup([]string{job.server}, job.group, config)
		must(err)
		for {
			must(group.Consume(context.Background(), job.topics(), job))
		}
	}
	consumer, err := sarama.NewConsumer([]string{job.server}, config)
	must(err)
	for topic, offset := range job.starts {
		go func() {
			partition, err := consumer.ConsumePartition(topic, 0, offset)
			must(err)
			for record := range partition.Messages() {
				job.show(topic, record.Offset, record.Key, record.Value)
			}
		}()
	}
}

func (shapesJob) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (shapesJob) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (job shapesJob) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		job.show(record.Topic, record.Offset, record.Key, record.Value)
		session.MarkMessage(record, "")
	}
	return nil
}

func readFranz(job shapesJob) {
	options := []kgo.Opt{
		kgo.SeedBrokers(job.server),
		kgo.FetchMaxPartitionBytes(int32(job.maxBytes)),
		kgo.FetchMaxWait(500 * time.Millisecond),
	}
	if job.isCommitted {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if job.group != "" {
		options = append(options, kgo.ConsumerGroup(job.group), kgo.ConsumeTopics(job.topics()...))
	} else {
		partitions := map[string]map[int32]kgo.Offset{}
		for topic, offset := range job.starts {
			partitions[topic] = map[int32]kgo.Offset{0: kgo.NewOffset().At(offset)}
		}
		options = append(options, kgo.ConsumePartitions(partitions))
	}
	client, err := kgo.NewClient(options...)
	must(err)
	for {
		fetches := client.PollFetches(context.Background())
		must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { job.show(record.Topic, record.Offset, record.Key, record.Value) })
	}
}
