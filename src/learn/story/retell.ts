import type { ConsoleEvent } from "../../console/event.ts";
import type { Play } from "./play.ts";
import { Story } from "./story.ts";

/**
 * Tells the events that `live` has seen again, as the story of the play's subject. `live` itself follows the last
 * message and the last failure. Returns null if nothing has been sent.
 */
export function retell(live: Story, { subject }: Play, events: readonly ConsoleEvent[]): Story | null {
  if (subject === null) return null;
  const focus = { run: subject.message.run, faultSeq: subject.death?.seq ?? null };
  const story = new Story(live.base, live.topic, live.partition, focus);
  for (const event of events) if (event.seq <= live.seq) story.apply(event);
  return story;
}
