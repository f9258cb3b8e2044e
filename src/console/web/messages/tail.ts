import { useEffect, useRef, useState } from "react";
import type { PartFormats } from "../../../admin/search/part-formats";
import type { Message, Slice } from "../../shapes";
import { ask } from "../ui/api";

export const MAX_TAIL_RECORDS = 500;
/** Number of records per request. */
const REQUEST_RECORDS = 500;
/**
 * Minimum time between two requests, in ms. If more records arrive in that time than the page can
 * show, some are skipped and counted.
 */
const BUSY_MS = 100;
const IDLE_MS = 250;
const RETRY_MS = 1000;
const MAX_BEHIND = 2000;

export interface Tail {
  readonly records: readonly Message[];
  readonly seen: number;
  readonly dropped: number;
  /**
   * Whether records were skipped. If so, `seen` and `dropped` include offsets that may have no
   * record.
   */
  readonly hasSkipped: boolean;
  readonly error: unknown;
}

export const EMPTY_TAIL: Tail = { records: [], seen: 0, dropped: 0, hasSkipped: false, error: null };

/** Tails a partition. Counts the records that the page drops because they arrive too fast. */
export function useTail(on: boolean, topic: string, partition: string, formats: PartFormats): Tail {
  const [state, setState] = useState<Tail>(EMPTY_TAIL);
  const next = useRef<number | "oldest" | null>(null);
  useEffect(() => {
    if (!on) return;
    let isOver = false;
    next.current = null;
    let topicId: string | undefined;
    setState(EMPTY_TAIL);
    const round = async (): Promise<number> => {
      const from = next.current === null ? "newest" : String(next.current);
      const slice = await fetchSlice(messagesPath(topic, partition, from, REQUEST_RECORDS), formats);
      if (isOver) return 0;
      const isRecreated = topicId !== undefined && slice.topicId !== topicId;
      topicId = slice.topicId;
      if (isRecreated) {
        next.current = "oldest";
        setState(EMPTY_TAIL);
        return 0;
      }
      const behind = slice.highWatermark - slice.next;
      const skipped = behind > MAX_BEHIND ? behind - REQUEST_RECORDS : 0;
      next.current = slice.next + skipped;
      const { records } = slice;
      if (records.length === 0 && skipped === 0) return IDLE_MS;
      setState((old) => {
        const newest = old.records[0]?.offset ?? -1;
        const all = [...records.filter(({ offset }) => offset > newest).reverse(), ...old.records];
        return {
          records: all.slice(0, MAX_TAIL_RECORDS),
          seen: old.seen + records.length + skipped,
          dropped: old.dropped + Math.max(0, all.length - MAX_TAIL_RECORDS) + skipped,
          hasSkipped: old.hasSkipped || skipped > 0,
          error: null,
        };
      });
      return BUSY_MS;
    };
    const follow = async (): Promise<void> => {
      while (!isOver) {
        let pauseMs: number;
        try {
          pauseMs = await round();
        } catch (error) {
          setState((old) => ({ ...old, error }));
          // The next record may have been deleted, so continue with the newest records.
          next.current = null;
          pauseMs = RETRY_MS;
        }
        await new Promise((done) => setTimeout(done, pauseMs));
      }
    };
    void follow();
    return () => {
      isOver = true;
    };
  }, [on, topic, partition, formats]);
  return state;
}

/**
 * Returns the path of a request for records. With `whole`, the response contains up to a megabyte
 * of each field, as filters require; otherwise it contains only the start of each field.
 */
export function messagesPath(topic: string, partition: string, from: string, limit: number, whole = false): string {
  const place = `topic=${encodeURIComponent(topic)}&partition=${partition}&from=${from}`;
  return `/api/messages?${place}&limit=${limit}${whole ? "&whole=1" : ""}`;
}

export function fetchSlice(path: string, formats: PartFormats): Promise<Slice> {
  return ask(path, (formats.key ?? formats.value) === undefined ? undefined : { formats });
}
