import { useSyncExternalStore } from "react";

export type Theme = "dark" | "light";

const BROKER_COLOURS = 5;
const LIGHT_SYSTEM = "(prefers-color-scheme: light)";

/**
 * Returns the theme that the user has chosen, falling back to the system's theme. The server writes
 * the chosen theme into the page.
 */
function currentTheme(): Theme {
  const chosen = document.documentElement.dataset.theme;
  if (chosen === "light" || chosen === "dark") return chosen;
  return matchMedia(LIGHT_SYSTEM).matches ? "light" : "dark";
}

/** Returns the current theme. The component re-renders when the user or the system changes it. */
export function useTheme(): Theme {
  return useSyncExternalStore(watchTheme, currentTheme);
}

function watchTheme(listener: () => void): () => void {
  const system = matchMedia(LIGHT_SYSTEM);
  const observer = new MutationObserver(listener);
  observer.observe(document.documentElement, { attributeFilter: ["data-theme"] });
  system.addEventListener("change", listener);
  return () => {
    observer.disconnect();
    system.removeEventListener("change", listener);
  };
}

/**
 * Saves the user's theme in a cookie rather than in storage, so that the server can use it before
 * the page is painted.
 */
export function saveTheme(theme: Theme): void {
  // biome-ignore lint/suspicious/noDocumentCookie: not every browser has the Cookie Store API
  document.cookie = `holdfast_theme=${theme}; Path=/; Max-Age=31536000; SameSite=Lax`;
  document.documentElement.dataset.theme = theme;
}

/**
 * Applies the user's saved theme. Needed only if the server has not written the theme into the
 * page.
 */
export function restoreTheme(): void {
  const [, chosen] = /(?:^|;\s*)holdfast_theme=(dark|light)(?:;|$)/.exec(document.cookie) ?? [];
  if (chosen !== undefined) document.documentElement.dataset.theme = chosen;
}

/** Returns a colour from the style sheets, for drawing on a canvas. */
export function styleColour(name: `--${string}`): string {
  const probe = document.createElement("i");
  probe.style.color = `var(${name})`;
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/**
 * Returns a broker's colour in the current theme. Several brokers may have the same colour, so
 * always show the broker's number, too.
 */
export function brokerColour(broker: number): string {
  return `var(--${colourClass(broker)})`;
}

/** Returns the CSS class that defines the broker's colour as `--k`. */
export function colourClass(broker: number): string {
  return `b${((((broker - 1) % BROKER_COLOURS) + BROKER_COLOURS) % BROKER_COLOURS) + 1}`;
}
