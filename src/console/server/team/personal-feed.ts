import { rightsForEvent, withoutClientReason } from "../../../core/security/event-rights.ts";
import type { ConsoleEvent, Hello } from "../../event.ts";
import type { StreamedFeed } from "../feed/event-response.ts";
import type { ConsoleFeed, ReportedEvent, Watcher } from "../feed/feed.ts";
import type { RouteFeed } from "../served-cluster.ts";
import type { KnownRights } from "./known-rights.ts";
import type { Login } from "./logins.ts";

/** Pause between two checks of a stream's new events, in ms. Each may list all topics. */
const CHECK_PAUSE_MS = 1_000;
const MAX_UNCHECKED_EVENTS = 30_000;

/** The part of a cluster's events that one person may see. */
export class PersonalFeed implements RouteFeed, StreamedFeed {
  readonly run: string;
  private readonly shared: ConsoleFeed;
  private readonly login: Login;
  private readonly rights: KnownRights;
  private readonly onAction: (action: string) => void;

  constructor(shared: ConsoleFeed, login: Login, rights: KnownRights, onAction: (action: string) => void) {
    this.run = shared.run;
    this.shared = shared;
    this.login = login;
    this.rights = rights;
    this.onAction = onAction;
  }

  get source(): ConsoleFeed["source"] {
    return this.shared.source;
  }

  get newest(): number {
    return this.shared.newest;
  }

  hello(): Hello {
    return this.shared.hello();
  }

  /** Routes show the result only with a description of the group, which the brokers have authorized. */
  rebalanceOf(group: string): ReturnType<ConsoleFeed["rebalanceOf"]> {
    const { last, since } = this.shared.rebalanceOf(group);
    return { last: last && withoutClientReason(last), since };
  }

  /** Adds an action. Its text may name anything, so only this person sees it. */
  add(event: ReportedEvent): void {
    this.onAction(event.cause ?? "");
    this.shared.add({ ...event, detail: { ...event.detail, person: this.login.id } });
  }

  /** Ignores the watcher's topic, because only the course follows single records. */
  watch(since: number, watcher: Watcher): () => void {
    const unchecked: ConsoleEvent[] = [];
    let isChecking = false;
    const check = async (): Promise<void> => {
      isChecking = true;
      // The stored events arrive within this turn.
      await this.login.runtime.pause(0);
      while (unchecked.length > 0) {
        const events = unchecked.splice(0);
        await this.rights.learn(events.flatMap((event) => rightsForEvent(event) ?? []));
        for (const event of events) if (this.maySee(event)) watcher.onEvent(withoutClientReason(event));
        await this.login.runtime.pause(CHECK_PAUSE_MS);
      }
      isChecking = false;
    };
    const onEvent = (event: ConsoleEvent): void => {
      if (unchecked.length < MAX_UNCHECKED_EVENTS) unchecked.push(event);
      if (!isChecking) void check();
    };
    return this.shared.watch(since, { topic: null, partition: 0, onEvent });
  }

  private maySee(event: ConsoleEvent): boolean {
    if (event.kind === "action") return event.detail?.person === this.login.id;
    return rightsForEvent(event)?.every((right) => this.rights.has(right)) ?? false;
  }
}
