import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger, Timers, TimerTask } from "../../core/ports/index.ts";
import { AddressWatch } from "./address-watch.ts";
import { HostNames, type OnAddresses } from "./host-names.ts";

/** Host names whose lookups and timers end when the test says so. */
class Names {
  readonly lookups: OnAddresses[] = [];
  readonly lines: string[] = [];
  readonly moves: string[] = [];
  private readonly due = new Set<TimerTask>();
  private readonly timers: Timers = {
    schedule: (_ms, task) => {
      this.due.add(task);
      return { cancel: () => void this.due.delete(task) };
    },
  };
  private readonly log = (line: string): void => void this.lines.push(line);
  private readonly logger: Logger = {
    debug() {},
    info: this.log,
    warn: this.log,
    error() {},
    child: () => this.logger,
  };
  readonly hosts = new HostNames(this.timers, this.logger, (_host, done) => void this.lookups.push(done));

  addressOf(host: string): Promise<string> {
    return new Promise((resolve) =>
      this.hosts.lookUp(host, (error, found) => resolve(error?.message ?? found[0].address)),
    );
  }

  /** Ends the oldest lookup; with null, it fails. */
  answer(address: string | null): void {
    const done = this.lookups.shift() as OnAddresses;
    if (address === null) done(new Error("failed"), []);
    else done(null, [{ address, family: 4 }]);
  }

  resolve(answer: string | null): Promise<string> {
    const result = this.addressOf("a");
    this.answer(answer);
    return result;
  }

  passTime(): void {
    for (const task of [...this.due]) if (this.due.delete(task)) task.onTimer();
  }

  connect(answer: string | null): AddressWatch {
    const watch = new AddressWatch(this.hosts, this.timers, "a", ({ message }) => this.moves.push(message));
    watch.lookup("a", {}, () => {});
    this.answer(answer);
    return watch;
  }
}

const [OLD, NEW] = ["192.0.2.1", "192.0.2.2"];

test("connections to a host share a lookup that is under way, and later ones see a new address", async () => {
  const names = new Names();
  const first = ["a", "a", "b"].map((host) => names.addressOf(host));
  assert.equal(names.lookups.length, 2);
  names.passTime();
  names.answer(OLD);
  names.answer(null);
  assert.deepEqual(await Promise.all(first), [OLD, OLD, "failed"]);
  assert.equal(await names.resolve(NEW), NEW);
});

test("the last good address serves while lookups fail, and the outage is logged once", async () => {
  const names = new Names();
  for (const answer of [OLD, null, null]) assert.equal(await names.resolve(answer), OLD);
  assert.equal(await names.resolve(NEW), NEW);
  assert.deepEqual(names.lines, [
    "A host name cannot be resolved, so its last address is used.",
    "A host name can be resolved again.",
  ]);
});

test("the last good address serves while a lookup hangs, and a late answer replaces it", async () => {
  const names = new Names();
  await names.resolve(OLD);
  const waiting = names.addressOf("a");
  names.passTime();
  assert.deepEqual([await waiting, await names.addressOf("a"), names.lookups.length], [OLD, OLD, 1]);
  names.answer(NEW);
  assert.equal(await names.resolve(null), NEW);
});

test("a stopping node looks up only the hosts whose address it has never had", async () => {
  const names = new Names();
  await names.resolve(OLD);
  names.hosts.freeze();
  assert.equal(await names.addressOf("a"), OLD);
  assert.equal(names.lookups.length, 0);
  const unknown = names.addressOf("b");
  names.answer(NEW);
  assert.equal(await unknown, NEW);
});

test("an attempt to connect to the last good address ends once the host is back at another", async () => {
  const names = new Names();
  await names.resolve(OLD);
  names.connect(null);
  for (const answer of [null, OLD, NEW]) {
    names.passTime();
    names.answer(answer);
  }
  assert.equal(names.moves.length, 0);
  names.passTime();
  assert.deepEqual(names.moves, [`a is no longer at ${OLD}`]);
});

test("an open connection ends only if its host has moved and a request gets no response", async () => {
  for (const answer of [OLD, NEW, null]) {
    for (const peer of ["idle", "responds", "silent before", "silent after", "closed"]) {
      const names = new Names();
      const watch = names.connect(OLD);
      watch.onResponded();
      if (peer === "silent before") watch.onSent();
      await names.resolve(answer);
      if (peer !== "idle" && peer !== "silent before") watch.onSent();
      if (peer === "responds") watch.onResponded();
      if (peer === "closed") watch.close();
      names.passTime();
      assert.equal(names.moves.length, Number(answer === NEW && peer.startsWith("silent")), `${answer}, ${peer}`);
    }
  }
});

test("an address at which another node has responded is tried last, also if the next lookup fails", async () => {
  const names = new Names();
  const both = ["10.0.0.1", "10.0.0.2"].map((address) => ({ address, family: 4 }));
  names.hosts.refresh("a");
  names.lookups.shift()?.(null, both);
  names.hosts.refresh("a", "10.0.0.1");
  const next = names.addressOf("a");
  names.lookups.shift()?.(null, both);
  assert.equal(await next, "10.0.0.2");
  names.hosts.refresh("a", "10.0.0.2");
  assert.equal(await names.resolve(null), "10.0.0.1");
});
