import json
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from holdfast import Cluster, Connection, HoldfastError
from holdfast._process import Process

BINDINGS = Path(__file__).parents[2]


def contains(actual: Any, expected: Any) -> bool:
    if isinstance(expected, dict):
        return all(contains(actual[name], value) for name, value in expected.items())
    if isinstance(expected, list):
        return len(actual) == len(expected) and all(map(contains, actual, expected, strict=True))
    return bool(actual == expected)


def test_example_exchanges() -> None:
    with closing(Process()) as process:
        for exchange in json.loads((BINDINGS / "exchanges.json").read_bytes()):
            try:
                result = process.call(exchange["method"], exchange["params"])
            except HoldfastError as error:
                assert error.code == exchange.get("error"), exchange
            else:
                assert contains(result, exchange["result"]), exchange


@pytest.mark.parametrize("attempt", [1, 2])
def test_each_test_gets_a_clean_cluster(holdfast: Cluster, attempt: int) -> None:
    assert os.environ["KAFKA_BROKERS"] == holdfast.bootstrap_servers
    assert holdfast.now() < datetime.now(UTC) + timedelta(days=1)
    holdfast.create_topic("orders")
    holdfast.advance(timedelta(days=2))
    holdfast.broker(1).wipe()
    holdfast.partition([2], [3])


@pytest.mark.holdfast(topics=["orders:3"], placement=1)
def test_a_leader_dies_with_or_without_coordinators(holdfast: Cluster) -> None:
    assert holdfast.placement == 1
    group, transaction = holdfast.coordinator("billing"), holdfast.coordinator(transactional_id="payments")
    holdfast.kill_leader("orders", 1, coordinator="spare", group="billing", transactional_id="payments")
    assert group.is_up and transaction.is_up
    holdfast.heal_all()
    assert holdfast.kill_leader("orders", 1, coordinator="kill", transactional_id="payments").id == transaction.id
    with pytest.raises(HoldfastError, match="HOLDFAST_PLACEMENT=1 repeats it"):
        transaction.pause()


def test_a_topic_has_a_short_form(holdfast: Cluster) -> None:
    assert holdfast.create_topic("short:3") == "short"
    holdfast.produce("short", [{"value": "a", "partition": 2}])


def test_records_keep_their_bytes_and_long_numbers(holdfast: Cluster) -> None:
    with Connection() as connection, connection.namespace() as names:
        assert names.create_topic("t", partitions=2) == names.topic("t")
        names.produce("t", ["aborted"], transaction="abort")
        names.produce("t", [b"", {"value": {"id": 2**63 - 1}, "key": b"\xff", "headers": {"a": "é"}, "partition": 1}])
        empty, full = names.records("t")
        assert (empty.key, empty.value) == (None, b"")
        assert (full.key, full.json(), full.headers) == (b"\xff", {"id": 2**63 - 1}, {"a": "é".encode()})


def test_large_records_keep_their_partition_and_timestamp(holdfast: Cluster) -> None:
    holdfast.create_topic("t:2")
    assert (holdfast.produce("t", []), holdfast.records("t")) == ([], [])
    value, now = "\n#1\né" * 50_000, int(holdfast.now().timestamp()) * 1000
    large: Any = {"value": value, "partition": 1, "timestamp": float(now)}
    assert holdfast.produce("t", [large, {"value": None}, large]) == [(1, 0), (0, 0), (1, 1)]
    tombstone, _, last = holdfast.records("t")
    assert (tombstone.value, last.text(), last.timestamp) == (None, value, now)


