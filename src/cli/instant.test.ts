import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { timeParser } from "./instant.ts";

const parse = timeParser("--to-datetime");

test("a time without a zone is local time, and a date without a time means the start of that day", () => {
  assert.equal(parse("2026-01-31T12:00:00Z"), Date.UTC(2026, 0, 31, 12));
  assert.equal(parse("2026-01-31T12:00:00.25+02:00"), Date.UTC(2026, 0, 31, 10, 0, 0, 250));
  assert.equal(parse("2026-01-31T12:00-0530"), Date.UTC(2026, 0, 31, 17, 30));
  assert.equal(parse("2026-12-10"), new Date(2026, 11, 10).getTime());
  assert.equal(parse("2026-12-10T08:30"), new Date(2026, 11, 10, 8, 30).getTime());
  assert.equal(parse("2026-12-10 08:30:00"), parse("2026-12-10T08:30"));
});

/** Returns how a process with this `TZ` prints the start of a day. */
function midnightIn(zone: string): string {
  const module = fileURLToPath(new URL("./instant.ts", import.meta.url));
  const code = `const { timeParser, formatTime } = await import(${JSON.stringify(module)}); console.log(formatTime(timeParser("x")("2026-12-10")))`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "-e", code], {
    env: { ...process.env, TZ: zone },
    encoding: "utf8",
  });
  return stdout.trim();
}

test("a date means local midnight and is printed in the machine's time zone", () => {
  assert.equal(midnightIn("America/New_York"), "2026-12-10T00:00:00-05:00 (America/New_York)");
  assert.match(midnightIn("CST-8"), /^2026-12-10T00:00:00\+08:00/);
});

test("a day or hour that does not exist is rejected", () => {
  for (const wrong of [
    "2026-02-30",
    "2025-02-29",
    "2026-13-01",
    "2026-01-31T24:00",
    "2026-01-31T12:60",
    "2026-01-31T12:00-25:00",
  ])
    assert.throws(() => parse(wrong), new RegExp(`--to-datetime ${wrong}: this day or hour does not exist`));
  for (const wrong of ["noon", "2026-1-1", "2026-01-31 12", ""]) assert.throws(() => parse(wrong), /invalid time/);
});
