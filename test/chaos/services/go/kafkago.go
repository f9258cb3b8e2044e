package main

import (
	"context"
	"os/signal"
	"syscall"
	"time"

	"github.com/segmentio/kafka-go"
)

func billWithKafkaGo(brokers []string, variant string) {
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: brokers, GroupID: "billing", Topic: "orders", MaxWait: 500 * time.Millisecond,
	})
	defer reader.Close()
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "invoices", BatchTimeout: time.Millisecond}
	if variant != "default-acks" {
		writer.RequiredAcks = kafka.RequireAll
	}
	if variant != "default-balancer" {
		writer.Balancer = &kafka.Hash{}
	}
	next, writing := reader.FetchMessage, context.Background()
	if variant == "read-message" {
		next = reader.ReadMessage
	}
	if variant == "cancels-writes" {
		writing = stopping
	}
	for stopping.Err() == nil {
		order, err := next(stopping)
		if stopping.Err() != nil {
			return
		}
		must(err)
		if isOrder(order.Value) {
			err := writer.WriteMessages(writing, kafka.Message{Key: order.Key, Value: order.Value})
			if writing.Err() == nil {
				must(err)
			}
		}
		must(reader.CommitMessages(context.Background(), order))
	}
}
