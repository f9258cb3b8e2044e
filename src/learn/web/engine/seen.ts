import { loadPreference, savePreference } from "../../../console/web/ui/keep";

/**
 * Ids of the scenes completed since the page was opened, kept in case the browser cannot store
 * them.
 */
const seen = new Set<string>();

/** Returns the ids of all scenes that the learner has completed. */
export function scenesSeen(): ReadonlySet<string> {
  return new Set([...seen, ...(loadPreference("seen") ?? "").split(" ")]);
}

export function markSceneSeen(id: string): void {
  if (scenesSeen().has(id)) return;
  seen.add(id);
  savePreference("seen", [...scenesSeen()].filter((each) => each !== "").join(" "));
}
