"""Requests to the admin port, without the proxies that the environment names.

`http.client` writes the head and the body separately and parses headers as an email, which takes as long as
most controls do.
"""

import os
import re
import socket
import time
from collections.abc import Mapping
from urllib.parse import urlsplit

# A control must not be sent twice, so a connection is given up long before the broker would close it.
_IDLE_SECONDS = 1
_STATUS = re.compile(rb"HTTP/1\.1 (\d{3}) ")


class _Connection:
    def __init__(self, host: str | None, port: int, timeout: float | None) -> None:
        self._socket = socket.create_connection((host, port), timeout)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._reader = self._socket.makefile("rb")

    def exchange(self, request: bytes, timeout: float | None) -> tuple[int, bytes]:
        self._socket.settimeout(timeout)
        self._socket.sendall(request)
        line = self._line()
        status = _STATUS.match(line)
        if status is None:
            raise ConnectionError(f"expected an HTTP response, not {line[:80]!r}")
        length = None
        while line := self._line():
            if line.lower().startswith(b"content-length:"):
                length = int(line.partition(b":")[2])
        return int(status[1]), self._chunks() if length is None else self._read(length)

    def close(self) -> None:
        self._reader.close()
        self._socket.close()

    def _chunks(self) -> bytes:
        chunks = []
        while size := int(self._line(), 16):
            chunks.append(self._read(size))
            self._line()
        self._line()
        return b"".join(chunks)

    def _line(self) -> bytes:
        line = self._reader.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the connection was closed")
        return line[:-2]

    def _read(self, size: int) -> bytes:
        data = self._reader.read(size)
        if len(data) < size:
            raise ConnectionError("the connection was closed")
        return data


class AdminClient:
    """Reuses connections, since opening one costs more than most controls. Threads may share it."""

    def __init__(self) -> None:
        self._idle: list[tuple[_Connection, int, float]] = []

    def post(
        self, url: str, body: bytes, headers: Mapping[str, str], timeout: float | None
    ) -> tuple[int, str]:
        """Returns the status and the body of the response. Raises `OSError`."""
        target = urlsplit(url)
        head = f"POST {target.path} HTTP/1.1\r\nHost: {target.netloc}\r\nContent-Length: {len(body)}\r\n"
        for name, value in headers.items():
            if "\r" in value or "\n" in value:
                raise ValueError(f"The header {name} must not contain a line break")
            head += f"{name}: {value}\r\n"
        connection = self._take() or _Connection(target.hostname, target.port or 80, timeout)
        status = None
        try:
            status, response = connection.exchange(f"{head}\r\n".encode() + body, timeout)
            return status, response.decode()
        finally:
            # The broker may close the connection after an error.
            if status == 200:
                self._idle.append((connection, os.getpid(), time.monotonic()))
            else:
                connection.close()

    def close(self) -> None:
        while connection := self._take():
            connection.close()

    def _take(self) -> _Connection | None:
        while True:
            try:
                connection, pid, since = self._idle.pop()
            except IndexError:
                return None
            # A test may have frozen this clock, and then no time seems to have passed.
            if pid == os.getpid() and 0 < time.monotonic() - since < _IDLE_SECONDS:
                return connection
            connection.close()
