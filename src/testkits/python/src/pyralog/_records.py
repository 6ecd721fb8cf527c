"""Converts records between Python values and the JSON of the test controls."""

import inspect
import json
from base64 import b64decode, b64encode
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

type Data = str | bytes | None
type Schema = str | int | Mapping[str, object]
"""A subject, the id of a schema, or a dictionary such as `{"schema": text, "schema_type": "PROTOBUF"}`."""


@dataclass(frozen=True)
class Position:
    """Where a record is stored."""

    topic: str
    partition: int
    offset: int


@dataclass(frozen=True)
class Record(Position):
    """Data with a schema is decoded to JSON text. Other data is a `str` if it is UTF-8, or else `bytes`."""

    timestamp: int
    key: Data
    value: Data
    headers: Mapping[str, Data]
    """The last value of each name."""

    def json(self) -> Any:
        """Parses the value. A null value gives `None`."""
        return None if self.value is None else json.loads(self.value)


def data_argument(name: str, data: object) -> dict[str, object]:
    if data is None or isinstance(data, str):
        return {name: data}
    if isinstance(data, bytes | bytearray | memoryview):
        return {f"{name}Base64": b64encode(data).decode()}
    return {f"{name}Json": json.dumps(data, ensure_ascii=False, allow_nan=False, separators=(",", ":"))}


def header_argument(name: str, data: Data) -> dict[str, object]:
    if not isinstance(data, str | bytes | None):
        raise TypeError(f"header {name}: expected a string, bytes or None, not {data!r}")
    return {"name": name, **data_argument("value", data)}


def schema_argument(schema: Schema | None) -> Schema | None:
    if not isinstance(schema, Mapping):
        return schema
    return {"schemaType" if name == "schema_type" else name: value for name, value in schema.items()}


def meets(record: Record, where: Callable[[Record], object] | None) -> bool:
    result = where is None or where(record)
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result):
        raise TypeError("where: expected a function that is not async")
    return bool(result)


def record_of(fields: Mapping[str, Any]) -> Record:
    return Record(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        timestamp=fields["timestamp"],
        key=_data_in(fields, "key"),
        value=_data_in(fields, "value"),
        headers={header["name"]: _data_in(header, "value") for header in fields["headers"]},
    )


def _data_in(fields: Mapping[str, Any], name: str) -> Data:
    data: Data = fields[name] if name in fields else b64decode(fields[f"{name}Base64"])
    return data
