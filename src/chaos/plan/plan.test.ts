import assert from "node:assert/strict";
import { test } from "node:test";
import type { ChaosOptions } from "../options.ts";
import { planOf } from "./plan.ts";

const plan = (options: Partial<ChaosOptions>) =>
  planOf({ command: ["program"], input: "orders", output: "invoices", ...options }, (name) => name);

test("the program gets a dependency's address with only the host and port replaced", () => {
  const cases: [given: string, port: number, replaced: string][] = [
    ["postgres://app:p@ss@localhost:5433/shop?a=b", 5433, "postgres://app:p@ss@127.0.0.1:7/shop?a=b"],
    ["jdbc:postgresql://localhost/shop", 5432, "jdbc:postgresql://127.0.0.1:7/shop"],
    ["postgresql+asyncpg://app@[::1]/shop", 5432, "postgresql+asyncpg://app@127.0.0.1:7/shop"],
    ["redis://127.0.0.1", 6379, "redis://127.0.0.1:7"],
    ["localhost:6379", 6379, "127.0.0.1:7"],
    ["6379", 6379, "7"],
    ["app:secret@tcp(localhost:3306)/shop", 3306, "app:secret@tcp(127.0.0.1:7)/shop"],
    ["user=app host=localhost port=5432", 5432, "user=app host=127.0.0.1 port=7"],
    ["Host=localhost;Port=5432;Database=shop", 5432, "Host=127.0.0.1;Port=7;Database=shop"],
  ];
  for (const [given, port, replaced] of cases) {
    for (const options of [{ dependency: `DB=${given}` }, { dependency: "DB", env: { DB: given } }]) {
      const [dependency] = plan(options).dependencies;
      assert.deepEqual([dependency.port, dependency.through(7)], [port, replaced]);
    }
  }
});

test("a dependency or endpoint on another machine is rejected, and the error has no password", () => {
  for (const host of ["db.example", "192.0.2.1", "localhost.example", "127.0.0.999", "[2001:db8::1]"]) {
    const isRejection = ({ message }: Error): boolean => /is not this machine/.test(message) && !/secret/.test(message);
    assert.throws(() => plan({ dependency: `DB=postgres://app:secret@${host}:5432/shop` }), isRejection);
    assert.throws(() => plan({ input: undefined, inputHttp: `http://${host}:8080/orders` }), isRejection);
  }
});

test("options that contradict each other are rejected", () => {
  const cases: [Partial<ChaosOptions>, RegExp][] = [
    [{ dependency: "postgres://localhost/shop" }, /needs a variable's name/],
    [{ dependency: "NO_SUCH_VARIABLE" }, /the address is missing/],
    [{ dependency: "DB=shop.db" }, /no host and port/],
    [{ dependency: "5432=localhost:5432" }, /different ports/],
    [{ dependency: ["DB=1", "DB=2"] }, /DB is given twice/],
    [{ inputHttp: "/orders" }, /input and inputHttp cannot be combined/],
    [{ input: undefined, inputHttp: "GET /orders" }, /POST, PUT or PATCH/],
    [{ input: ["orders", "orders"] }, /given twice/],
    [{ input: ["orders", "refunds"], key: ["a", "b"] }, /Write TOPIC=/],
    [{ output: undefined, check: "true", aggregate: true }, /aggregate needs setup/],
    [{ only: ["write-fails"] }, /write-fails needs dependency/],
  ];
  for (const [options, message] of cases) assert.throws(() => plan(options), message);
});
