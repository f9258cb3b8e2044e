import json
from base64 import b64encode
from binascii import a2b_base64
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, time
from struct import Struct
from typing import Any, NamedTuple, TypedDict

from ._arguments import require

# A packed record's partition, offset, timestamp and number of headers.
_NUMBERS = Struct(">iqqi")
_LENGTH = Struct(">i")


class _Value(TypedDict):
    value: object


class NewRecord(_Value, total=False):
    """A record to produce. A value other than str, bytes or None is written as JSON, with times in ISO 8601."""

    key: str | bytes | None
    headers: Mapping[str, str | bytes | None] | Sequence[tuple[str, str | bytes | None]]
    partition: int
    timestamp: int


class Position(NamedTuple):
    """The place where a record was written."""

    partition: int
    offset: int


@dataclass(frozen=True)
class Record:
    """A record read from a topic. Its timestamp is in ms since 1970."""

    topic: str
    partition: int
    offset: int
    timestamp: int
    key: bytes | None
    value: bytes | None
    # The last value of each header.
    headers: Mapping[str, bytes | None]
    # JSON text, if the key or the value has a schema in the registry.
    decoded_key: str | None = None
    decoded_value: str | None = None
    # All headers in their order, as Kafka's clients return them.
    header_list: list[tuple[str, bytes | None]] = field(default_factory=list, compare=False)

    def text(self) -> str | None:
        """Returns the value as a string, or None for a tombstone."""
        return None if self.value is None else self.value.decode()

    def json(self) -> Any:
        """Returns the value decoded with its schema or parsed as JSON, or None for a tombstone."""
        return None if self.value is None else json.loads(self.decoded_value or self.value)

    def key_json(self) -> Any:
        """Like `json`, for the key."""
        return None if self.key is None else json.loads(self.decoded_key or self.key)


def encode_record(record: str | bytes | NewRecord) -> dict[str, Any]:
    fields: dict[str, Any] = dict(record) if isinstance(record, Mapping) else {"value": record}
    for name in fields.keys() & {"key", "value"}:
        fields[name] = _encode(fields[name])
    if fields.get("headers") is not None:
        fields["headers"] = _encode_headers(fields["headers"])
    require("timestamp", fields.get("timestamp"), int | float | None, "a time in ms since 1970")
    return fields


def unpack_records(packed: str) -> Iterator[Record]:
    """Reads the packed records of the control protocol."""
    data = a2b_base64(packed)
    read_length = _LENGTH.unpack_from
    at = 0
    while at < len(data):
        partition, offset, timestamp, header_count = _NUMBERS.unpack_from(data, at)
        at += _NUMBERS.size
        fields: list[Any] = []
        for _ in range(5 + 2 * header_count):
            (length,) = read_length(data, at)
            at += 4
            fields.append(None if length < 0 else data[at : (at := at + length)])
        topic, key, value, decoded_key, decoded_value = fields[:5]
        headers = [(fields[each].decode(), fields[each + 1]) for each in range(5, len(fields), 2)]
        # The constructor of a frozen class takes as long as all the rest.
        record = object.__new__(Record)
        vars(record).update(
            topic=topic.decode(),
            partition=partition,
            offset=offset,
            timestamp=timestamp,
            key=key,
            value=value,
            headers=dict(headers),
            decoded_key=None if decoded_key is None else decoded_key.decode(),
            decoded_value=None if decoded_value is None else decoded_value.decode(),
            header_list=headers,
        )
        yield record


def _encode_headers(headers: Any) -> list[dict[str, object]]:
    require("headers", headers, Mapping | list | tuple, "a dictionary, or a list of (key, value) pairs")
    pairs = headers.items() if isinstance(headers, Mapping) else headers
    for pair in pairs:
        if not isinstance(pair, tuple | list) or len(pair) != 2 or not isinstance(pair[0], str):
            raise TypeError(f"A header is {pair!r}, but must be a (key, value) pair whose key is a string.")
    return [{"key": key, "value": _encode(value)} for key, value in pairs]


def _encode(value: object) -> object:
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, bytes | bytearray | memoryview):
        return {"base64": b64encode(value).decode()}
    return _JSON.encode(value)


def _iso_format(value: object) -> str:
    if isinstance(value, date | time):
        return value.isoformat()
    raise TypeError(f"{value!r} cannot be converted to JSON.")


_JSON = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_iso_format)
