"""Awaitable forms of the controls that wait, for an application on the test's event loop."""

import asyncio
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from functools import wraps
from threading import Thread
from typing import Any

from ._controls import Controls


class AsyncControls:
    """`broker.aio`. Each method takes the arguments of the broker's method with the same name."""

    def __init__(self, controls: Controls) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None
        self.send = self._awaitable(controls.send)
        self.wait_for_records = self._awaitable(controls.wait_for_records)
        self.wait_for_fault = self._awaitable(controls.wait_for_fault)
        self.wait_for_stable_group = self._awaitable(controls.wait_for_stable_group)
        self.wait_for_zero_lag = self._awaitable(controls.wait_for_zero_lag)
        self.reset = self._awaitable(controls.reset)
        self.restore = self._awaitable(controls.restore)
        self.advance = self._awaitable(controls.advance)
        self.stop_node = self._awaitable(controls.stop_node)
        self.start_node = self._awaitable(controls.start_node)

    def _awaitable[**Arguments, Result](
        self, control: Callable[Arguments, Result]
    ) -> Callable[Arguments, Coroutine[Any, Any, Result]]:
        @wraps(control)
        async def call(*args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
            self._loop = asyncio.get_running_loop()
            return await _in_thread(lambda: control(*args, **kwargs))

        return call

    def _beside_loop(self, control: Callable[[], None]) -> None:
        """Lets the application run during a control, if its loop is paused between two tests."""
        loop = self._loop
        if loop is None or loop.is_closed() or loop.is_running() or is_in_event_loop():
            control()
        else:
            loop.run_until_complete(_in_thread(control))


def is_in_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


async def _in_thread[Result](run: Callable[[], Result]) -> Result:
    """With `asyncio.to_thread`, a cancelled wait would hold up the end of the loop until its timeout."""
    future: Future[Result] = Future()
    future.set_running_or_notify_cancel()

    def work() -> None:
        try:
            future.set_result(run())
        except BaseException as error:
            future.set_exception(error)

    Thread(target=work, name="pyralog", daemon=True).start()
    return await asyncio.wrap_future(future)
