import json
from base64 import b64encode
from binascii import a2b_base64
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, time
from typing import Any, NamedTuple, TypedDict

from ._arguments import require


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


def decode_record(fields: Mapping[str, Any]) -> Record:
    headers = [(each["key"], _decode(each["value"])) for each in fields["headerList"]]
    # The constructor of a frozen class takes as long as all the rest.
    record = object.__new__(Record)
    vars(record).update(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        timestamp=fields["timestamp"],
        key=_decode(fields["key"]),
        value=_decode(fields["value"]),
        headers=dict(headers),
        decoded_key=fields.get("decodedKey"),
        decoded_value=fields.get("decodedValue"),
        header_list=headers,
    )
    return record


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


def _decode(value: Mapping[str, str] | None) -> bytes | None:
    return None if value is None else a2b_base64(value["base64"])
