import assert from "node:assert/strict";
import { test } from "node:test";
import { controlGroupLimit } from "./control-group.ts";

function limitOf(membership: string, files: Record<string, string>): number | null {
  return controlGroupLimit((path) =>
    path === "/proc/self/cgroup" ? membership : (files[path.replace("/sys/fs/cgroup/", "")] ?? ""),
  );
}

test("the lowest limit of a unit and its slices applies", () => {
  const unit = "0::/kafka.slice/node.service\n";
  const own = "kafka.slice/node.service/memory";
  assert.equal(limitOf(unit, { [`${own}.max`]: "max\n", "kafka.slice/memory.max": "700\n" }), 700);
  assert.equal(limitOf(unit, { [`${own}.high`]: "500\n", "kafka.slice/memory.max": "700\n" }), 500);
  assert.equal(limitOf("0::/\n", { "memory.max": "900\n" }), 900);
});

test("with cgroup v1, a reservation is not a limit", () => {
  const files = {
    "memory/memory.stat": "rss 1\nhierarchical_memory_limit 800\n",
    "memory/memory.soft_limit_in_bytes": "100\n",
  };
  assert.equal(limitOf("5:cpu:/x\n4:memory:/docker/abc\n0::/\n", files), 800);
});

test("there is no limit outside Linux, or if no group has one", () => {
  assert.deepEqual([limitOf("", {}), limitOf("0::/\n", { "memory.max": "max\n" })], [null, null]);
});
