"""Turns the `seed` option into arguments of `pyralog start`."""

import json
import os
from base64 import b64encode
from collections.abc import Mapping, Sequence
from datetime import datetime
from itertools import groupby
from pathlib import Path

type _Item = str | os.PathLike[str] | Mapping[str, object]
type Seed = _Item | Sequence[_Item]
# The path of a file, or the contents of one.
type _Source = str | bytes


def seed_sources(seed: Seed | None) -> list[_Source]:
    if seed is None:
        return []
    items = [seed] if isinstance(seed, str | os.PathLike | Mapping) else seed
    sources: list[_Source] = []
    for is_path, run in groupby(items, lambda item: isinstance(item, str | os.PathLike)):
        if is_path:
            sources += [os.fspath(path) for path in run if not isinstance(path, Mapping)]
        else:
            sources.append("".join(f"{_line(item)}\n" for item in run).encode())
    return sources


def seed_arguments(sources: Sequence[_Source], directory: Path) -> list[str]:
    arguments = []
    for index, source in enumerate(sources):
        path = source if isinstance(source, str) else str(directory / f"seed{index or ''}")
        if isinstance(source, bytes):
            Path(path).write_bytes(source)
        arguments += ["--seed", path]
    return arguments


def _line(item: object) -> str:
    if not isinstance(item, Mapping):
        raise TypeError(f"seed: expected dictionaries or paths, not {item!r}")
    fields: dict[str, object] = {}
    for name, value in item.items():
        if isinstance(value, bytes) and name in ("key", "value"):
            fields[f"{name}Base64"] = b64encode(value).decode()
        elif isinstance(value, datetime) and name == "timestamp":
            fields[name] = round(1000 * value.timestamp())
        else:
            fields[name] = value
    try:
        return json.dumps(fields)
    except TypeError as error:
        raise TypeError(f"seed: {error}: {item!r}") from None
