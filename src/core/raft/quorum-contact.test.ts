import assert from "node:assert/strict";
import { test } from "node:test";
import { currentAwakeMoment } from "../client/contact.ts";
import type { Ports } from "../ports/index.ts";
import { TestPorts } from "../storage/testing/ports.ts";
import { FetchContacts } from "./fetch-contacts.ts";
import type { Quorum } from "./quorum.ts";
import { QuorumContact } from "./quorum-contact.ts";
import type { RaftListener } from "./raft-listener.ts";

const ISOLATED_MS = 1000;

test("a node may be outdated during a silence, and while it catches up afterwards", () => {
  const ports = new TestPorts();
  const quorum = { state: { name: "follower" }, local: { id: 1 }, voters: { ids: [1, 2, 3], majority: 2 } };
  const listener = { appliedOffset: 10 };
  const contact = new QuorumContact(
    ports,
    quorum as unknown as Quorum,
    new FetchContacts(ports),
    listener as RaftListener,
    ISOLATED_MS,
  );
  const fetchAfter = (ms: number) => {
    ports.advance(ms);
    contact.onFetched(currentAwakeMoment(ports));
    contact.onLeaderEndOffset(12);
    assert.equal(contact.isIsolated, contact.mayBeOutdated);
    return contact.mayBeOutdated;
  };
  assert.equal(fetchAfter(600), false);
  ports.advance(ISOLATED_MS);
  assert.equal(contact.mayBeOutdated, true);
  assert.deepEqual([fetchAfter(0), fetchAfter(600), fetchAfter(600)], [true, true, true]);
  listener.appliedOffset = 12;
  assert.equal(fetchAfter(0), false);
});

test("after a stall, a node stays in doubt until it has applied what the leader has now", () => {
  const time = { nowMs: 0, stalledMs: 0 };
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs, skippedMs: () => 0 };
  const ports = { clock, loop: { stalledMs: () => time.stalledMs } } as Ports;
  const quorum = { state: { name: "follower" }, local: { id: 1 }, voters: { ids: [1, 2, 3], majority: 2 } };
  const listener = { appliedOffset: 10 };
  const contacts = new FetchContacts(ports);
  const contact = new QuorumContact(
    ports,
    quorum as unknown as Quorum,
    contacts,
    listener as RaftListener,
    ISOLATED_MS,
  );
  const sentBeforeStall = currentAwakeMoment(ports);
  Object.assign(time, { nowMs: 5000, stalledMs: 5000 });
  contact.onFetched(sentBeforeStall);
  contact.onLeaderEndOffset(10);
  assert.deepEqual(
    [contact.isInDoubt, contact.silentMs],
    [true, 5000],
    "a response from before the stall proves nothing",
  );
  contact.onFetched(currentAwakeMoment(ports));
  contact.onLeaderEndOffset(12);
  assert.deepEqual([contact.isInDoubt, contact.silentMs], [true, 0]);
  listener.appliedOffset = 12;
  assert.deepEqual([contact.isInDoubt, contact.mayBeOutdated], [false, false]);
});
