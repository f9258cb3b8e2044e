import { ExitCode, Failure } from "../../runtime/failure.ts";
import { type NewCluster, nodesText } from "../new-cluster.ts";
import { type EndMark, seal, unseal } from "../rounds/round.ts";
import type { BackupStore } from "../store.ts";

const FOLDER = "promoted";

/** What must be the same on all nodes of a cluster. */
interface Entry {
  readonly nodeId: number;
  /** Empty if the node's config and options name no voters. */
  readonly controllers: readonly number[];
  /** Whether options named these voters, so that no config can change them. */
  readonly isFixed?: boolean;
  /** The users of --add-scram; null if the node is no controller, and so has no use for them. */
  readonly users: readonly string[] | null;
}

/** The list of promoted nodes that a place keeps after its end mark. */
export class PromotedNodes {
  private readonly store: BackupStore;

  constructor(store: BackupStore) {
    this.store = store;
  }

  /**
   * Throws a `Failure` if a node without a standby's files may have been a member of the promoted cluster. That cluster
   * has moved on, so a second copy of the node's first state must never join it.
   */
  async requireNewcomer(nodeId: number, { restoredClusterId, listsNodes }: EndMark): Promise<void> {
    if (listsNodes === true && (await this.store.get(`${FOLDER}/${nodeId}`)) === null) return;
    const why = listsNodes === true ? `so has another node ${nodeId}` : "this node has not followed it";
    throw new Failure(
      `The backup in ${this.store.location} has been promoted, and ${why}.`,
      `If the new cluster is running and has its topics, run \`holdfast format --cluster-id ${restoredClusterId}\`, and the node copies its records from the others. If it cannot start without this node, or only this node had some records, use \`holdfast backup restore\` on all nodes.`,
    );
  }

  async add(cluster: NewCluster, users: readonly string[]): Promise<void> {
    await this.store.put(`${FOLDER}/${cluster.node.nodeId}`, seal(entryOf(cluster, users)));
  }

  /** Returns how a node differs from those that were promoted before it. `isFinal` if no config can change that. */
  async differences(cluster: NewCluster, users: readonly string[]): Promise<{ problem: Failure; isFinal: boolean }[]> {
    const own = entryOf(cluster, users);
    const others: Entry[] = [];
    for (const name of (await this.store.list(FOLDER)).keys()) {
      const bytes = await this.store.get(name);
      const entry = bytes && unseal<Entry>(bytes, ({ controllers }) => Array.isArray(controllers));
      if (entry !== null && entry.nodeId !== own.nodeId) others.push(entry);
    }
    const differs = (a: readonly unknown[] | null, b: readonly unknown[] | null): boolean =>
      a !== null && b !== null && a.join() !== b.join();
    const quorumOf = ({ controllers }: Entry): readonly number[] | null =>
      controllers.length > 0 ? controllers : null;
    const found: { problem: Failure; isFinal: boolean }[] = [];
    const rival = others.find((other) => differs(quorumOf(other), quorumOf(own)));
    if (rival !== undefined) {
      const isFinal = own.isFixed === true || rival.isFixed === true;
      const text = `Node ${rival.nodeId} was promoted with ${nodesText("controller", rival.controllers)}, but this node has ${nodesText("controller", own.controllers)}, so they would not form one cluster.`;
      const advice = isFinal
        ? "Give all nodes the same --initial-controllers, or this one --no-initial-controllers, with no controller.quorum.voters. --force promotes regardless."
        : "Give all nodes the same controller.quorum.voters before you start them.";
      found.push({ problem: new Failure(text, advice, ExitCode.usage), isFinal });
    }
    const other = others.find((each) => differs(each.users, own.users));
    if (other !== undefined) {
      const text = `Node ${other.nodeId} was promoted with other users in --add-scram.`;
      const advice = "The cluster gets those of the controller that leads first.";
      found.push({ problem: new Failure(text, advice), isFinal: false });
    }
    return found;
  }
}

function entryOf({ node, controllers }: NewCluster, users: readonly string[]): Entry {
  const isFixed = (node.initialVoters ?? null) !== null;
  return { nodeId: node.nodeId, controllers, isFixed, users: node.config?.isController ? users.toSorted() : null };
}
