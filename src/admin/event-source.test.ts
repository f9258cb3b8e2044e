import assert from "node:assert/strict";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { EventSource, type EventSourceOptions, type StreamedEvent } from "./event-source.ts";

/**
 * Connects an `EventSource` to a server that responds by calling `serve`. `calls` records the calls
 * to the listener.
 */
async function startStream(
  options: EventSourceOptions,
  serve: (n: number, request: IncomingMessage, to: ServerResponse) => void,
) {
  let count = 0;
  const server = createServer((request, response) => serve(++count, request, response));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const calls: string[] = [];
  let wake: () => void = () => undefined;
  const record = (what: string): void => {
    calls.push(what);
    wake();
  };
  const { port } = server.address() as AddressInfo;
  const listener = {
    onEvent: ({ broker, kind, ...rest }: StreamedEvent) => record(`${broker} ${kind} ${JSON.stringify(rest)}`),
    onConnected: (_: number, clock: string) => record(`connected ${clock}`),
    onLost: () => record("lost"),
  };
  const source = new EventSource(7, { host: "127.0.0.1", port }, listener, { retryMs: 1, ...options });
  source.open();
  return {
    source,
    /** Waits until the listener has been called `length` times, and returns all calls. */
    until: async (length: number): Promise<string[]> => {
      while (calls.length < length)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      return calls;
    },
    close: async (): Promise<void> => {
      source.close();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

const head = (to: ServerResponse): ServerResponse => to.writeHead(200, { "Holdfast-Clock": "c1" });

test("an event stream is read without gaps across chunk boundaries and reconnections", async () => {
  const lastEventIds: unknown[] = [];
  const stream = await startStream({}, (_, request, response) => {
    lastEventIds.push(request.headers["last-event-id"]);
    head(response);
    if (lastEventIds.length === 1) {
      const text =
        ': hello\n\nid: 4\nevent: isr\ndata: {"topic":"straße"}\n\nid: 5\nevent: topic\ndata: {}\n\nid: 6\nev';
      for (const byte of Buffer.from(text)) response.write(Buffer.of(byte));
      response.end();
    } else response.write("id: 6\nevent: leader\ndata: {}\n\n");
  });
  assert.deepEqual(await stream.until(6), [
    "connected c1",
    '7 isr {"topic":"straße"}',
    "7 topic {}",
    "lost",
    "connected c1",
    "7 leader {}",
  ]);
  assert.deepEqual(lastEventIds.slice(0, 2), [undefined, "5"]);
  await stream.close();
});

test("after a broker restarts, its events are read from the beginning", async () => {
  const lastEventIds: unknown[] = [];
  const stream = await startStream({ getProcessId: () => lastEventIds.length }, (_, request, response) => {
    lastEventIds.push(request.headers["last-event-id"]);
    head(response).end("id: 5\nevent: isr\ndata: {}\n\n");
  });
  await stream.until(6);
  assert.deepEqual(lastEventIds.slice(0, 2), [undefined, "0"]);
  await stream.close();
});

test("events are reported only after the caller admits the connection, even if they arrive earlier", async () => {
  const answers = [false, true];
  const admit = async (clock: string): Promise<boolean> => {
    assert.equal(clock, "c1");
    await new Promise((resolve) => setImmediate(resolve));
    return answers.shift() ?? true;
  };
  const stream = await startStream({ admit }, (n, _, response) => {
    head(response).write(`event: isr\ndata: {"n":${n}}\n\n`);
  });
  assert.deepEqual(await stream.until(2), ["connected c1", '7 isr {"n":2}']);
  await stream.close();
});

test("a source that changes its scope resumes after its last event, without reporting a lost stream", async () => {
  const requests: string[] = [];
  const stream = await startStream({ scope: "changes", fromBeginning: true }, (n, request, response) => {
    requests.push(`${request.url} after ${request.headers["last-event-id"]}`);
    head(response).write(`id: ${n}\nevent: isr\ndata: {}\n\n`);
  });
  await stream.until(2);
  stream.source.setScope("all");
  await stream.until(4);
  stream.source.setScope("changes");
  assert.equal((await stream.until(6)).includes("lost"), false);
  assert.deepEqual(requests, [
    "/events?traffic=none after 0",
    "/events?traffic=new after 1",
    "/events?traffic=none after 2",
  ]);
  await stream.close();
});
