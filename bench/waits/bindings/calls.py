"""Makes the calls that ../wait-for.ts measures."""

from pathlib import Path

from holdfast import Cluster

values = Path("values").read_text(encoding="utf-8").split("\n")
records = [{"key": f"k{at}", "value": value} for at, value in enumerate(values)]
with Cluster(brokers=1, topics=["t"]) as cluster:
    input("start\n")
    cluster.produce("t", records)
    input("produce\n")
    cluster.wait_for_record("t", lambda record: record.text() == values[-1], timeout=600)
    input("waitFor\n")
    cluster.records("t")
    input("records\n")
