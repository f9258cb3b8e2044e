"""Stores orders in Redis. The argument selects a variant; test/chaos/frameworks/faststream.long.test.ts has the verdicts."""

import asyncio
import json
import os
import sys

from faststream import AckPolicy, FastStream
from faststream.kafka import KafkaBroker, KafkaMessage
from redis.asyncio import Redis

VARIANT = sys.argv[1]
redis = Redis.from_url(os.environ["REDIS_URL"])
broker = KafkaBroker(os.environ["KAFKA_BROKERS"].split(","), logger=None)
policy = {} if VARIANT == "default-policy" else {"ack_policy": AckPolicy.NACK_ON_ERROR}


@broker.subscriber("orders", "refunds", group_id="cache", auto_offset_reset="earliest", **policy)
async def store(message: KafkaMessage):
    try:
        order = json.loads(message.body)["id"]
    except ValueError:
        if VARIANT == "fails-on-invalid":
            await asyncio.sleep(0.2)
            raise
        return
    if VARIANT == "marks-first" and not await redis.set(f"seen:{order}", 1, nx=True):
        return
    try:
        await (redis.rpush if VARIANT == "appends" else redis.sadd)("invoices", order)
    except Exception:
        await asyncio.sleep(0.2)
        raise


asyncio.run(FastStream(broker, logger=None).run())
