import { writeLink } from "../../tab/link";
import type { WorkerBackend } from "../../tab/worker-backend";
import { RELEASE } from "../engine/place";

/**
 * Returns a link to this page that replays the run so far. `chapter` is the id of the chapter being
 * played, or null for the first page's own story.
 */
export async function linkTo(backend: WorkerBackend, chapter: string | null): Promise<string> {
  const { us, hash } = await backend.hashNow();
  const { seed, script } = backend.run;
  const address = new URL(location.href);
  address.hash = writeLink({ release: RELEASE, seed, chapter, script, us, hash: hash.slice(0, 8) });
  return address.href;
}
