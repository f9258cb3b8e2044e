import type { Hono } from "hono";
import { type Acl, createAcl, deleteAcls, describeAcls, EVERY_ACL, formatAcl } from "../../../admin/access/acls.ts";
import { ineffectiveAclNotes } from "../../../admin/access/configured-access.ts";
import { principalMistake, resourceMistake, spaceMistake } from "../../../admin/access/mistakes.ts";
import { alterQuotas, describeQuotas } from "../../../admin/access/quotas.ts";
import { needing, onCluster } from "../../../admin/access/rights.ts";
import { deleteUser, deletionObstacles, describeUsers, replacePassword } from "../../../admin/access/users.ts";
import type { QuotaChange, QuotaClient } from "../../../admin/reports.ts";
import { Failure } from "../../../runtime/failure.ts";
import { describeAccess } from "../../access.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { FieldFailure, requireTypedName } from "./request-fields.ts";

const QUOTA_CLIENTS: readonly unknown[] = ["user", "client-id", "ip"];

/** Adds the routes for users, access control lists and quotas. */
export function addAccessRoutes(app: Hono, { target, feed }: ServedCluster): void {
  // In a team, each person's target has the console's own as its guide.
  const ownUser = (target.guide ?? target).runtime.sasl?.user;
  /** Throws a denial, which must come before any refusal that says something about a user. */
  const fetchUsersToChange = () => needing([onCluster("alter")], () => target.ask(describeUsers));
  app.get("/api/acls", async (context) => context.json(await target.ask((admin) => describeAcls(admin, EVERY_ACL))));
  for (const resourceType of ["topic", "group"]) {
    app.get(`/api/${resourceType}s/:name/access`, async (context) => {
      const resourceName = context.req.param("name");
      // The pattern type "match" also finds entries for prefixes and the wildcard.
      const filter = { ...EVERY_ACL, resourceType, resourceName, patternType: "match" };
      return context.json(describeAccess(await target.ask((admin) => describeAcls(admin, filter))));
    });
  }
  app.post("/api/acls", async (context) => {
    const acl = parseAcl(await context.req.json());
    rejectMistake("principal", principalMistake(acl.principal ?? ""));
    rejectMistake("resourceName", resourceMistake(acl));
    await target.ask((admin) => createAcl(admin, acl));
    audit(feed, `created an ACL: ${formatAcl(acl)}`);
    const [note] = await target.ask((admin) => ineffectiveAclNotes(admin, [acl.principal]));
    return context.json({ ...acl, note });
  });
  app.post("/api/acls/delete", async (context) => {
    const acl = parseAcl(await context.req.json());
    const deleted = await target.ask((admin) => deleteAcls(admin, acl));
    audit(feed, `deleted an ACL: ${formatAcl(acl)}`);
    return context.json(deleted);
  });
  app.get("/api/users", async (context) => context.json(await target.ask(describeUsers)));
  app.post("/api/users", async (context) => {
    const { name, password, mechanism, replace } = await context.req.json<Record<string, unknown>>();
    if (typeof name !== "string" || name === "") throw new FieldFailure("name", "Enter a name.");
    if (typeof password !== "string" || password === "") throw new FieldFailure("password", "Enter a password.");
    if (mechanism !== "SCRAM-SHA-512" && mechanism !== "SCRAM-SHA-256")
      throw new FieldFailure(
        "mechanism",
        `The mechanism must be SCRAM-SHA-512 or SCRAM-SHA-256, not ${JSON.stringify(mechanism)}.`,
      );
    rejectMistake("name", spaceMistake("user name", name));
    const users = await fetchUsersToChange();
    if (name === ownUser)
      throw new FieldFailure("name", `This console logs in as ${name}, and would lock itself out with a new password.`);
    if (replace !== true && users.some(({ user }) => user === name))
      throw new FieldFailure("name", `User ${name} exists. To replace its password, confirm that.`);
    const notes = await target.ask((admin) => replacePassword(admin, name, password, mechanism));
    audit(feed, `set the password of user ${name}`);
    return context.json({ name, note: notes.join(" ") || undefined });
  });
  app.post("/api/users/:name/delete", async (context) => {
    const name = context.req.param("name");
    const { typed } = await context.req.json<{ typed: string }>();
    requireTypedName(typed, name, "user");
    await fetchUsersToChange();
    const obstacles = await target.ask((admin) => deletionObstacles(admin, name, ownUser));
    if (obstacles.length > 0) throw new Failure(obstacles.join(" "), "Nothing was changed.");
    await target.ask((admin) => deleteUser(admin, name));
    audit(feed, `deleted user ${name}`);
    return context.json({ deleted: name });
  });
  app.get("/api/quotas", async (context) => context.json(await target.ask(describeQuotas)));
  app.post("/api/quotas", async (context) => {
    const { clients, limits, name, value } = await context.req.json<Record<string, unknown>>();
    const of = parseQuotaClients(clients);
    // A request contains either a single limit (a name and a value) or a list of limits.
    const changes = Array.isArray(limits)
      ? limits.map((each) => parseQuotaChange(each, String(each?.name)))
      : [parseQuotaChange({ name, value }, "value")];
    await target.ask((admin) => alterQuotas(admin, of, changes));
    const whose = of.map((each) => `${each.type} ${each.name ?? "(default)"}`).join(", ");
    for (const each of changes) {
      const isRemoved = each.value === null;
      audit(feed, isRemoved ? `removed ${each.name} of ${whose}` : `set ${each.name} of ${whose} to ${each.value}`);
    }
    return context.json(Array.isArray(limits) ? { limits: changes } : changes[0]);
  });
}

function rejectMistake(field: string, mistake: string | null): void {
  if (mistake !== null) throw new FieldFailure(field, mistake);
}

/** Validates a quota limit. If its value is invalid, the error is attributed to `field`. */
function parseQuotaChange(given: Partial<Record<keyof QuotaChange, unknown>> | null, field: string): QuotaChange {
  const { name, value } = given ?? {};
  if (typeof name !== "string" || name === "") throw new FieldFailure("name", "Choose a limit.");
  if (value !== null && !(typeof value === "number" && value > 0))
    throw new FieldFailure(field, "A limit must be a number above 0.");
  return { name, value };
}

function parseQuotaClients(given: unknown): QuotaClient[] {
  const isClient = (each: Partial<QuotaClient> | null): boolean =>
    QUOTA_CLIENTS.includes(each?.type) && (each?.name === null || (typeof each?.name === "string" && each.name !== ""));
  if (!Array.isArray(given) || given.length === 0 || !given.every(isClient))
    throw new Failure("A quota needs clients, each with a type and a name.");
  return given;
}

/**
 * Validates an access control entry from a page. Every field is required, because pages create and
 * delete one entry at a time.
 */
function parseAcl(given: Partial<Record<keyof Acl, unknown>>): Acl {
  const acl: Partial<Record<keyof Acl, string>> = {};
  for (const name of Object.keys(EVERY_ACL) as (keyof Acl)[]) {
    const value = given[name];
    if (typeof value !== "string" || value === "" || value === "any")
      throw new Failure(`The ACL has no ${name}.`, "Specify every part.");
    acl[name] = value;
  }
  return acl as unknown as Acl;
}
