import type { UseQueryResult } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useRef } from "react";
import { ApiError } from "./api";

/**
 * Returns a query's error if it says that the requested topic or group does not exist, otherwise null.
 * A query without data drops its error whenever it polls, so the error is kept until the next response.
 */
export function useUnknownName({ error, isPending, errorUpdateCount }: UseQueryResult): ApiError | null {
  const last = useRef<ApiError | null>(null);
  if (!isPending || errorUpdateCount === 0)
    last.current = error instanceof ApiError && error.similar !== undefined ? error : null;
  return last.current;
}

/** Renders the page of a topic or group that does not exist, with the name that was probably meant. */
export function UnknownName({ kind, error }: { kind: "topic" | "group"; error: ApiError }) {
  const { similar, message } = error;
  const to = `/${kind}s` as const;
  return (
    <div className="empty">
      <h1>No such {kind}</h1>
      <p role="alert">{message}</p>
      {typeof similar === "string" ? (
        <p>
          Did you mean{" "}
          <Link to={to} search={(old) => ({ ...old, [kind]: similar })}>
            {similar}
          </Link>
          ?
        </p>
      ) : null}
      {kind === "topic" ? (
        <p>
          If it was deleted,{" "}
          <Link to="/undo" search={({ topic }) => ({ q: topic })}>
            Undo may have it
          </Link>
          .
        </p>
      ) : null}
      <Link to={to} search={{}} className="button">
        Show all {kind}s
      </Link>
    </div>
  );
}
