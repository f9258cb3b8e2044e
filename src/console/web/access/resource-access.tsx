import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useState } from "react";
import { onCluster } from "../../../admin/access/rights";
import { ask } from "../ui/api";
import { ErrorNote } from "../ui/parts";
import { useStatus } from "../ui/status";
import { ActionButton } from "./action-button";
import { CreateAclDialog } from "./create-acl";
import { hasNoAuthorizer, NoAuthorizer } from "./no-authorizer";
import { refetchInterval } from "./refetch-interval";

/**
 * Operations that the user can grant in a resource's access section. Most programs need one of
 * them.
 */
const OPERATIONS = {
  topic: [
    ["read", "Allow reading …"],
    ["write", "Allow writing …"],
  ],
  group: [["read", "Allow joining …"]],
} as const;

interface ResourceAccessProps {
  readonly type: keyof typeof OPERATIONS;
  readonly name: string;
}

/**
 * Shows who can access a topic or group, and lets the user grant access. A group's page omits
 * this section if the cluster has no authorizer.
 */
export function ResourceAccess({ type, name }: ResourceAccessProps) {
  const readOnly = useStatus().data?.readOnly ?? false;
  const [granting, setGranting] = useState<string | null>(null);
  const access = useQuery({
    queryKey: ["resource-access", type, name],
    queryFn: () => ask<readonly string[]>(`/api/${type}s/${encodeURIComponent(name)}/access`),
    retry: false,
    refetchInterval,
  });
  if (hasNoAuthorizer(access.error)) return type === "topic" ? <NoAuthorizer /> : null;
  if (access.data === undefined) return <ErrorNote error={access.error} />;
  return (
    <section className="card" aria-label="Access">
      <header>
        <h2>Access</h2>
        {OPERATIONS[type].map(([operation, label]) => (
          <ActionButton
            needs={onCluster("alter")}
            key={operation}
            disabled={readOnly}
            onClick={() => setGranting(operation)}
          >
            {label}
          </ActionButton>
        ))}
        <Link to="/access" search={{ q: name }}>
          change
        </Link>
      </header>
      {access.data.length === 0 ? <p className="muted">Only super users have access.</p> : null}
      <ul>
        {access.data.map((each) => (
          <li key={each}>{each}</li>
        ))}
      </ul>
      {granting === null ? null : (
        <CreateAclDialog
          initial={{ resourceType: type, resourceName: name, operation: granting }}
          onClose={() => setGranting(null)}
        />
      )}
    </section>
  );
}
