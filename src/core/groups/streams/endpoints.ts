import type { TopicsImage } from "../../metadata/image.ts";
import type { StreamsMember } from "./member.ts";
import { listTaskSet, type TaskSet } from "./tasks.ts";
import { inputsOf, subtopologiesOf, type Topology } from "./topology.ts";

/** Lists the input partitions of each member that has an endpoint, for interactive queries. */
export function partitionsByEndpoint(members: Iterable<StreamsMember>, topology: Topology, { byName }: TopicsImage) {
  const partitionsOf = (tasks: TaskSet) =>
    listTaskSet(tasks).flatMap(({ subtopologyId, partitions: indexes }) => {
      const subtopology = subtopologiesOf(topology).get(subtopologyId);
      return (subtopology === undefined ? [] : inputsOf(subtopology)).flatMap((topic) => {
        // A subtopology has as many tasks as its largest input has partitions.
        const partitions = indexes.filter((index) => index < (byName.get(topic)?.partitions.length ?? 0));
        return partitions.length === 0 ? [] : { topic, partitions };
      });
    });
  return [...members].flatMap(({ metadata: { userEndpoint }, assigned: { active, standby } }) =>
    userEndpoint === null
      ? []
      : { userEndpoint, activePartitions: partitionsOf(active), standbyPartitions: partitionsOf(standby) },
  );
}
