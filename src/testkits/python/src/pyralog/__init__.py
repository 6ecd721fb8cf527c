"""A Kafka-compatible broker for tests. Start one with `with pyralog.Broker() as broker`."""

from ._aio import AsyncControls
from ._broker import Broker, Node
from ._controls import Duration, Fault, Replay
from ._errors import ControlError, PyralogError, PyralogWarning, StartError
from ._records import Position, Record, Schema

__all__ = [
    "AsyncControls",
    "Broker",
    "ControlError",
    "Duration",
    "Fault",
    "Node",
    "Position",
    "PyralogError",
    "PyralogWarning",
    "Record",
    "Replay",
    "Schema",
    "StartError",
]
