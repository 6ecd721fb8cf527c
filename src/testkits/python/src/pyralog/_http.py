"""Requests to the admin port. Unlike urllib, this ignores the proxies that the environment names."""

import os
import time
from collections.abc import Mapping
from http.client import HTTPConnection
from urllib.parse import urlsplit

# A control must not be sent twice, so a connection is given up long before the broker would close it.
_IDLE_SECONDS = 1


class AdminClient:
    """Reuses connections, since opening one costs more than most controls. Threads may share it."""

    def __init__(self) -> None:
        self._idle: list[tuple[HTTPConnection, int, float]] = []

    def post(
        self, url: str, body: bytes, headers: Mapping[str, bytes], timeout: float | None
    ) -> tuple[int, str]:
        """Returns the status and the body of the response."""
        target = urlsplit(url)
        connection = self._take() or HTTPConnection(target.netloc, timeout=timeout)
        try:
            if connection.sock is not None:
                connection.sock.settimeout(timeout)
            connection.request("POST", target.path, body, headers)
            with connection.getresponse() as response:
                result = response.status, response.read().decode()
        except BaseException:
            connection.close()
            raise
        if connection.sock is not None:
            self._idle.append((connection, os.getpid(), time.monotonic()))
        return result

    def close(self) -> None:
        while connection := self._take():
            connection.close()

    def _take(self) -> HTTPConnection | None:
        while True:
            try:
                connection, pid, since = self._idle.pop()
            except IndexError:
                return None
            # A test may have frozen this clock, and then no time seems to have passed.
            if pid == os.getpid() and 0 < time.monotonic() - since < _IDLE_SECONDS:
                return connection
            connection.close()
