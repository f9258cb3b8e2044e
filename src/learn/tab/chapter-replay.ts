import type { ConsoleEvent } from "../../console/event.ts";
import { type ChapterRun, type Move, movesOf } from "../chapters/chapter.ts";
import { type ConsoleRequest, requestFor } from "../chapters/moves.ts";
import type { Command, Moment, Script } from "./protocol.ts";

interface TimedEvent {
  readonly us: Moment;
  readonly event: ConsoleEvent;
}

/**
 * Restores a chapter's progress from the actions and events of a run. A move has started once its
 * first action has been executed.
 */
export function replayChapter(run: ChapterRun, script: Script, events: readonly TimedEvent[]): void {
  let applied = 0;
  const applyUpTo = (us: Moment): void => {
    // An action may cause an event with the same timestamp, such as the exit of a killed process.
    // Therefore, start the action's move before applying the event, unless a move is already in
    // progress.
    while (applied < events.length && (events[applied].us < us || (events[applied].us === us && run.move !== null)))
      run.apply(events[applied++].event);
  };
  for (const action of script) {
    applyUpTo(action.at);
    const move = run.move === null ? findMove(run, action) : undefined;
    if (move !== undefined) run.begin(move);
  }
  applyUpTo(Number.POSITIVE_INFINITY);
}

function findMove(run: ChapterRun, command: Command): Move | undefined {
  return movesOf(run.step).find(
    ({ do: [action] }) => action.do !== "await" && isExpected(requestFor(action, run), command),
  );
}

function isExpected(expected: ConsoleRequest, { path, body }: Command): boolean {
  const fields = body as Readonly<Record<string, unknown>>;
  return (
    path === expected.path &&
    Object.entries(expected.body).every(([name, value]) => JSON.stringify(fields[name]) === JSON.stringify(value))
  );
}
