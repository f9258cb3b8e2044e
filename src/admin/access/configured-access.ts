// Finds the access that the brokers' files grant, so that a change does not seem to do more than it does.

import { Apis } from "../../core/protocol/apis.ts";
import type { ConfiguredAccess } from "../../core/security/configured-access.ts";
import type { Admin } from "../admin.ts";

const FIRST_VERSION_WITH_ACCESS = 2;

/** Returns the reports of the brokers that respond. Apache Kafka sends none. */
async function fetchConfiguredAccess(admin: Admin): Promise<ConfiguredAccess[]> {
  if ((await admin.any()).versionOf(Apis.DescribeCluster) === null) return [];
  const responses = await admin.queryBrokers(Apis.DescribeCluster, (link) => ({
    includeAccess: (link.versionOf(Apis.DescribeCluster) ?? 0) >= FIRST_VERSION_WITH_ACCESS,
  }));
  return responses.flatMap(({ response }) => response.access ?? []);
}

/** Returns the names of the configs that let a user log in with PLAIN. */
export async function plainConfigsOf(admin: Admin, user: string): Promise<string[]> {
  const logins = (await fetchConfiguredAccess(admin)).flatMap((each) => each.logins);
  return [...new Set(logins.filter(({ users }) => users.includes(user)).map(({ config }) => config))];
}

/** Returns the principals that every broker reports as super users. Apache Kafka reports none. */
export async function superUsers(admin: Admin): Promise<string[]> {
  const [first, ...others] = (await fetchConfiguredAccess(admin)).map((each) => each.superUsers);
  return (first ?? []).filter((principal) => others.every((each) => each.includes(principal)));
}

/**
 * Returns why the ACLs of these principals have no effect, as one sentence each. With `goal`, only the reasons why a
 * change that should allow or forbid something would not.
 */
export async function ineffectiveAclNotes(
  admin: Admin,
  principals: readonly (string | null)[],
  goal?: "allow" | "forbid",
): Promise<string[]> {
  const reports = await fetchConfiguredAccess(admin);
  const knowsGroups = reports.length > 0 && reports.every(({ hasGroupsClaim }) => hasGroupsClaim);
  return [...new Set(principals)].flatMap((principal) => {
    if (principal?.startsWith("Group:") && !knowsGroups)
      return `ACLs for ${principal} allow and deny nothing, unless all brokers are Holdfast's, offer OAUTHBEARER, and set holdfast.oauth.groups.claim.name.`;
    if (goal === "allow" || principal === null || !reports.some(({ superUsers }) => superUsers.includes(principal)))
      return [];
    return `${principal} may do everything, whatever the ACLs say. To change that, edit super.users on all nodes.`;
  });
}
