package main

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// follow reads the topic as the only member of a group, and commits every second.
func follow(group int) {
	client := connect(kgo.ConsumeTopics(*topic), kgo.ConsumerGroup(fmt.Sprint(*topic, "-", group)),
		kgo.AutoCommitInterval(time.Second))
	for {
		check(client.PollFetches(ctx).Err())
	}
}

// work is a member of the share group that has the topic's name. It releases every tenth record once, and counts the
// records that it accepts.
func work(m *meter) {
	client := connect(kgo.ConsumeTopics(*topic), kgo.ShareGroup(*topic),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { check(results.Error()) }))
	for {
		fetches, accepted := client.PollFetches(ctx), 0
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			if record.Offset%10 == 0 && record.DeliveryCount() == 1 {
				record.Ack(kgo.AckRelease)
				return
			}
			record.Ack(kgo.AckAccept)
			accepted++
		})
		m.onRead(accepted)
	}
}
