class HoldfastError(Exception):
    """A failed call. `code` is stable, such as "UNKNOWN_BROKER", but the message may change."""

    def __init__(self, message: str, code: str = "FAILED") -> None:
        super().__init__(message)
        self.code = code


class HoldfastTimeoutError(HoldfastError, TimeoutError):
    """A condition did not become true in time."""


class HoldfastValueError(HoldfastError, ValueError):
    """An option or an argument is invalid."""


def error_for(message: str, code: str) -> HoldfastError:
    if code in ("TIMEOUT", "NOT_READY"):
        return HoldfastTimeoutError(message, code)
    if code in ("INVALID_OPTION", "INVALID_ARGUMENT", "UNKNOWN_BROKER"):
        return HoldfastValueError(message, code)
    return HoldfastError(message, code)
