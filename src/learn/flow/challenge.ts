// The texts of the challenge: lose an acknowledged message.

import { counted } from "../../core/base/text.ts";
import { hasWiped, rackOf, type Settings } from "./run.ts";
import type { StepTexts } from "./steps.ts";
import type { FlowView, Loss } from "./view.ts";

export function tellChallenge({ run: { settings, actions }, loss, counts }: FlowView): StepTexts {
  if (loss !== null) {
    return {
      heading: `You lost ${counted(counts.lost, "acknowledged message")}.`,
      text: lossReason(loss, settings),
      ...(loss.successor > 0
        ? {
            difference:
              "There, a leader that is cut off keeps acknowledging for 9 seconds or more. A real Holdfast broker stops within 2 seconds.",
          }
        : {}),
    };
  }
  const place = settings.racks > 0 ? "one disk or one rack" : "one disk";
  if (!hasWiped(actions)) {
    return {
      heading: "Can you lose an acknowledged message?",
      text: `You may kill any brokers, cut them off from each other, and wipe (erase) ${place}. Changing a setting starts a new cluster. The controller, which chooses the leaders, cannot fail here.`,
    };
  }
  return {
    heading: "Nothing is lost. Try other settings.",
    text: `Every acknowledged message is still on a disk. You have wiped ${place}, and a run allows only one wipe.`,
    difference:
      "If all replicas of a partition crash, it may make the wiped replica the leader and lose messages. Holdfast waits for a replica that has them all.",
  };
}

function lossReason({ message, leader, holders, successor }: Loss, { replicas, acks }: Settings): string {
  if (successor > 0)
    return `With acks=1, broker ${leader} acknowledged ${message} before a follower had it. Then broker ${successor} became the leader without it.`;
  const wiped = `Only ${holders.length > 1 ? "brokers" : "broker"} ${holders.join(" and ")} had ${message}, and you wiped`;
  if (holders.length > 1) return `${wiped} their rack. min.insync.replicas counts replicas, not racks.`;
  if (replicas === 1) return `${wiped} its disk. With one replica, there is no other copy.`;
  if (acks === 1) return `${wiped} its disk. With acks=1, a leader does not wait for its followers.`;
  return `${wiped} its disk. With min.insync.replicas=1, acks=all can mean the leader alone.`;
}

/** Returns a way to lose a message with the run's settings, or the reason why there is none. */
export function challengeHint({ run: { settings }, partitions }: FlowView): string {
  const { replicas, acks, minInsync, racks } = settings;
  if (replicas === 1) return "Each message is on only one disk. Wipe a leader.";
  if (acks === 1)
    return "With acks=1, a leader does not wait for its followers. Cut off a leader. If no message arrives just then, try again.";
  if (minInsync === 1)
    return "With min.insync.replicas=1, a leader may acknowledge alone. Kill its followers, wait a moment, and wipe the leader.";
  for (const rack of "ABC".slice(0, racks)) {
    const isInRack = ({ broker }: { broker: number }): boolean => rackOf(broker, settings) === rack;
    if (partitions.some((each) => each.replicas.filter(isInRack).length >= minInsync))
      return `Rack ${rack} has enough replicas to acknowledge alone. Kill the other brokers, wait a moment, and wipe the rack.`;
  }
  return `These settings are safe: a message is on ${minInsync} disks before it is acknowledged. Lower acks, replicas or min.insync.replicas.`;
}
