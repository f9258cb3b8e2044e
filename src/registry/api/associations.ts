import { formatGuid } from "../../schemas/schema-id.ts";
import { Code, RegistryError } from "../errors.ts";
import { invalidField } from "../json-fields.ts";
import { type Association, associationRecord, readAssociation, tombstone } from "../records.ts";
import { qualify, topicOf } from "../subject-names.ts";
import type { Call } from "./call.ts";
import { purgeSubject } from "./deletes.ts";

const FILTERS = ["resourceType", "associationType", "lifecycle"] as const;

/** Returns the associations that the path and the query select. The namespace "-" matches any. */
export function findAssociations(call: Call): Association[] {
  const { params, query, rights } = call.request;
  const isSelected = (each: Association): boolean => {
    if (params.subject !== undefined) return each.subject === call.name;
    if (params.resource !== undefined) return each.resourceId === params.resource;
    return each.resourceName === params.name && ["-", each.resourceNamespace].includes(params.namespace);
  };
  return [...call.state.associations.values()]
    .filter((each) => isSelected(each) && rights.allows("Describe", each.resourceName))
    .filter((each) => FILTERS.every((name) => !query.has(name) || query.getAll(name).includes(each[name])));
}

export function createAssociations(call: Call): object {
  const body = call.body();
  const links = body.objects("associations");
  if (links.length < 1 || links.length > 2) throw invalidField("The number of associations", links.length, "1 or 2");
  const added: Association[] = [];
  for (const link of links) {
    const bytes = Buffer.alloc(16);
    call.environment.ports.random.fill(bytes);
    const given = readAssociation(formatGuid(bytes.toString("hex")), body, link);
    const association = { ...given, subject: qualify(given.subject, call.request.context) };
    checkAssociation(call, association, [...call.state.associations.values(), ...added]);
    added.push(association);
  }
  const [{ resourceName, resourceNamespace, resourceId, resourceType }] = added;
  const resource = { resourceName, resourceNamespace, resourceId, resourceType };
  if (call.flag("dryRun")) return resource;
  call.records.push(...added.map(associationRecord));
  const associations = added.map(({ subject, associationType, lifecycle, frozen }) => ({
    subject,
    associationType,
    lifecycle,
    frozen,
  }));
  return { ...resource, associations };
}

function checkAssociation(call: Call, association: Association, others: readonly Association[]): void {
  const { subject, resourceId, resourceName, associationType, lifecycle, frozen } = association;
  call.request.rights.require("AlterConfigs", resourceName);
  call.request.rights.require("Write", topicOf(subject));
  call.requireWritable(subject);
  if (!["key", "value"].includes(associationType))
    throw invalidField('"associationType"', associationType, "key or value");
  if (!["WEAK", "STRONG"].includes(lifecycle)) throw invalidField('"lifecycle"', lifecycle, "WEAK or STRONG");
  if (frozen) throw invalidField('"frozen"', frozen, "false, because frozen associations are not supported");
  if (call.state.versions(subject).length === 0)
    throw new RegistryError(Code.noLiveVersion, `Subject '${subject}' has no versions.`);
  for (const other of others) {
    if (other.resourceId === resourceId && other.associationType === associationType) {
      if (other.subject === subject && other.lifecycle === lifecycle) continue;
      throw new RegistryError(
        Code.resourceAssociated,
        `The ${associationType} of '${resourceName}' already has an association.`,
      );
    }
    if (other.subject === subject && [lifecycle, other.lifecycle].includes("STRONG"))
      throw new RegistryError(
        Code.subjectAssociated,
        `Subject '${subject}' cannot have a strong association and another.`,
      );
  }
}

export function deleteAssociations(call: Call): undefined {
  for (const each of findAssociations(call)) {
    call.request.rights.require("AlterConfigs", each.resourceName);
    call.requireWritable(each.subject);
    call.records.push(tombstone(associationRecord(each)));
    if (each.lifecycle !== "STRONG" || !call.flag("cascadeLifecycle")) continue;
    call.require("Delete", each.subject);
    purgeSubject(call, each.subject);
  }
  if (call.flag("dryRun")) call.records.length = 0;
}
