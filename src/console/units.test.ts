import assert from "node:assert/strict";
import { test } from "node:test";
import { configQuantity } from "./units.ts";

test("durations and sizes in configs are shown with a unit", () => {
  const cases = [
    ["retention.ms", "604800000", "7 days"],
    ["log.retention.hours", "168", "7 days"],
    ["offsets.retention.minutes", "60", "1 hour"],
    ["replica.fetch.wait.max.ms", "500", "500 milliseconds"],
    ["session.timeout.ms", "90000", "90 seconds"],
    ["session.timeout.ms", "1500", "1,500 milliseconds"],
    ["segment.bytes", "1073741824", "1.0 GB"],
    ["log.cleaner.dedupe.buffer.size", "134217728", "128 MB"],
    ["retention.bytes", "-1", "unlimited"],
    ["flush.ms", "9223372036854775807", "unlimited"],
    ["socket.send.buffer.bytes", "-1", null],
    ["num.io.threads", "8", null],
    ["log.retention.ms", null, null],
  ] as const;
  for (const [name, value, expected] of cases) assert.equal(configQuantity(name, value), expected, `${name}=${value}`);
});
