import { useStatus } from "../../../console/web/ui/status";

/**
 * Returns the words that run Holdfast in the learner's terminal. They include npx only if it
 * started the console, because elsewhere npx would fetch whichever package has this name.
 */
export function useProgramName(): string {
  return useStatus().data?.usesNpx === true ? "npx --no-install holdfast" : "holdfast";
}
