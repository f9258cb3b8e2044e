import { useEffect, useState } from "react";
import type { ConsoleEvent, Hello } from "../../event";
import { backend } from "../ui/backend";

/** Maximum number of events kept in the page. */
export const MAX_EVENTS = 1000;
/**
 * Delay before the page opens a new stream after a fatal error, in ms. After such an error, the
 * stream does not reconnect by itself.
 */
const REOPEN_MS = 1000;

export interface KeyedEvent {
  /**
   * Unique key of the event. It contains the id of the console's process, because a restarted
   * console numbers its events from 1 again.
   */
  readonly key: string;
  readonly event: ConsoleEvent;
}

export interface ReceivedEvents {
  /** Received events, newest first. */
  readonly events: readonly KeyedEvent[];
  readonly state: "connecting" | "live" | "lost";
  readonly hello: Hello;
  /** Time at which the stream was lost, in ms since 1970, if `state` is "lost". */
  readonly lostAt: number;
}

const NO_HELLO: Hello = { newest: 0, source: "events", run: "", tNs: 0, ms: 0 };

/**
 * Receives the console's events while the page is open, including those missed before a reconnect.
 */
export function useEvents(): ReceivedEvents {
  const [events, setEvents] = useState<readonly KeyedEvent[]>([]);
  const [state, setState] = useState<ReceivedEvents["state"]>("connecting");
  const [hello, setHello] = useState(NO_HELLO);
  const [lostAt, setLostAt] = useState(0);
  useEffect(() => {
    let leave = (): void => undefined;
    let waiting: KeyedEvent[] = [];
    let run = "";
    let frame = 0;
    let timer: ReturnType<typeof setTimeout>;
    let isLost = false;
    const open = (): void => {
      leave = backend.watch("/api/events?since=0", {
        onHello: (greeting) => {
          run = greeting.run;
          isLost = false;
          setState("live");
          setHello(greeting);
        },
        onLost: (isFinal) => {
          if (!isLost) setLostAt(Date.now());
          isLost = true;
          setState("lost");
          if (isFinal) timer = setTimeout(open, REOPEN_MS);
        },
        onEvent: (event) => {
          waiting.push({ key: `${run}.${event.seq}.${event.kind === "gap" ? "gap" : ""}`, event });
          if (frame === 0) frame = requestAnimationFrame(take);
        },
      });
    };
    const take = (): void => {
      frame = 0;
      const more = waiting.reverse();
      waiting = [];
      setEvents((old) => {
        // A new stream starts with the oldest stored event, so skip the events that the page
        // already has.
        const known = new Set(old.map(({ key }) => key));
        return [...more.filter(({ key }) => !known.has(key)), ...old].slice(0, MAX_EVENTS);
      });
    };
    open();
    return () => {
      leave();
      clearTimeout(timer);
      cancelAnimationFrame(frame);
    };
  }, []);
  return { events, state, hello, lostAt };
}
