import type { NodeConfig } from "../config/node-config.ts";
import { jaasPropertyName } from "../config/security/jaas.ts";
import { listenerMechanisms, usesSasl } from "../config/security/login-settings.ts";
import { GROUPS_CLAIM } from "../config/security/mechanisms/oauth-settings.ts";
import { plainUsers } from "../config/security/mechanisms/passwords.ts";
import { parseSuperUsers } from "../config/security/super-users.ts";
import type { Apis, ResponseOf } from "../protocol/apis.ts";

/** The config that lists what seed files have granted. A new node or an empty disk knows nothing of earlier starts. */
export const SEEDED_ACCESS = "holdfast.seeded.access";

export type ConfiguredAccess = NonNullable<ResponseOf<typeof Apis.DescribeCluster>["access"]>;

/** Returns the access that a node's file grants, without the passwords. */
export function configuredAccess(config: NodeConfig): ConfiguredAccess {
  const enabled = config.listeners
    .filter(({ securityProtocol }) => usesSasl(securityProtocol))
    .flatMap(({ name }) => listenerMechanisms(config, name).map((settings) => ({ ...settings, listener: name })));
  return {
    logins: enabled
      .filter(({ mechanism }) => mechanism.passwordStore === "jaas")
      .map((each) => ({ config: jaasPropertyName(each.listener, "PLAIN"), users: [...plainUsers(each).keys()] })),
    superUsers: [...parseSuperUsers(config.text("super.users"))],
    hasGroupsClaim: enabled.some(
      ({ mechanism, values }) => mechanism.module === "oauthbearer" && values.optionalText(GROUPS_CLAIM),
    ),
  };
}
