// Tells the commands that copy records whether the copy would have readers that its source has not.

import { type Clients, clientsText } from "../../base/new-readers.ts";
import { newReaderOf } from "../../metadata/access/access-rules.ts";
import { aclsAt } from "../../metadata/access/acl-history.ts";
import { type Acl, CLUSTER_NAME, denialToAll } from "../../metadata/acls.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { Entry } from "../../undo/catalogue.ts";
import { isAuthorized } from "../front/access.ts";
import type { BrokerCall } from "../front/private-call.ts";

export function respondWithNewReader(call: BrokerCall<"newReaderOf">): void {
  const { source, copy } = call.order;
  const { config, image } = call.scope;
  const reader = newReaderOf(config, [source, image.acls.values()], [copy, image.acls.values()]);
  call.request.respond({ newReader: { name: reader && nameFor(call, reader) } });
}

/** Returns why restoring an entry would show its records to a client that could not read them; null if it would not. */
export function restoreRefusal(call: BrokerCall<"undo">, { topic, timeMs }: Entry): string | null {
  const { config, image } = call.scope;
  const { name, allowsNewReaders } = call.order;
  if (allowsNewReaders) return null;
  const acls = [...image.acls.values()];
  const refusal = (before: readonly Acl[], clause: string): string | null => {
    const reader = newReaderOf(config, [topic, before], [name, acls]);
    const remedy = `Change the ACLs of ${name} first, choose another name with --as, or add --allow-new-readers.`;
    return (
      reader && `the ACLs let ${nameFor(call, reader)} read ${name}, but ${clause}. Nothing was changed. ${remedy}`
    );
  };
  const then = aclsAt(image, timeMs);
  return (
    refusal(acls, `not ${topic}`) ??
    (then === null
      ? refusal(
          [denialToAll(topic)],
          `have changed too much to tell who could read ${topic} when its records were removed`,
        )
      : refusal(then, `did not let them read ${topic} when its records were removed`))
  );
}

/** Names the clients only to a caller who may list the ACLs. */
function nameFor({ request, scope }: Pick<BrokerCall<"undo">, "request" | "scope">, clients: Clients): string {
  return isAuthorized(request, scope, API_RULES.DescribeAcls.cluster, CLUSTER_NAME) ? clientsText(clients) : "a user";
}
