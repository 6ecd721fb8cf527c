import warnings


class PyralogError(Exception):
    """The base class of this package's errors."""


class StartError(PyralogError):
    """The broker did not start. The message is the broker's own, if it has given one."""


class ControlError(PyralogError):
    """The broker rejected a test control, a wait timed out, or the broker is gone."""


class PyralogWarning(UserWarning):
    """Advice from the broker, such as that a reset has disturbed a running consumer."""


def warn(message: str) -> None:
    """Shows a warning. It is never raised, so that advice cannot fail a suite with `-W error`."""
    try:
        warnings.warn(message, PyralogWarning, stacklevel=2)
    except PyralogWarning as warning:
        warnings.showwarning(warning, PyralogWarning, "pyralog", 0)
