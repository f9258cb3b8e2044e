import { backend } from "../../../console/web/ui/backend";
import { saveFile } from "../../../console/web/ui/save-file";

/**
 * Handles clicks on links that need special treatment on this page. A link to a section scrolls to
 * it without changing the URL, because the URL fragment contains the route. Files that the
 * console's server would normally provide are requested from the simulated brokers.
 */
export function handleLinkClicks(): void {
  document.addEventListener("click", (event) => {
    const link = (event.target as Element).closest?.("a");
    const href = link?.getAttribute("href") ?? "";
    if (/^#[^/]/.test(href)) {
      event.preventDefault();
      const place = document.getElementById(href.slice(1));
      place?.scrollIntoView({ block: "start" });
      place?.focus({ preventScroll: true });
    } else if (href.startsWith("/api/")) {
      event.preventDefault();
      const name = new URLSearchParams(href.slice(href.indexOf("?"))).get("topic") ?? "value";
      void backend
        .ask(href)
        .then((answer) => answer.arrayBuffer())
        .then((value) => saveFile(name, "application/octet-stream", value));
    }
  });
}
