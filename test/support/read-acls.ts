import { type Acl, createAcls, deleteAcls } from "../../src/admin/access/acls.ts";
import type { Admin } from "../../src/admin/admin.ts";
import { STANDARD_AUTHORIZER } from "../../src/core/config/unsupported.ts";

/** Properties of brokers that enforce ACLs on everyone but the test's own, anonymous client. */
export const ACLS_FOR_OTHERS = { "authorizer.class.name": STANDARD_AUTHORIZER, "super.users": "User:ANONYMOUS" };

/** On a simulated cluster, applies changes of the right to read, such as "+allow ann orders" or "-deny bob shop.*". */
export async function changeReaders(admin: Admin, ...changes: string[]): Promise<void> {
  for (const change of changes) {
    const [permission, user, name] = change.slice(1).split(" ");
    const isPrefix = name.length > 1 && name.endsWith("*");
    const acl: Acl = {
      ...{ resourceType: "topic", resourceName: isPrefix ? name.slice(0, -1) : name },
      ...{ patternType: isPrefix ? "prefixed" : "literal", principal: `User:${user}`, host: "*" },
      ...{ operation: "read", permission },
    };
    await (change.startsWith("+") ? createAcls(admin, [acl]) : deleteAcls(admin, acl));
  }
  // Each broker applies the change a moment after the controller.
  await admin.runtime.pause(500);
}
