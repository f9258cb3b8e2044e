"""Prints the public members of Testcontainers' classes that the stand-ins lack."""

import warnings

from holdfast import testcontainers as ours

with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
    from testcontainers.core.container import DockerContainer
    from testcontainers.core.network import Network
    from testcontainers.kafka import KafkaContainer, RedpandaContainer

for theirs in DockerContainer, Network, KafkaContainer, RedpandaContainer:
    own = dir(getattr(ours, theirs.__name__)())
    for name in dir(theirs):
        if not name.startswith("_") and name not in own:
            print(f"{theirs.__name__}.{name}")
