import type { Acl } from "../metadata/acls.ts";
import { testUuid } from "../metadata/controller.test.support.ts";
import { MetadataDelta } from "../metadata/delta.ts";
import { DEFAULT_METADATA_VERSION, METADATA_VERSION } from "../metadata/feature-levels.ts";
import { emptyImage } from "../metadata/image.ts";
import { type AuthorizerOptions, StandardAuthorizer } from "./authorizer.ts";

/** Returns an authorizer with these ACLs. */
export function authorizerWith(
  acls: readonly Acl[],
  options: Partial<AuthorizerOptions> = {},
  featureLevel = DEFAULT_METADATA_VERSION,
): StandardAuthorizer {
  const defaults = { superUsers: [], allowEveryoneIfNoAclFound: false, isComplete: () => true };
  const authorizer = new StandardAuthorizer({ ...defaults, ...options });
  const delta = new MetadataDelta(emptyImage());
  delta.replay({ kind: "FeatureLevelRecord", version: 0, value: { name: METADATA_VERSION, featureLevel } });
  acls.forEach((acl, at) => {
    delta.replay({ kind: "AccessControlEntryRecord", version: 0, value: { id: testUuid("acl", at), ...acl } });
  });
  authorizer.onMetadata(delta, delta.apply(0, 0));
  return authorizer;
}
