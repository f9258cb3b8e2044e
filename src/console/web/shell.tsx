import { Link, Outlet, useLocation } from "@tanstack/react-router";
import { lazy, Suspense, useContext, useEffect } from "react";
import { ToolsContext } from "./ui/tools";

const HeaderEnd = lazy(() => import("./operations").then(({ HeaderEnd }) => ({ default: HeaderEnd })));
const Footer = lazy(() => import("./operations").then(({ Footer }) => ({ default: Footer })));

const PAGES = [
  ["/", "Breakdown"],
  ["/overview", "Overview"],
  ["/topics", "Topics"],
  ["/messages", "Messages"],
  ["/groups", "Groups"],
  ["/transactions", "Transactions"],
  ["/brokers", "Brokers"],
  ["/access", "Access"],
  ["/schemas", "Schemas"],
  ["/connect", "Connect"],
  ["/events", "Events"],
] as const;
/** Pages that the navigation does not list. */
const UNLISTED_PAGES = [
  ["/learn", "Learn"],
  ["/glossary", "Glossary"],
  ["/why", "Why"],
] as const;

/**
 * Address of the console that served this page, if the page runs its own brokers. Undefined
 * otherwise.
 */
const CLUSTER = document.documentElement.dataset.cluster;

export function Shell() {
  const { pathname } = useLocation();
  const isLearning = pathname === "/learn";
  const name = [...PAGES, ...UNLISTED_PAGES].find(([path]) => path === pathname)?.[1] ?? "Holdfast";
  useEffect(() => {
    document.title = `${name} · Holdfast`;
    // On a phone, the navigation is wider than the window, so scroll to the current page's link.
    document.querySelector(".nav-link.active")?.scrollIntoView({ inline: "center", block: "nearest" });
  }, [name]);
  const isFirst = pathname === "/";
  /**
   * Whether the page is the first page or a lesson, whose header needs only a link to the console.
   */
  const isStage = isFirst || isLearning;
  const tools = useContext(ToolsContext);
  return (
    <>
      <a className="skip" href="#content">
        Skip to content
      </a>
      <header className={isStage ? "top is-first" : "top"}>
        <Link to="/" className="brand" aria-label="Holdfast, Breakdown">
          <span className="brand-mark" aria-hidden="true">
            <i />
            <i />
            <i />
          </span>
          Holdfast
        </Link>
        <nav aria-label="Pages">
          {isStage ? (
            <Link to="/overview" className="nav-link">
              Console
            </Link>
          ) : (
            PAGES.map(([path, title]) => (
              <Link key={path} to={path} className="nav-link" activeOptions={{ exact: true, includeSearch: false }}>
                {title}
              </Link>
            ))
          )}
          {CLUSTER === undefined ? null : (
            <a href={CLUSTER} className="nav-link">
              Your cluster
            </a>
          )}
        </nav>
        {isStage ? (
          // The page fills this element with the list of running brokers.
          <span className="top-end running" id="running" />
        ) : (
          <div className="top-end">
            <Suspense>
              <HeaderEnd />
            </Suspense>
          </div>
        )}
      </header>
      {isFirst ? null : tools(null)}
      <main id="content" tabIndex={-1}>
        <Outlet />
      </main>
      {isStage ? null : (
        <Suspense>
          <Footer />
        </Suspense>
      )}
    </>
  );
}
