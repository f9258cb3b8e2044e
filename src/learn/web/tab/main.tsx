import { createHashHistory, type RouterHistory } from "@tanstack/react-router";
import { useSyncExternalStore } from "react";
import { Pages, renderApp } from "../../../console/web/app";
import { replaceBackend } from "../../../console/web/ui/backend";
import { takePageKey } from "../../../console/web/ui/page-keys";
import { restoreTheme } from "../../../console/web/ui/theme";
import { type Link, LinkFailure, parseRelease, readLink } from "../../tab/link";
import { SERVING_US } from "../../tab/protocol";
import { firstShownTime } from "../../tab/script-actions";
import { WorkerBackend, type WorkerPort } from "../../tab/worker-backend";
import { RELEASE, RELEASE_FOLDER, releaseFolderUrl, SITE } from "../engine/place";
import type { StoryStore } from "../engine/store";
import { handleLinkClicks } from "./clicks";
import { linkTo } from "./run-link";
import { ErrorPage } from "./sorry";
import { TimeTools } from "./time-tools";

const MAX_SEED = 2 ** 32;

/**
 * Opens the pages with simulated brokers. Replays the run in `link`, or starts a new cluster if
 * `link` is null.
 */
function openPages(link: Link | null): void {
  let worker: Worker;
  try {
    worker = new Worker(new URL("tab-worker.js", RELEASE_FOLDER), { type: "module" });
  } catch (problem) {
    renderApp(
      <ErrorPage title="This browser cannot run the brokers." why={`It does not allow workers: ${String(problem)}`} />,
    );
    return;
  }
  worker.addEventListener("error", ({ message }) => {
    const why = `${message || "Their file could not be loaded."} The page needs a browser from 2023 or later, which supports modules in workers.`;
    renderApp(<ErrorPage title="The brokers could not be started." why={why} />);
  });
  const backend = new WorkerBackend(worker as WorkerPort);
  backend.linkToRun = () =>
    linkTo(backend, null).catch((error: unknown) => {
      if (error instanceof LinkFailure) return null;
      throw error;
    });
  replaceBackend(backend);
  handleLinkClicks();
  if (link === null) {
    const seed = Math.floor(Math.random() * MAX_SEED);
    backend.open({ seed, script: [], from: SERVING_US, to: null });
    backend.setSpeed(1);
  } else {
    const { seed, script, us } = link;
    backend.open({ seed, script, from: firstShownTime(script, us), to: us });
  }
  renderApp(<Tab backend={backend} link={link} history={createHashHistory()} />);
}

interface TabProps {
  readonly backend: WorkerBackend;
  readonly link: Link | null;
  readonly history: RouterHistory;
}

function Tab({ backend, link, history }: TabProps) {
  const { opened } = useSyncExternalStore(backend.subscribe, backend.getRun);
  return (
    <Pages
      key={opened}
      history={history}
      tools={(store: StoryStore | null) => (
        <TimeTools backend={backend} link={opened === 1 ? link : null} store={store} />
      )}
    />
  );
}

/**
 * Opens the link in the page's URL, if there is one. A link needs the brokers from the release that
 * created it, which the site may still keep in a folder.
 */
async function start(): Promise<void> {
  const text = location.hash.slice(1);
  if (text === "" || text.startsWith("/")) {
    openPages(null);
    return;
  }
  try {
    const release = parseRelease(text);
    if (release !== RELEASE) {
      const folder = releaseFolderUrl(release);
      const brokers = await fetch(new URL("tab-worker.js", folder), { method: "HEAD" }).catch(() => null);
      // Check the content type, because some hosts return their home page instead of an error for a
      // missing file.
      const hasRelease = brokers?.ok === true && (brokers.headers.get("Content-Type") ?? "").includes("javascript");
      if (!hasRelease) {
        const why = `It was created with Holdfast ${release}, which is not available here. This page has Holdfast ${RELEASE}.`;
        renderApp(<ErrorPage title="This link cannot be played here." why={why} />);
        return;
      }
      location.replace(`${folder.href}#${text}`);
      return;
    }
    const link = readLink(text);
    // Now that the run is open, the URL fragment holds the route instead of the link.
    const chapter = link.chapter === null ? "" : `?chapter=${link.chapter}`;
    history.replaceState(null, "", `#/${chapter}`);
    openPages(link);
  } catch (problem) {
    renderApp(<ErrorPage title="This link cannot be played." why={(problem as Error).message} />);
  }
}

/**
 * Registers the service worker so that the site works offline after the first visit. Browsers allow
 * service workers only on secure origins.
 */
function registerServiceWorker(): void {
  // Do not cache files served by a cluster's console, because they must not outlive the cluster.
  if (document.documentElement.dataset.cluster !== undefined) return;
  navigator.serviceWorker?.register(new URL("service-worker.js", SITE)).catch((problem: unknown) => {
    // Private windows may not allow service workers, but the page works without one.
    console.info(`Holdfast will not open offline: ${String(problem)}`);
  });
}

takePageKey();
restoreTheme();
const { dataset } = document.documentElement;
if (dataset.cluster === undefined) dataset.docs = new URL("docs/", SITE).href;
// Pasting a link into the address bar of the open page changes only the fragment. The browser does
// not reload the page in that case, so reload it here.
addEventListener("hashchange", () => {
  if (/^#[^/]/.test(location.hash)) location.reload();
});
void start();
registerServiceWorker();
