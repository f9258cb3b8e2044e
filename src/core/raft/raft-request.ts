import type { Api } from "../protocol/apis.ts";
import type { Input, Value } from "../protocol/schema.ts";

/**
 * A request to the quorum: Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch of the metadata topic,
 * FetchSnapshot, DescribeQuorum, or a change to the set of voters. The server's `Request`
 * implements this interface.
 */
export interface RaftRequest<A extends Api = Api> {
  readonly api: A;
  readonly version: number;
  readonly body: Value<A["request"]>;
  readonly connection: { readonly listener: { readonly name: string } };
  /** Sends the response. Must be called exactly once, during `handle` or later. */
  respond(response: Input<A["response"]>): void;
}
