import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, time
from struct import Struct
from typing import Any, NamedTuple, TypedDict

from ._arguments import require
from ._errors import error_for

# A packed record's partition, offset, timestamp and number of headers.
_NUMBERS = Struct(">iqqi")
_LENGTH = Struct(">i")
_POSITION = Struct(">iq")
_NULL = _LENGTH.pack(-1)
# The partition or timestamp with which a new record gets the default.
_DEFAULT = -1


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


_FIELDS = NewRecord.__required_keys__ | NewRecord.__optional_keys__


def pack_records(records: Iterable[str | bytes | NewRecord]) -> bytearray:
    """Returns records in the packed form of the control protocol."""
    packed = bytearray()
    for index, record in enumerate(records):
        fields: Mapping[str, Any] = record if isinstance(record, dict | Mapping) else {"value": record}
        if "value" not in fields or not _FIELDS.issuperset(fields):
            allowed = "a string, or an object with a value and optionally key, headers, partition, timestamp"
            raise _invalid(f"records[{index}]", f"a dictionary with the keys {list(fields)}", allowed)
        partition, timestamp, headers = fields.get("partition"), fields.get("timestamp"), fields.get("headers")
        if timestamp is not None:
            require("timestamp", timestamp, int | float, "a time in ms since 1970")
        pairs = () if headers is None else _header_pairs(headers)
        packed += _NUMBERS.pack(
            _DEFAULT if partition is None else _whole(index, "partition", partition, 2**31, "a partition number"),
            0,
            _DEFAULT if timestamp is None else _whole(index, "timestamp", timestamp, 2**53, "a time in ms since 1970"),
            len(pairs),
        )
        packed += _NULL  # The topic.
        _append(packed, fields.get("key"))
        _append(packed, fields["value"])
        packed += 2 * _NULL  # The decoded key and value.
        for name, value in pairs:
            _append(packed, name)
            _append(packed, value)
    return packed


def unpack_positions(packed: bytes) -> list[Position]:
    return list(map(Position._make, _POSITION.iter_unpack(packed)))


def unpack_records(data: bytes) -> Iterator[Record]:
    """Reads the packed records of the control protocol."""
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


def _header_pairs(headers: Any) -> Sequence[tuple[str, object]]:
    require("headers", headers, Mapping | list | tuple, "a dictionary, or a list of (key, value) pairs")
    pairs = list(headers.items() if isinstance(headers, Mapping) else headers)
    for pair in pairs:
        if not isinstance(pair, tuple | list) or len(pair) != 2 or not isinstance(pair[0], str):
            raise TypeError(f"A header is {pair!r}, but must be a (key, value) pair whose key is a string.")
    return pairs


def _whole(index: int, name: str, number: object, limit: int, allowed: str) -> int:
    if isinstance(number, int | float) and not isinstance(number, bool) and 0 <= number < limit and number % 1 == 0:
        return int(number)
    raise _invalid(f"records[{index}].{name}", repr(number), allowed)


def _invalid(name: str, shown: str, allowed: str) -> Exception:
    return error_for(f"`{name}` is {shown}, but must be {allowed}.", "INVALID_ARGUMENT")


def _append(packed: bytearray, value: object) -> None:
    if value is None:
        packed += _NULL
        return
    if isinstance(value, str):
        data = value.encode()
    elif isinstance(value, bytes | bytearray | memoryview):
        data = bytes(value)
    else:
        data = _JSON.encode(value).encode()
    packed += _LENGTH.pack(len(data))
    packed += data


def _iso_format(value: object) -> str:
    if isinstance(value, date | time):
        return value.isoformat()
    raise TypeError(f"{value!r} cannot be converted to JSON.")


_JSON = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_iso_format)
