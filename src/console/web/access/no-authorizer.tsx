import { ApiError } from "../ui/api";
import { Empty } from "../ui/parts";

/** Returns whether a request for ACLs failed because the cluster has no authorizer. */
export function hasNoAuthorizer(error: Error | null): boolean {
  return error instanceof ApiError && error.code === "SECURITY_DISABLED";
}

export function NoAuthorizer() {
  return (
    <Empty title="Access control is off">
      <p>
        Every client may do everything. To use ACLs, set <code>authorizer.class.name</code> on all brokers and
        controllers.
      </p>
    </Empty>
  );
}
