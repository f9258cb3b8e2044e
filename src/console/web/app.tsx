import {
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent,
  type RouterHistory,
  RouterProvider,
  stringifySearchWith,
  useSearch,
} from "@tanstack/react-router";
import { type ComponentType, lazy, type ReactNode, Suspense, useState } from "react";
import { createRoot, type Root } from "react-dom/client";
import { Breakdown } from "../../learn/web/breakdown/breakdown";
import { NotFound, redirectGuessedPath } from "./not-found";
import { Shell } from "./shell";
import { QueryClientContext } from "./ui/query-client";
import { SIGNED_IN_USER } from "./ui/signed-in";
import { type Tools, ToolsContext } from "./ui/tools";

const root = createRootRoute({ component: Shell });
const text = (search: Record<string, unknown>, name: string): string | undefined => {
  const value = search[name];
  return value === undefined || value === "" ? undefined : String(value);
};
const SEARCH = [
  "q",
  "topic",
  "partition",
  "from",
  "until",
  "offset",
  "group",
  "broker",
  "kind",
  "mode",
  "cluster",
  "deleted",
  "predict",
  "sort",
  "incidents",
  "all",
  "chapter",
  "run",
  "way",
  "subject",
  "connector",
  "term",
  "tab",
  "record",
  "produce",
  "search",
  "columns",
  "keys",
  "values",
] as const;
type PageSearch = Partial<Record<(typeof SEARCH)[number], string>>;
const pageSearch = (search: Record<string, unknown>): PageSearch => {
  const found: PageSearch = {};
  for (const name of SEARCH) {
    const value = text(search, name);
    if (value !== undefined) found[name] = value;
  }
  return found;
};
/** Options that all pages have in common. */
const page = { getParentRoute: () => root, validateSearch: pageSearch };

/** The course must not write to a team's cluster, so it uses brokers in the tab. */
const coursePage = {
  ...page,
  beforeLoad: ({
    location: { href },
    preload,
  }: {
    location: { href: string };
    preload: boolean;
  }): Promise<never> | undefined => {
    if (SIGNED_IN_USER === undefined || preload) return undefined;
    location.replace(`/tab/#${href}`);
    return new Promise(() => {});
  },
};

/** Returns a page that polls its cluster. The page's code is loaded on demand. */
const pollingPage = (load: () => Promise<{ readonly Page: ComponentType }>) =>
  lazyRouteComponent(async () => {
    const [{ withQueryClient }, { Page }] = await Promise.all([import("./operations"), load()]);
    return { Page: withQueryClient(Page) };
  }, "Page");

const ClusterChapter = lazy(async () => ({ default: (await import("../../learn/web/flow/page")).Page }));

/** Renders the first story or a chapter. The chapter `cluster` has a page and brokers of its own. */
function FirstPage() {
  const isCluster = useSearch({ strict: false, select: ({ chapter }): boolean => chapter === "cluster" });
  return <Suspense>{isCluster ? <ClusterChapter /> : <Breakdown />}</Suspense>;
}

const routes = root.addChildren([
  createRoute({ ...coursePage, path: "/", component: FirstPage }),
  createRoute({ ...coursePage, path: "/learn", component: pollingPage(() => import("../../learn/web/lessons/page")) }),
  createRoute({ ...page, path: "/overview", component: pollingPage(() => import("./pages/overview")) }),
  createRoute({ ...page, path: "/topics", component: pollingPage(() => import("./pages/topics")) }),
  createRoute({ ...page, path: "/groups", component: pollingPage(() => import("./pages/groups")) }),
  createRoute({
    ...page,
    path: "/transactions",
    component: pollingPage(() => import("./pages/transactions")),
  }),
  createRoute({ ...page, path: "/undo", component: pollingPage(() => import("./pages/undo")) }),
  createRoute({ ...page, path: "/why", component: pollingPage(() => import("./pages/why")) }),
  createRoute({ ...page, path: "/brokers", component: pollingPage(() => import("./pages/brokers")) }),
  createRoute({ ...page, path: "/access", component: pollingPage(() => import("./pages/access")) }),
  createRoute({ ...page, path: "/schemas", component: pollingPage(() => import("./pages/schemas")) }),
  createRoute({ ...page, path: "/connect", component: pollingPage(() => import("./pages/connect")) }),
  createRoute({ ...page, path: "/events", component: pollingPage(() => import("./pages/events")) }),
  createRoute({ ...page, path: "/glossary", component: pollingPage(() => import("./pages/glossary")) }),
  createRoute({
    ...page,
    path: "$",
    beforeLoad: ({ params }): void => redirectGuessedPath(params._splat ?? ""),
    component: NotFound,
  }),
]);

// By default, the router reads values as JSON, which turns the topic 2024.10 into the number 2024.1.
const parseSearch = (query: string): Record<string, string> => Object.fromEntries(new URLSearchParams(query));
const stringifySearch = stringifySearchWith(String);
const routerOn = (history: RouterHistory, basepath: string) =>
  createRouter({ routeTree: routes, defaultPreload: "intent", history, basepath, parseSearch, stringifySearch });

declare module "@tanstack/react-router" {
  interface Register {
    router: ReturnType<typeof routerOn>;
  }
}

interface PagesProps {
  /** Navigation history of the router. */
  readonly history: RouterHistory;
  /** Path prefix of all URLs. */
  readonly basepath?: string;
  readonly tools?: Tools;
}

export function Pages({ history, basepath = "/", tools = () => null }: PagesProps) {
  const [router] = useState(() => routerOn(history, basepath));
  const [shared] = useState({});
  return (
    <QueryClientContext value={shared}>
      <ToolsContext value={tools}>
        <RouterProvider router={router} />
      </ToolsContext>
    </QueryClientContext>
  );
}

let reactRoot: Root | null = null;

/** Renders `pages` in place of the document's previous content. */
export function renderApp(pages: ReactNode): void {
  reactRoot ??= createRoot(document.getElementById("root") as HTMLElement);
  reactRoot.render(pages);
}
