package holds

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"holdfast"
)

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func start(t *testing.T, options ...kgo.Opt) (*holdfast.Cluster, *kgo.Client) {
	cluster := holdfast.Start(t, holdfast.Brokers(1), holdfast.Topics("t"))
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.BrokerList...), kgo.ClientID("shop"))...)
	equal(t, err, nil)
	t.Cleanup(client.Close)
	return cluster, client
}

func TestHeldSendsAreInspectedFailedDroppedAndReleased(t *testing.T) {
	cluster, client := start(t, kgo.DefaultProduceTopic("t"), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(100*time.Millisecond))
	hold := cluster.Hold(holdfast.Requests{API: "Produce", Topic: "t", ClientID: "shop"})
	results := make(chan error, 1)
	send := func(value string) holdfast.HeldRequest {
		client.Produce(t.Context(), kgo.StringRecord(value), func(_ *kgo.Record, err error) { results <- err })
		return hold.NextWithin(time.Minute)
	}
	failed := send("tea")
	equal(t, []any{failed.API, failed.Acks, failed.Broker, failed.Group, failed.State()}, []any{"Produce", -1, 1, "", "held"})
	equal(t, failed.Partitions, []holdfast.RequestedPartition{{Topic: "t"}})
	equal(t, []any{len(failed.Records), string(failed.Records[0].Value)}, []any{1, "tea"})
	failed.Fail("POLICY_VIOLATION")
	equal(t, <-results, kerr.PolicyViolation)

	dropped := send("coffee")
	dropped.Drop()
	retried := hold.NextWithin(time.Minute)
	equal(t, retried.Connection != dropped.Connection, true)
	retried.Release()
	equal(t, <-results, nil)
	last := send("milk")
	hold.End()
	equal(t, <-results, nil)
	equal(t, []string{failed.State(), dropped.State(), retried.State(), last.State()}, []string{"failed", "dropped", "released", "released"})
	records := cluster.Records("t")
	equal(t, []any{len(records), string(records[0].Value), string(records[1].Value)}, []any{2, "coffee", "milk"})
}

func TestMemberRejoinsAfterRebalance(t *testing.T) {
	cluster, client := start(t, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("t"), kgo.HeartbeatInterval(100*time.Millisecond))
	cluster.Produce("t", holdfast.Text("tea"))
	equal(t, client.PollFetches(t.Context()).NumRecords(), 1)
	member, _ := client.GroupMetadata()
	hold := cluster.Hold(holdfast.Requests{API: "JoinGroup", Times: 1})
	defer hold.End()
	cluster.Rebalance("g")
	join := hold.NextWithin(time.Minute)
	equal(t, []string{join.Group, join.MemberID, cluster.ExpireMember("g", "shop")}, []string{"g", member, member})
}
