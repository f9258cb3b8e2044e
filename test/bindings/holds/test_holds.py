from contextlib import closing
from time import monotonic

import pytest
from confluent_kafka import Consumer, KafkaError, Producer


def test_held_sends_are_inspected_failed_dropped_and_released(holdfast):
    holdfast.create_topic("t")
    producer, errors = Producer(holdfast.client_config() | {"client.id": "shop"}), []
    with holdfast.hold("Produce", topic="t", client_id="shop") as hold:
        with pytest.raises(TimeoutError):
            hold.next(timeout=0)
        producer.produce("t", b"tea", b"\xff", on_delivery=lambda error, _: errors.append(error.code()))
        failed = hold.next(timeout=60)
        assert (failed.api, failed.acks, failed.group, failed.state) == ("Produce", -1, None, "held")
        assert (failed.broker, failed.partitions) == (holdfast.leader("t").id, [("t", 0, None)])
        assert [(record.key, record.text()) for record in failed.records] == [(b"\xff", "tea")]
        with pytest.raises(ValueError, match="NO_SUCH_ERROR"):
            failed.fail("NO_SUCH_ERROR")
        failed.fail("POLICY_VIOLATION")
        producer.flush(60)
        assert errors == [KafkaError.POLICY_VIOLATION]

        producer.produce("t", b"coffee")
        dropped = hold.next(timeout=60)
        dropped.drop()
        retried = hold.next(timeout=60)
        assert retried.connection != dropped.connection
        retried.release()
        producer.produce("t", b"milk")
        last = hold.next(timeout=60)
    producer.flush(60)
    assert [each.state for each in (failed, dropped, retried, last)] == ["failed", "dropped", "released", "released"]
    assert [record.text() for record in holdfast.records("t")] == ["coffee", "milk"]


def test_a_member_is_assigned_again_after_a_rebalance(holdfast):
    holdfast.create_topic("t")
    assignments, deadline = [], monotonic() + 120
    with closing(Consumer(holdfast.client_config() | {"group.id": "g", "heartbeat.interval.ms": 100})) as consumer:
        consumer.subscribe(["t"], on_assign=lambda *_: assignments.append(consumer.memberid()))
        while len(assignments) < 1 and monotonic() < deadline:
            consumer.poll(0.05)
        holdfast.rebalance("g")
        while len(assignments) < 2 and monotonic() < deadline:
            consumer.poll(0.05)
        assert assignments == [holdfast.expire_member("g", "rdkafka")] * 2
