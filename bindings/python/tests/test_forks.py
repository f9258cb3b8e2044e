import os
import pickle
import subprocess
import sys
from textwrap import dedent

import pytest

from holdfast import Cluster

needs_fork = pytest.mark.skipif(os.name == "nt", reason="Windows cannot fork")


def run(script: str) -> str:
    """Runs a program in its own process, because a fork of pytest would go on to run the other tests."""
    program = f"import atexit, multiprocessing, os, sys, holdfast\n{dedent(script)}"
    flags = ["-u", "-W", "error", "-W", "ignore:This process:DeprecationWarning"]
    result = subprocess.run([sys.executable, *flags, "-c", program], capture_output=True, text=True, timeout=300)
    assert (result.returncode, result.stderr) == (0, "")
    return result.stdout


@needs_fork
def test_a_fork_gets_advice_that_works_and_leaves_the_cluster_running() -> None:
    output = run("""
        def work():
            try:
                cluster.produce("orders", ["lost"])
            except holdfast.HoldfastError as error:
                print(error.code, error)
            with holdfast.Connection(cluster.bootstrap_servers) as own:
                own.produce("orders", ["tea"])

        with holdfast.Cluster(brokers=1, topics=["orders"]) as cluster:
            atexit.register(cluster.close)
            worker = multiprocessing.get_context("fork").Process(target=work)
            worker.start()
            worker.join()
            if os.fork() == 0:
                sys.exit()
            print(worker.exitcode, os.wait()[1], [each.text() for each in cluster.records("orders")])
    """)
    advice, result = output.splitlines()
    assert advice.startswith("UNSUPPORTED This process is a fork.") and "holdfast.Connection" in advice
    assert result == "0 0 ['tea']"


@needs_fork
def test_a_fork_does_not_hold_the_pipe_that_keeps_the_cluster_alive() -> None:
    output = run("""
        with holdfast.Cluster(brokers=1) as cluster:
            wait, release = os.pipe()
            if os.fork() == 0:
                os.close(release)
                os.read(wait, 1)
                os._exit(0)
            cluster._process.child.stdin.close()
            print(cluster._process.child.wait(120))
    """)
    assert output == "0\n"


def test_sending_a_cluster_to_another_process_fails_with_advice(holdfast_session: Cluster) -> None:
    for each in holdfast_session, holdfast_session.broker(1):
        with pytest.raises(TypeError, match="cannot be pickled.*holdfast.Connection"):
            pickle.dumps(each)
