import assert from "node:assert/strict";
import { test } from "node:test";
import { currentMoment } from "../client/contact.js";
import { TestPorts } from "../storage/testing/ports.js";
import { FetchContacts } from "./fetch-contacts.js";
import type { Quorum } from "./quorum.js";
import { QuorumContact } from "./quorum-contact.js";
import type { RaftListener } from "./raft-listener.js";

const ISOLATED_MS = 1000;

test("a node may be outdated during a silence, and while it catches up afterwards", () => {
  const ports = new TestPorts();
  const { clock } = ports;
  const quorum = { state: { name: "follower" }, local: { id: 1 }, voters: { ids: [1, 2, 3], majority: 2 } };
  const contact = new QuorumContact(
    clock,
    quorum as unknown as Quorum,
    new FetchContacts(clock),
    {} as RaftListener,
    ISOLATED_MS,
  );
  const fetchAfter = (ms: number) => {
    ports.advance(ms);
    contact.onFetched(currentMoment(clock));
    return contact.mayBeOutdated;
  };
  assert.equal(fetchAfter(600), false);
  ports.advance(ISOLATED_MS);
  assert.equal(contact.mayBeOutdated, true);
  assert.deepEqual([fetchAfter(0), fetchAfter(600), fetchAfter(600)], [true, true, false]);
});
