"""The `holdfast` command."""

import os
import signal
import subprocess
import sys

from ._errors import HoldfastError
from ._process import command


def main() -> None:
    try:
        words = [*command(), *sys.argv[1:]]
        if os.name == "nt":
            # Windows cannot replace a process. Ctrl-C reaches the child too, which then stops by itself.
            signal.signal(signal.SIGINT, lambda *_: None)
            sys.exit(subprocess.call(words))
        os.execv(words[0], words)
    except (HoldfastError, OSError) as error:
        sys.exit(f"holdfast: {error}")


if __name__ == "__main__":
    main()
