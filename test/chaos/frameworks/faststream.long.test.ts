import { pythonSkipReason } from "../../support/tools.ts";
import { startRedis, unlessRedis } from "../databases.ts";
import { pythonService } from "../python-services.ts";
import { advises, testSamples } from "../samples.ts";

testSamples(
  "FastStream with Redis",
  pythonSkipReason() || unlessRedis,
  async (variant, context) => {
    const { address, query } = await startRedis(context);
    return {
      ...(await pythonService("faststream_cache.py", variant)),
      input: ["orders", "refunds"],
      dependency: `REDIS_URL=redis://${address}/0`,
      outageMs: 7000,
      output: undefined,
      setup: query("flushall"),
      check: query(variant === "appends" ? "lrange invoices 0 -1" : "smembers invoices"),
    };
  },
  [
    { variant: "nacks" },
    {
      variant: "default-policy",
      bug: ["dependency-down", "lost", advises("faststream", "check-writes")],
      isInGate: true,
    },
    { variant: "default-policy", bug: ["kill-during-write", "lost", advises("faststream", "store-first")] },
    { variant: "appends", bug: ["response-lost", "duplicated", /write is not idempotent/] },
    { variant: "marks-first", bug: ["write-fails", "lost", /had already marked offset/] },
    { variant: "marks-first", bug: ["response-lost", "lost", /had already marked offset/] },
    {
      variant: "fails-on-invalid",
      options: { patienceMs: 10_000 },
      bug: ["poison", "stalled", advises("faststream", "poison")],
    },
  ],
);
