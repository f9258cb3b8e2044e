package main

import (
	"context"
	"errors"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/middleware"
	"github.com/ThreeDotsLabs/watermill/message/router/plugin"
)

func billWithWatermill(brokers []string, variant string) {
	logger := watermill.NewStdLogger(false, false)
	consuming := kafka.DefaultSaramaSubscriberConfig()
	consuming.Consumer.Offsets.Initial = sarama.OffsetOldest
	subscriber, err := kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: brokers, ConsumerGroup: "billing", Unmarshaler: kafka.DefaultMarshaler{}, OverwriteSaramaConfig: consuming,
	}, logger)
	must(err)

	producing := kafka.DefaultSaramaSyncPublisherConfig()
	if variant != "default-acks" {
		producing.Producer.RequiredAcks = sarama.WaitForAll
	}
	var marshaler kafka.Marshaler = kafka.NewWithPartitioningMarshaler(func(_ string, invoice *message.Message) (string, error) {
		return invoice.Metadata.Get("customer"), nil
	})
	if variant == "default-marshaler" {
		marshaler = kafka.DefaultMarshaler{}
	}
	publisher, err := kafka.NewPublisher(kafka.PublisherConfig{
		Brokers: brokers, Marshaler: marshaler, OverwriteSaramaConfig: producing,
	}, logger)
	must(err)

	router, err := message.NewRouter(message.RouterConfig{}, logger)
	must(err)
	router.AddPlugin(plugin.SignalsHandler)
	if variant == "instant-ack" {
		router.AddMiddleware(middleware.InstantAck)
	}
	router.AddHandler("bill", "orders", subscriber, "invoices", publisher, func(order *message.Message) ([]*message.Message, error) {
		if !isOrder(order.Payload) {
			if variant == "fails-on-invalid" {
				return nil, errors.New("not an order")
			}
			return nil, nil
		}
		invoice := message.NewMessage(watermill.NewUUID(), order.Payload)
		key, _ := kafka.MessageKeyFromCtx(order.Context())
		invoice.Metadata.Set("customer", string(key))
		return []*message.Message{invoice}, nil
	})
	must(router.Run(context.Background()))
}
