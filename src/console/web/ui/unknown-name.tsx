import { Link } from "@tanstack/react-router";
import { ApiError } from "./api";

/** Returns the error if it says that the requested topic or group does not exist, otherwise null. */
export function findUnknownName(error: unknown): ApiError | null {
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
      <Link to={to} search={{}} className="button">
        Show all {kind}s
      </Link>
    </div>
  );
}
