package kafka

import (
	"context"
	"errors"
	"testing"

	"holdfast"
)

// request and customizer have the shapes of their namesakes in Testcontainers.
type request struct {
	Env      map[string]string
	Networks []string
}

type customizer request

func (c customizer) Customize(r *request) error {
	*r = request(c)
	return nil
}

func TestContainerKeepsItsRecordsAcrossAStop(t *testing.T) {
	ctx := context.Background()
	id := customizer{Env: Env{"KAFKA_NODE_ID": "7"}}
	container, err := Run(ctx, "confluentinc/confluent-local:7.5.0", WithClusterID("shop"), id, holdfast.Topics("orders"))
	CleanupContainer(t, container)
	if err != nil {
		t.Fatal(err)
	}
	cluster := container.Cluster.For(t)
	cluster.Produce("orders", holdfast.Text("tea"))
	if err := container.Stop(ctx, nil); err != nil || cluster.Broker(7).IsUp() {
		t.Fatalf("the broker did not stop: %v", err)
	}
	if err := container.Start(ctx); err != nil || len(cluster.Records("orders")) != 1 {
		t.Fatalf("the record did not return: %v", err)
	}
	if brokers, err := container.Brokers(ctx); err != nil || len(brokers) != 1 || container.ClusterID != "shop" {
		t.Fatalf("got %v in %q and %v, want one broker in shop", brokers, container.ClusterID, err)
	}
}

func TestNetworkNeedsAContainer(t *testing.T) {
	if _, err := Run(context.Background(), "", customizer{Networks: []string{"shop"}}); !errors.Is(err, ErrNeedsContainer) {
		t.Fatalf("got %v, want ErrNeedsContainer", err)
	}
}
