import { type Api, Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { errorName } from "../../core/protocol/errors.ts";
import { wallMs } from "../../runtime/time/real-time.ts";

const KEPT_MS = 600_000;
const MAX_ENTRIES = 200;
const MAX_REQUEST_CHARS = 20_000;
/** The reading APIs that always need Describe on the cluster. */
const CLUSTER_READS: Api[] = [
  Apis.DescribeAcls,
  Apis.DescribeLogDirs,
  Apis.DescribeQuorum,
  Apis.ListPartitionReassignments,
];
/** The APIs whose denials are remembered. They change nothing. */
const READS: Api[] = [
  ...CLUSTER_READS,
  ...[Apis.Metadata, Apis.Fetch, Apis.ListOffsets, Apis.DescribeTopicPartitions, Apis.DescribeProducers],
  ...[Apis.FindCoordinator, Apis.ListGroups, Apis.DescribeGroups, Apis.OffsetFetch, Apis.ConsumerGroupDescribe],
  ...[Apis.ShareGroupDescribe, Apis.DescribeShareGroupOffsets, Apis.StreamsGroupDescribe],
  ...[Apis.ListTransactions, Apis.DescribeTransactions],
  ...[Apis.DescribeCluster, Apis.DescribeConfigs, Apis.ListConfigResources],
  ...[Apis.DescribeClientQuotas, Apis.DescribeUserScramCredentials, Apis.DescribeDelegationToken],
];

type Send = <A extends Api>(api: A, request: RequestOf<A>) => Promise<ResponseOf<A>>;

/** Repeats the brokers' denials of reading requests for a while, so that pages that poll do not fill the audit log. */
export class DenialMemory {
  /** Number of denials that were new when they arrived. */
  count = 0;
  private readonly responses = new Map<string, { readonly api: Api; readonly response: object }>();
  private sinceMs = wallMs();

  clear(): void {
    this.responses.clear();
    this.sinceMs = wallMs();
  }

  /** Like `clear`, for a user who is known to still lack Describe on the cluster. */
  clearExceptCluster(): void {
    for (const [key, { api }] of this.responses) if (!CLUSTER_READS.includes(api)) this.responses.delete(key);
  }

  async call<A extends Api>(api: A, request: RequestOf<A>, send: Send): Promise<ResponseOf<A>> {
    if (!READS.includes(api)) return send(api, request);
    if (wallMs() - this.sinceMs > KEPT_MS) this.clear();
    const key = api.name + JSON.stringify(request, (name, value) => (name === "fetchOffset" ? undefined : value));
    const known = this.responses.get(key);
    if (known !== undefined) return (await repeat(api, known.response, send)) as ResponseOf<A>;
    const response = await send(api, request);
    if (this.responses.size < MAX_ENTRIES && key.length <= MAX_REQUEST_CHARS && isDenied(response)) {
      this.responses.set(key, { api, response });
      this.count++;
    }
    return response;
  }
}

/** Two denials also say something about the cluster, which a request that needs no right confirms. */
async function repeat(api: Api, denial: object, send: Send): Promise<object> {
  if (api === Apis.Metadata) {
    const current = await send(Apis.Metadata, { topics: [], allowAutoTopicCreation: false });
    return { ...current, topics: (denial as typeof current).topics };
  }
  // Only a controller responds to these two.
  if (api === Apis.DescribeQuorum) await send(Apis.CreateTopics, { topics: [], validateOnly: true });
  return denial;
}

/** Returns whether a response is denied as a whole, or in every item of one of its lists. */
function isDenied(part: unknown): boolean {
  if (typeof part !== "object" || part === null) return false;
  const { errorCode } = part as { errorCode?: number };
  if (errorCode) return errorName(errorCode).endsWith("_AUTHORIZATION_FAILED");
  return Object.values(part).some((list) => Array.isArray(list) && list.length > 0 && list.every(isDenied));
}
