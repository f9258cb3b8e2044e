import type { UseQueryResult } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useRef } from "react";
import { ApiError } from "./api";

/** Returns a query's error until the next response. A query without data drops its error whenever it polls. */
export function useLastError({ error, isPending, errorUpdateCount }: UseQueryResult): Error | null {
  const last = useRef<Error | null>(null);
  if (!isPending || errorUpdateCount === 0) last.current = error;
  return last.current;
}

/** Returns a query's error if it says that the requested topic or group does not exist, otherwise null. */
export function useUnknownName(query: UseQueryResult): ApiError | null {
  const error = useLastError(query);
  return error instanceof ApiError && error.similar !== undefined ? error : null;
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
