import assert from "node:assert/strict";
import { test } from "node:test";
import type { FromWorker, Script, ToWorker } from "../../src/learn/tab/protocol.ts";
import { TabSession } from "../../src/learn/tab/session.ts";

type MessageOf<T extends FromWorker["type"]> = Extract<FromWorker, { type: T }>;

/**
 * Simulates the page that exchanges messages with the worker. Its clock advances by 16 ms each time
 * it is read.
 */
class Page {
  private readonly received: FromWorker[] = [];
  private readonly session: TabSession;
  private nowMs = 0;
  private wake = (): void => undefined;

  constructor() {
    const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
    this.session = new TabSession({
      release: "test",
      post: (message) => {
        this.received.push(message);
        this.wake();
      },
      now: () => {
        this.nowMs += 16;
        return this.nowMs;
      },
      turn,
      sleep: turn,
    });
    void this.session.run();
  }

  send(message: ToWorker): void {
    this.session.receive(message);
  }

  /** Waits for the next message of this type. Earlier messages are dropped. */
  async next<T extends FromWorker["type"]>(type: T): Promise<MessageOf<T>> {
    for (;;) {
      const found = this.received.findIndex((each) => each.type === type);
      if (found >= 0) return this.received.splice(0, found + 1).at(-1) as MessageOf<T>;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }
}

test("queries do not change a run that is paused, resumed and rewound", async () => {
  const page = new Page();
  page.send({ type: "open", seed: 5, script: [], us: 0 });
  const first = await page.next("hash");
  assert.equal(first.us, 1_000_000);
  page.send({ type: "ask", id: 1, path: "/api/status" });
  assert.equal((await page.next("answer")).status, 200);
  const body = { topic: "orders", replicas: 3 };
  page.send({ type: "do", id: 2, command: { path: "/api/story/topic", body } });
  assert.deepEqual((await page.next("script")).script, [{ at: 1_000_000, path: "/api/story/topic", body }]);
  page.send({ type: "speed", speed: 1 });
  assert.deepEqual(await page.next("answer"), { type: "answer", id: 2, status: 200, body: { topic: "orders" } });
  page.send({ type: "to", us: 1_500_000 });
  const later = await page.next("hash");
  page.send({ type: "ask", id: 3, path: "/api/topics/orders" });
  assert.equal((await page.next("answer")).status, 200);
  page.send({ type: "to", us: 1_000_000 });
  assert.equal((await page.next("hash")).us, 1_000_000);
  page.send({ type: "to", us: 1_500_000 });
  assert.deepEqual(await page.next("hash"), later);
});

test("a script that cannot be played is rejected with an error that gives the reason", async () => {
  const page = new Page();
  const path = "/api/run";
  const rejected: readonly (readonly [Script, number, RegExp])[] = [
    [[], 0.5, /whole number of microseconds.*0\.5/],
    [[{ at: 5, path: "/elsewhere", body: null }], 0, /Action 1 .*"\/elsewhere"/],
    [
      [
        { at: 5, path, body: null },
        { at: 4, path, body: null },
      ],
      0,
      /Action 2 has an invalid time: 4\. .* in ascending order/,
    ],
    [[{ at: 5, path, body: "x".repeat(70_000) }], 0, /Action 1 is longer than 65536/],
    [Array.from({ length: 501 }, (_, at) => ({ at, path, body: null })), 0, /at most 500 actions, not 501/],
  ];
  for (const [script, us, sentence] of rejected) {
    page.send({ type: "open", seed: 1, script, us });
    assert.match((await page.next("failed")).error, sentence);
  }
  page.send({ type: "ask", id: 1, path: "/api/status" });
  assert.equal((await page.next("answer")).status, 409);
});
