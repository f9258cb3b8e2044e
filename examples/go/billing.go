// Package billing is the order service of docs/guide/go.md. To run its tests, copy this folder's files into your
// module, and run `go get github.com/twmb/franz-go/pkg/kgo`.
package billing

import (
	"context"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

// BillNextOrder writes an invoice for the next order, and then commits the order's offset.
func BillNextOrder(ctx context.Context, brokers []string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	fetches := client.PollRecords(ctx, 1)
	for ; fetches.Empty(); fetches = client.PollRecords(ctx, 1) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		log.Print(fetches.Err()) // The client reports a lost broker, and then recovers by itself.
	}
	order := fetches.Records()[0]
	invoice := &kgo.Record{Topic: "invoices", Value: append([]byte("invoice for "), order.Value...)}
	if err := client.ProduceSync(ctx, invoice).FirstErr(); err != nil {
		return err
	}
	return client.CommitRecords(ctx, order)
}
