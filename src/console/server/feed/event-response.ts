import type { Context } from "hono";
import { clearInterval, setInterval } from "../../../runtime/time/real-time.ts";
import type { ConsoleFeed } from "./feed.ts";

/**
 * Maximum number of chunks queued for one browser tab. A tab that falls further behind is
 * disconnected. The tab then reconnects and receives the stored events.
 */
const MAX_QUEUED_CHUNKS = 20_000;
const PING_MS = 10_000;

export type StreamedFeed = Pick<ConsoleFeed, "run" | "newest" | "hello" | "watch">;

/**
 * Returns the event stream for a browser tab. `topic` in the query names the topic whose record
 * events the tab needs, `partition` is the partition to poll if the brokers publish no events, and
 * `since` is the event after which the stream starts. While it is open, `closers` has a function that ends it.
 */
export function eventStream(context: Context, feed: StreamedFeed, closers?: Set<() => void>): Response {
  const topic = context.req.query("topic") ?? null;
  const partition = Number(context.req.query("partition") ?? 0);
  const since = resumeAfterSeq(context, feed);
  const encoder = new TextEncoder();
  let leave = (): void => undefined;
  const body = new ReadableStream<Uint8Array>(
    {
      start(controller) {
        const ping = setInterval(() => send(": still here\n\n"), PING_MS);
        let isOpen = true;
        send(`retry: 500\nevent: hello\ndata: ${JSON.stringify(feed.hello())}\n\n`);
        const end = feed.watch(since, {
          topic,
          partition,
          onEvent: (event) => send(`id: ${event.seq}.${feed.run}\ndata: ${JSON.stringify(event)}\n\n`),
        });
        leave = () => {
          if (!isOpen) return;
          isOpen = false;
          clearInterval(ping);
          closers?.delete(close);
          end();
        };
        closers?.add(close);

        function send(text: string): void {
          if (isOpen === false) return;
          controller.enqueue(encoder.encode(text));
          if ((controller.desiredSize ?? 0) <= -MAX_QUEUED_CHUNKS) close();
        }

        function close(): void {
          leave();
          controller.close();
        }
      },
      cancel: () => leave(),
    },
    { highWaterMark: 1 },
  );
  return new Response(body, { headers: { "Content-Type": "text/event-stream", "X-Accel-Buffering": "no" } });
}

/**
 * Returns the number of the event after which the stream starts. If the number is negative, the
 * stream starts with a `gap` event, followed by all stored events.
 */
function resumeAfterSeq(context: Context, feed: StreamedFeed): number {
  const last = context.req.header("last-event-id");
  if (last !== undefined) {
    const [seq, run] = last.split(".");
    // A restarted console numbers its events from 1 again, so a number from another run has no
    // meaning.
    return run === feed.run && /^\d+$/.test(seq) ? Number(seq) : -1;
  }
  const since = context.req.query("since");
  return since === undefined || !/^\d+$/.test(since) ? feed.newest : Number(since);
}
