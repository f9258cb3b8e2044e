// What a user must type after a restore or promotion, so that all nodes form the same cluster.

import type { NewCluster } from "../../backup/new-cluster.ts";
import { formatShellCommand } from "../../console/command-line.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { isProtected, protectionOf } from "../../core/security/source-protection.ts";
import type { TargetOptions } from "./target.ts";

type NodeOptions = Omit<TargetOptions, "config" | "dataDir">;

/** Returns " with " and the options for the other nodes, or "" if they need none. `choice` selects the saved state. */
export function otherNodesOptions(options: NodeOptions, choice: readonly string[] = []): string {
  const { standalone, initialControllers } = options;
  const words = [...choice];
  if (standalone === true) words.push("--no-initial-controllers");
  else if (typeof initialControllers === "string") words.push("--initial-controllers", initialControllers);
  if (options.extraBroker === true) words.push("--extra-broker");
  return words.length === 0 ? "" : ` with ${formatShellCommand(words)}`;
}

/** Returns the sentences on what `otherNodesOptions` cannot print, each after a space. */
export function otherNodesAdvice({ addScram = [] }: NodeOptions, cluster: NewCluster | null): string {
  const sentences = [];
  if (addScram.length > 0) sentences.push("Give each the same --add-scram.");
  if (cluster?.controllers.length === 0)
    sentences.push(
      "In a dynamic quorum, the first controllers need --initial-controllers, or one of them --standalone.",
    );
  sentences.push("Format none of them: formatted controllers can start an empty cluster.");
  return sentences.map((sentence) => ` ${sentence}`).join("");
}

export function upCommand(dataDir: string, image: MetadataImage): string {
  const secure = isProtected(protectionOf(image)) || image.scram.size > 0 ? ["--secure"] : [];
  return formatShellCommand(["holdfast", "up", "--data-dir", dataDir, ...secure]);
}
