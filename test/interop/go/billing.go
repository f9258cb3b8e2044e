package main

// Sample programs for `holdfast chaos`. test/chaos/go.long.test.ts has the verdict on each variant.

import (
	"bytes"
	"context"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

func bill(variant string) {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	if strings.HasPrefix(variant, "franz") {
		billWithFranz(brokers, variant)
	} else {
		billWithSarama(brokers, variant)
	}
}

func isOrder(value []byte) bool {
	return bytes.HasPrefix(value, []byte(`{"id"`))
}

func billWithFranz(brokers []string, variant string) {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
		kgo.DisableAutoCommit(),
	)
	must(err)
	ctx := context.Background()
	for {
		orders := client.PollFetches(ctx).Records()
		var invoices []*kgo.Record
		for _, order := range orders {
			if isOrder(order.Value) {
				invoices = append(invoices, &kgo.Record{Topic: "invoices", Key: order.Key, Value: order.Value})
			}
		}
		if err := client.ProduceSync(ctx, invoices...).FirstErr(); variant != "franz-ignores-sends" {
			must(err)
		}
		must(client.CommitRecords(ctx, orders...))
	}
}

type biller struct {
	variant  string
	producer sarama.SyncProducer
}

func (biller) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (biller) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b biller) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		if b.variant == "sarama-marks-first" {
			session.MarkMessage(order, "")
		}
		if isOrder(order.Value) {
			key, value := sarama.ByteEncoder(order.Key), sarama.ByteEncoder(order.Value)
			_, _, err := b.producer.SendMessage(&sarama.ProducerMessage{Topic: "invoices", Key: key, Value: value})
			must(err)
		}
		session.MarkMessage(order, "")
	}
	return nil
}

func billWithSarama(brokers []string, variant string) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.Return.Successes = true
	if variant != "sarama-default-acks" {
		config.Producer.RequiredAcks = sarama.WaitForAll
	}
	producer, err := sarama.NewSyncProducer(brokers, config)
	must(err)
	group, err := sarama.NewConsumerGroup(brokers, "billing", config)
	must(err)
	for {
		must(group.Consume(context.Background(), []string{"orders"}, biller{variant, producer}))
	}
}