@pytest.mark.parametrize(
    ("record", "message"),
    [
        ({"key": "a"}, r"`records\[1]` is .*'key'.*with a value"),
        ({"value": "a", "partiton": 1}, r"`records\[1]` is .*'partiton'.*partition"),
        ({"value": "a", "partition": -1}, r"`records\[1].partition` is -1"),
        ({"value": "a", "partition": 2**32}, r"`records\[1].partition` is 4294967296"),
        ({"value": "a", "partition": "0"}, r"`records\[1].partition` is '0'"),
        ({"value": "a", "timestamp": -1}, r"`records\[1].timestamp` is -1"),
        ({"value": "a", "timestamp": 1.5}, r"`records\[1].timestamp` is 1.5"),
    ],
)
def test_an_invalid_record_is_named(holdfast_session: Cluster, record: Any, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        holdfast_session.produce("t", ["valid", record])


def test_a_wait_does_not_block_other_calls(holdfast: Cluster) -> None:
    events = holdfast.events()
    holdfast.create_topic("t")
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(holdfast.wait_for_record, "t", lambda record: record.text() == "b")
        holdfast.produce("t", ["a", "b"])
        assert waiting.result().offset == 1
    assert any(event["kind"] == "appended" for event in events)
    with pytest.raises(ZeroDivisionError):
        holdfast.wait_for_record("t", lambda record: 1 / record.offset)
    with pytest.raises(TimeoutError):
        holdfast.wait_for("leader", topic="t", not_=holdfast.leader("t").id, timeout=0)
    with pytest.raises(ValueError, match="Broker 9 does not exist"):
        holdfast.broker(9)


def test_brokers_break_and_recover(holdfast: Cluster, tmp_path: Path) -> None:
    holdfast.create_topic("t")
    holdfast.produce("t", ["a"])
    holdfast.snapshot().save(tmp_path / "file")
    broker = holdfast.broker(1)
    with broker.slow_disk(ms_per_write=1), broker.pause():
        assert not broker.is_up
    broker.corrupt("flip-bit", "t")
    assert len(holdfast.power_loss()) == 3
    holdfast.restore(tmp_path / "file")
    assert holdfast.wait_for_record("t").text() == "a"


@pytest.mark.holdfast(brokers=1, secure=True, seed_file=BINDINGS / "seed.json")
def test_a_seed_file_defines_users_schemas_and_records(holdfast: Cluster) -> None:
    assert holdfast.records("customers")[0].text() == "Alice"
    assert holdfast.registry_url.startswith("https://")
    holdfast.produce("customers", [{"key": "7", "value": 2**63 - 1}], schema="id", key_schema="id")
    encoded = holdfast.records("customers")[1]
    assert (encoded.decoded_key, encoded.key_json(), encoded.json()) == ("7", 7, str(2**63 - 1))
    assert holdfast.client_config("alice")["sasl.username"] == "alice"
    holdfast.create_acl("alice", "write", transactional_id="a")
    holdfast.delete_acl("alice", "write", transactional_id="a")


@pytest.mark.holdfast(brokers=1, secure="oauth")
def test_the_issuer_provides_tokens_and_faults(holdfast: Cluster) -> None:
    assert holdfast.client_config(lifetime_seconds=5)["sasl.mechanism"] == "OAUTHBEARER"
    header = holdfast.token("alice", claims={"scope": "orders"}).split(".")[0]
    holdfast.rotate_issuer_key(retire=True)
    assert holdfast.token(problem="expired-token").split(".")[0] != header
    holdfast.fault("issuer-down").heal()


def test_a_misspelt_property_causes_a_warning() -> None:
    with pytest.warns(UserWarning, match="did you mean num.partitions"):
        Cluster(brokers=1, properties={"num.partition": "1"}).close()


@pytest.mark.holdfast(brokers=1, topics=["a", "b"], properties={"num.partitions": "2"})
@pytest.mark.holdfast(topics=["b:3"], properties={"log.retention.hours": "1"})
def test_markers_add_up(holdfast: Cluster) -> None:
    assert holdfast.leader("b", 2).id == 1
    holdfast.create_topic("c")
    assert holdfast.records("a") == holdfast.records("c", partition=1) == []


def test_times_are_iso_strings_and_headers_may_be_none(holdfast: Cluster) -> None:
    holdfast.create_topic("t")
    holdfast.produce("t", [{"value": {"at": datetime(2020, 1, 2, tzinfo=UTC)}, "headers": {"a": None}}])
    (record,) = holdfast.records("t")
    assert (record.json(), record.headers) == ({"at": "2020-01-02T00:00:00+00:00"}, {"a": None})


def test_waits_for_records_and_deletes_their_topic(holdfast: Cluster) -> None:
    holdfast.produce("t", ["a", "b", "c"])
    assert [each.text() for each in holdfast.wait_for_records("t", 2, lambda each: each.offset != 1)] == ["a", "c"]
    holdfast.delete_topic("t")
    with pytest.raises(HoldfastError, match="does not exist"):
        holdfast.records("t")


def test_repeated_headers_keep_their_order(holdfast: Cluster) -> None:
    holdfast.create_topic("t")
    headers = [("hop", b"one"), ("none", None), ("hop", b"two")]
    holdfast.produce("t", [{"value": "a", "headers": headers}])
    record = holdfast.wait_for_record("t", timeout=timedelta(minutes=1))
    assert (record.header_list, record.headers) == (headers, {"hop": b"two", "none": None})


@pytest.mark.parametrize(
    ("method", "arguments", "message"),
    [
        ("advance", {"time": 60}, "time is 60, but must be a timedelta"),
        ("restore", {"snapshot": 1}, "snapshot is 1, but must be a Snapshot or a path"),
        ("events", {"timeout": "5"}, "timeout is '5', but must be a number of seconds"),
        ("configure_group", {"group": "g", "configs": "a=b"}, "configs is 'a=b', but must be a dictionary"),
        ("wait_for_record", {"topic": "t", "where": 5}, "where is 5, but must be a function"),
        ("produce", {"topic": "t", "records": 5}, "records is 5, but must be a list"),
        ("produce", {"topic": "t", "records": [{"value": "", "headers": "a"}]}, "headers is 'a', but must be a dict"),
        ("produce", {"topic": "t", "records": [{"value": "", "headers": ["ab"]}]}, "A header is 'ab', but must be a"),
        ("produce", {"topic": "t", "records": [{"value": "", "timestamp": datetime.min}]}, "must be a time in ms"),
    ],
)
def test_a_wrong_type_is_named(holdfast_session: Cluster, method: str, arguments: dict[str, Any], message: str) -> None:
    with pytest.raises(TypeError, match=message):
        getattr(holdfast_session, method)(**arguments)


@pytest.mark.holdfast(brokers=1, topics=["t"])
def test_calls_fail_when_the_child_dies(holdfast: Cluster) -> None:
    holdfast.produce("t", ["a"])
    with pytest.raises(HoldfastError, match="exited"):
        holdfast.wait_for_record("t", lambda _: holdfast._process.child.kill(), timeout=3600)
    with pytest.raises(HoldfastError, match="exited"):
        holdfast.now()


def test_the_error_has_the_last_log_lines(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NODE_OPTIONS", "--no-such-option")
    with pytest.raises(HoldfastError, match="--no-such-option"):
        Cluster()
