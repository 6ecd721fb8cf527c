"""A Kafka-compatible broker for tests. Start one with `with pyralog.Broker() as broker`."""

from ._broker import Broker, Node
from ._controls import Duration, Fault, Replay
from ._errors import ControlError, PyralogError, PyralogWarning, StartError

__all__ = [
    "Broker",
    "ControlError",
    "Duration",
    "Fault",
    "Node",
    "PyralogError",
    "PyralogWarning",
    "Replay",
    "StartError",
]
