class PyralogError(Exception):
    """The base class of this package's errors."""


class StartError(PyralogError):
    """The broker did not start. The message is the broker's own, if it has given one."""


class ControlError(PyralogError):
    """The broker rejected a test control, a wait timed out, or the broker is gone."""
