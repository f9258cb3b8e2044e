import { Link, redirect, useLocation } from "@tanstack/react-router";

/** Paths that people guess, such as topic/orders or groups/billing. */
const GUESSED = /^(topic|group|broker)s?(?:\/([^/]+))?\/?$/;

/** Throws a redirect to the page that an unknown path probably means, if there is one. */
export function redirectGuessedPath(path: string): void {
  const [, kind, name] = GUESSED.exec(path) ?? [];
  if (kind === "topic" || kind === "group" || kind === "broker")
    throw redirect({ to: `/${kind}s`, search: { [kind]: name }, replace: true });
}

export function NotFound() {
  const { pathname } = useLocation();
  return (
    <div className="empty">
      <h1>No such page</h1>
      <p>
        The console has no page at <code>{pathname}</code>.
      </p>
      <p className="buttons">
        <Link to="/overview" className="button">
          Show the overview
        </Link>
        <Link to="/topics" className="button">
          Show all topics
        </Link>
      </p>
    </div>
  );
}
