import { type Acl, aclText } from "../../metadata/acls.ts";
import { ConfigResource } from "../../metadata/image.ts";
import type { Api, ApiName, Apis, ResponseOf } from "../../protocol/apis.ts";
import type { Value } from "../../protocol/schema.ts";

/** One thing that a request asked to change. It never contains a config's value, which may be secret. */
export interface Change {
  readonly type: string;
  readonly resource: string;
  readonly detail: string;
  readonly errorCode: number;
}

export type Describers<Context extends unknown[] = []> = {
  readonly [N in ApiName]?: (
    body: Value<(typeof Apis)[N]["request"]>,
    response: ResponseOf<(typeof Apis)[N]>,
    ...context: Context
  ) => Change[];
};

interface ConfigChange {
  readonly resourceType: number;
  readonly resourceName: string;
}

const CONFIG_TYPES = new Map(Object.entries(ConfigResource).map(([name, id]) => [id as number, `${name} config`]));

const DESCRIBERS: Describers = {
  CreateTopics: (_, { topics }) => topics.map(({ name, errorCode }) => change("topic", name, "create", errorCode)),
  DeleteTopics: (_, { responses }) =>
    responses.map(({ name, topicId, errorCode }) => change("topic", name ?? topicId, "delete", errorCode)),
  CreatePartitions: ({ topics }, { results }) => {
    const counts = new Map(topics.map(({ name, count }) => [name, count]));
    return results.map(({ name, errorCode }) =>
      change("topic", name, `grow to ${counts.get(name)} partitions`, errorCode),
    );
  },
  DeleteRecords: (_, { topics }) =>
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, lowWatermark, errorCode }) =>
        change("partition", `${name}-${partitionIndex}`, `delete records below ${lowWatermark}`, errorCode),
      ),
    ),
  AlterPartitionReassignments: (_, { responses = [] }) =>
    responses.flatMap(({ name, partitions }) =>
      partitions.map((each) => change("partition", `${name}-${each.partitionIndex}`, "reassign", each.errorCode)),
    ),
  AlterConfigs: ({ resources }, { responses }) => configChanges(resources, responses, "replace all with"),
  IncrementalAlterConfigs: ({ resources }, { responses }) => configChanges(resources, responses, "alter"),
  AlterClientQuotas: (request, { entries }) => {
    const names = new Map(
      request.entries.map(({ entity, ops }) => [entityText(entity), ops.map(({ key }) => key).join()]),
    );
    return entries.map(({ entity, errorCode }) =>
      change("quota", entityText(entity), `alter ${names.get(entityText(entity))}`, errorCode),
    );
  },
  AlterUserScramCredentials: ({ upsertions }, { results }) => {
    const updated = new Set(upsertions.map(({ name }) => name));
    return results.map(({ user, errorCode }) =>
      change("user", user, updated.has(user) ? "set password" : "delete", errorCode),
    );
  },
  ElectLeaders: ({ electionType }, { replicaElectionResults = [] }) =>
    replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(({ partitionId, errorCode }) =>
        change(
          "partition",
          `${topic}-${partitionId}`,
          `${electionType === 0 ? "preferred" : "unclean"} election`,
          errorCode,
        ),
      ),
    ),
  UpdateFeatures: ({ featureUpdates }, { errorCode }) =>
    featureUpdates.map((each) => change("feature", each.feature, `set to ${each.maxVersionLevel}`, errorCode)),
  UnregisterBroker: ({ brokerId }, { errorCode }) => [change("broker", String(brokerId), "unregister", errorCode)],
  UnregisterController: ({ controllerId }, { errorCode }) => [
    change("controller", String(controllerId), "unregister", errorCode),
  ],
  CreateAcls: ({ creations }, { results }) =>
    creations.map(({ resourcePatternType: patternType, ...acl }, index) =>
      change("acl", aclText({ ...acl, patternType }), "create", results[index].errorCode),
    ),
  DeleteAcls: (_, { filterResults }) =>
    filterResults.flatMap(({ matchingAcls = [] }) =>
      matchingAcls.map((acl) => change("acl", aclText(acl as Acl), "delete", acl.errorCode)),
    ),
};

/** Returns the changes that a request asked for, with their results from its response. */
export function changesIn(api: Api, body: unknown, response: unknown): Change[] {
  const describe = DESCRIBERS[api.name as ApiName] as ((body: unknown, response: unknown) => Change[]) | undefined;
  return describe === undefined || (body as { validateOnly?: boolean }).validateOnly ? [] : describe(body, response);
}

function configChanges(
  resources: readonly (ConfigChange & { readonly configs: readonly { readonly name: string }[] })[],
  results: readonly (ConfigChange & { readonly errorCode: number })[],
  verb: string,
): Change[] {
  const keyOf = ({ resourceType, resourceName }: ConfigChange): string => `${resourceType} ${resourceName}`;
  const names = new Map(resources.map((each) => [keyOf(each), each.configs.map(({ name }) => name).join()]));
  return results.map((each) => {
    const type = CONFIG_TYPES.get(each.resourceType) ?? "config";
    return change(type, each.resourceName, `${verb} ${names.get(keyOf(each))}`, each.errorCode);
  });
}

function entityText(entity: readonly { readonly entityType: string; readonly entityName: string | null }[]): string {
  return entity
    .map(({ entityType, entityName }) => `${entityType}=${entityName ?? "<default>"}`)
    .sort()
    .join();
}

/** Responses omit an error code of 0. */
export function change(type: string, resource: string, detail: string, errorCode = 0): Change {
  return { type, resource, detail, errorCode };
}
