import type { ViewRight } from "../../core/security/event-rights.ts";
import { forEachInSlices } from "./slices.ts";

/** The labels that name a resource, in the broker's own series and in those that clients push. */
const NAMING_LABELS = new Map<string, ViewRight["type"]>([
  ["topic", "topic"],
  ["consumergroup", "group"],
  ["sharegroup", "group"],
  ["group_id", "group"],
  ["transactional_id", "transactional-id"],
]);
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/gs;
/** Clients choose the names and labels of the series that they push. */
const FROM_CLIENT = /^(# \w+ )?kafka_client_/;

/**
 * Returns the lines of `chunks` that a user may read. A series needs Describe on each resource that it names, and on
 * the cluster if it names none or comes from a client. Each chunk must consist of whole lines.
 */
export async function visibleSeries(
  chunks: readonly Uint8Array[],
  allows: (right: ViewRight) => boolean,
): Promise<Uint8Array[]> {
  const seesCluster = allows({ operation: "describe", type: "cluster", name: null });
  const isVisible = (line: string): boolean => {
    if (!seesCluster && FROM_CLIENT.test(line)) return false;
    if (line === "" || line.startsWith("#")) return true;
    const rights = [...line.matchAll(LABEL)].flatMap(([, label, value]): ViewRight[] => {
      const type = NAMING_LABELS.get(label);
      return type === undefined ? [] : [{ operation: "describe", type, name: unescapeValue(value) }];
    });
    return rights.length === 0 ? seesCluster : rights.every(allows);
  };
  const visible: Uint8Array[] = [];
  await forEachInSlices(chunks, (chunk) => {
    visible.push(Buffer.from(new TextDecoder().decode(chunk).split("\n").filter(isVisible).join("\n")));
  });
  return visible;
}

function unescapeValue(value: string): string {
  return value.replace(/\\(.)/gs, (_, escaped: string) => (escaped === "n" ? "\n" : escaped));
}
