package order

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"holdfast"
)

// startService returns a function that writes a last record, and closes the client.
func startService(t *testing.T, cluster *holdfast.Cluster) func() {
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.BrokerList...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		defer client.Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := client.ProduceSync(ctx, kgo.StringRecord("stops")).FirstErr(); err != nil {
			t.Error(err)
		}
	}
}

func TestTheClusterOutlastsCleanupsAndParallelSubtests(t *testing.T) {
	cluster := holdfast.Start(t, holdfast.Brokers(1), holdfast.Topics("orders"))
	t.Cleanup(func() {
		if count := len(cluster.Records("orders")); count != 3 {
			t.Errorf("got %d records, want 3", count)
		}
	})
	t.Cleanup(startService(t, cluster))
	defer startService(t, cluster)()
	t.Run("parallel", func(t *testing.T) {
		t.Parallel()
		t.Cleanup(startService(t, cluster.For(t)))
	})
}
