"""The `holdfast` fixture. Each pytest process, and so each xdist worker, has its own cluster."""

import time
from collections.abc import Iterator, Mapping
from typing import Any

import pytest

from ._cluster import Cluster, Snapshot
from ._process import Process

_SESSION_CLUSTER = pytest.StashKey[Cluster]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("holdfast_topics", "topics of the cluster, such as orders:3", type="args")
    parser.addini("holdfast_seed_file", "file with the cluster's topics, users and records")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "holdfast(**options): give the test its own cluster with these options")


@pytest.hookimpl(optionalhook=True, tryfirst=True)
def pytest_timeout_set_timer(settings: Any) -> None:
    """Lets waits end before the timeout of pytest-timeout, which would hide their messages."""
    Process.test_deadline = time.monotonic() + settings.timeout


@pytest.hookimpl(optionalhook=True, tryfirst=True)
def pytest_timeout_cancel_timer() -> None:
    Process.test_deadline = None


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """Stops the timer of a failed test. pytest-timeout does so only after the report, which its alarm would abort."""
    if Process.test_deadline is not None and call.excinfo is not None and call.excinfo.errisinstance(Exception):
        item.config.hook.pytest_timeout_cancel_timer(item=item)


@pytest.fixture(scope="session")
def holdfast_options(pytestconfig: pytest.Config) -> dict[str, Any]:
    """The arguments of `Cluster`. Override this fixture in conftest.py to change them."""
    seed_file = pytestconfig.getini("holdfast_seed_file")
    folder = pytestconfig.inipath.parent if pytestconfig.inipath else pytestconfig.rootpath
    return {"topics": pytestconfig.getini("holdfast_topics"), "seed_file": folder / seed_file if seed_file else None}


@pytest.fixture(scope="session")
def holdfast_session(pytestconfig: pytest.Config, holdfast_options: dict[str, Any]) -> Cluster:
    """The shared cluster, for fixtures with a wider scope than one test. Their changes are kept."""
    # With parametrized options, the previous cluster may hold the same ports or directory.
    if _SESSION_CLUSTER in pytestconfig.stash:
        pytestconfig.stash[_SESSION_CLUSTER].close()
    cluster = pytestconfig.stash[_SESSION_CLUSTER] = Cluster(**holdfast_options)
    # This runs after all fixtures, even those that were set up before the first test needed the cluster.
    pytestconfig.add_cleanup(cluster.close)
    return cluster


@pytest.fixture(autouse=True)
def _holdfast_first(request: pytest.FixtureRequest) -> None:
    """Makes `holdfast` enclose a test's other fixtures. pytest sets up the autouse fixtures of plugins first."""
    if "holdfast" in request.fixturenames:
        request.getfixturevalue("holdfast")


@pytest.fixture
def holdfast(request: pytest.FixtureRequest, holdfast_options: dict[str, Any]) -> Iterator[Cluster]:
    """A Kafka cluster, whose addresses are also in KAFKA_BROKERS. The test's changes are undone afterwards."""
    markers = list(request.node.iter_markers("holdfast"))
    if not markers and _can_restore(holdfast_options):
        cluster: Cluster = request.getfixturevalue("holdfast_session")
        before = cluster.snapshot()
        request.addfinalizer(lambda: _reset(cluster, before))
    else:
        cluster = Cluster(**{**holdfast_options, **_combine(markers)})
        request.addfinalizer(cluster.close)
    with pytest.MonkeyPatch.context() as patch:
        # These belong to the cluster of the user's shell.
        for name in ("HOLDFAST_CLUSTER", "HOLDFAST_COMMAND_CONFIG", "HOLDFAST_SCHEMA_REGISTRY", "HOLDFAST_CONNECT"):
            patch.delenv(name, raising=False)
        patch.setenv("KAFKA_BROKERS", cluster.bootstrap_servers)
        patch.setenv("KAFKA_BOOTSTRAP_SERVERS", cluster.bootstrap_servers)
        patch.setenv("HOLDFAST_REGISTRY_URL", cluster.registry_url)
        yield cluster


def _combine(markers: list[pytest.Mark]) -> dict[str, Any]:
    """Returns the options of all markers, of which the first takes precedence. Topics and properties add up."""
    options: dict[str, Any] = {}
    for marker in reversed(markers):
        if marker.args:
            raise TypeError('The holdfast marker takes only keyword arguments, such as topics=["orders"].')
        added = dict(marker.kwargs)
        if options.get("topics") and added.get("topics"):
            names = set(map(_name_of, added["topics"]))
            added["topics"] = [*(each for each in options["topics"] if _name_of(each) not in names), *added["topics"]]
        if options.get("properties") and added.get("properties"):
            added["properties"] = {**options["properties"], **added["properties"]}
        options |= added
    return options


def _name_of(topic: str | Mapping[str, object]) -> object:
    return topic.partition(":")[0] if isinstance(topic, str) else topic.get("name")


def _can_restore(options: dict[str, Any]) -> bool:
    return options.get("mode") != "processes" and options.get("engine") != "kafka" and not options.get("data_dir")


def _reset(cluster: Cluster, snapshot: Snapshot) -> None:
    # The restore comes first, because a cluster with damaged data may never heal.
    cluster.restore(snapshot)
    cluster.heal_all()
    snapshot.release()
