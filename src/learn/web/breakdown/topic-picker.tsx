import { useQuery } from "@tanstack/react-query";
import type { Topic } from "../../../console/shapes";
import { SCHEMAS_TOPIC } from "../../../core/replication/conditional-append";
import { REPLICATED_TOPIC, SINGLE_REPLICA_TOPIC } from "../engine/actions";
import type { Controls } from "./controls";

/** Lets the learner choose the partition to show, from the page's own topics or any other topic. */
export function TopicPicker({ store, onLocationChange }: Pick<Controls, "store" | "onLocationChange">) {
  const { place } = store;
  const topics = useQuery({
    queryKey: ["breakdown-topics", place.isScratch],
    queryFn: () => store.ask<readonly Topic[]>("/api/topics"),
    refetchInterval: 10_000,
  });
  const others = (topics.data ?? [])
    .filter(
      (each) =>
        !each.isInternal &&
        // Only the schema registry may write to its topic.
        each.name !== SCHEMAS_TOPIC &&
        each.name !== REPLICATED_TOPIC &&
        each.name !== SINGLE_REPLICA_TOPIC,
    )
    .map((each) => each.name);
  const isOther = place.topic !== REPLICATED_TOPIC && place.topic !== SINGLE_REPLICA_TOPIC;
  const partitions = topics.data?.find((each) => each.name === place.topic)?.partitions.length ?? 1;
  return (
    <div className="field-row">
      <label className="field">
        <span>topic</span>
        <select
          value={place.topic}
          onChange={(event) => onLocationChange({ ...place, topic: event.target.value, partition: 0 })}
        >
          <option value={REPLICATED_TOPIC}>three replicas</option>
          <option value={SINGLE_REPLICA_TOPIC}>without replication</option>
          {isOther && !others.includes(place.topic) ? <option value={place.topic}>{place.topic}</option> : null}
          {others.map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {partitions < 2 ? null : (
        <label className="field">
          <span>partition</span>
          <select
            value={place.partition}
            onChange={(event) => onLocationChange({ ...place, partition: Number(event.target.value) })}
          >
            {Array.from({ length: partitions }, (_, index) => index).map((index) => (
              <option key={index}>{index}</option>
            ))}
          </select>
        </label>
      )}
    </div>
  );
}
