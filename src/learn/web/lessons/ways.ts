import { lazyRouteComponent } from "@tanstack/react-router";
import type { ComponentType } from "react";
import { backend } from "../../../console/web/ui/backend";
import type { WAYS, Way } from "../../chapters/ways";

/** Either a page, which is loaded on demand, or the search parameters of a chapter. */
type WayTarget = ComponentType | { readonly chapter: string; readonly mode?: string };

const TARGETS: Readonly<Record<(typeof WAYS)[number]["id"], WayTarget>> = {
  see: lazyRouteComponent(() => import("./see/see"), "Page"),
  code: lazyRouteComponent(() => import("./code/code"), "Page"),
  challenge: { chapter: "cluster", mode: "sandbox" },
  inside: lazyRouteComponent(() => import("./inside/inside"), "Page"),
  prove: lazyRouteComponent(() => import("./prove/prove"), "Page"),
  cost: lazyRouteComponent(() => import("./cost/cost"), "Page"),
  protocols: lazyRouteComponent(() => import("./protocols/protocols"), "Page"),
  remember: lazyRouteComponent(() => import("./remember/remember"), "Page"),
  guesses: lazyRouteComponent(() => import("./guesses/guesses"), "Page"),
};

/** Returns what `?way=id` opens, or null if the id is unknown. */
export function findWayTarget(id: string): WayTarget | null {
  return Object.entries(TARGETS).find(([name]) => name === id)?.[1] ?? null;
}

/**
 * Returns the URL of the page with simulated brokers if the lesson needs them but this page has
 * none. Otherwise returns null.
 */
export function simulatedPageUrl({ id, isTabOnly }: Way): string | null {
  return isTabOnly === true && !backend.isInPage ? `/tab/#/learn?way=${id}` : null;
}
