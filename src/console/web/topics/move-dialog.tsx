import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { onCluster } from "../../../admin/access/rights";
import type { Reassignment, TopicDetail, TopicThrottle } from "../../shapes";
import { formatBytes } from "../../units";
import { ActionButton } from "../access/action-button";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { BrokerTag, count, DialogForm, ErrorNote } from "../ui/parts";
import { useStatus } from "../ui/status";
import { ThrottleDialog, ThrottleField } from "./throttle-dialog";

interface Move {
  readonly partition: number;
  readonly before: readonly number[];
  readonly after: readonly number[];
}

function useReassignments(topic: string) {
  return useQuery({
    queryKey: ["reassignments", topic],
    queryFn: () => ask<readonly Reassignment[]>(`/api/topics/${encodeURIComponent(topic)}/reassignments`),
    refetchInterval: 2000,
  });
}

/** Renders a dialog that reassigns a topic's replicas to the chosen brokers, after a preview. */
export function MoveDialog({ topic, onClose }: { topic: TopicDetail; onClose(): void }) {
  const status = useStatus();
  const [chosen, setChosen] = useState<readonly number[] | null>(null);
  const [chosenFactor, setFactor] = useState<number | null>(null);
  const open = useReassignments(topic.name);
  // During a move, a partition's replicas include those that are leaving.
  const first = open.data?.find(({ partition }) => partition === 0);
  const settled = first && first.replicas.length - first.removing.length;
  const factor = chosenFactor ?? settled ?? topic.partitions[0]?.replicas.length ?? 1;
  const [throttle, setThrottle] = useState("");
  const known = status.data?.status?.brokers.map(({ id }) => id) ?? [];
  const brokers = chosen ?? known;
  const canHold = brokers.length >= factor;
  const path = `/api/topics/${encodeURIComponent(topic.name)}/reassignments`;
  const plan = useQuery({
    queryKey: ["reassignment", topic.name, brokers.join(), factor],
    queryFn: () => ask<readonly Move[]>(path, { brokers, replicationFactor: factor, dryRun: true }),
    enabled: canHold && factor > 0 && !open.isPending,
    gcTime: 0,
  });
  const work = useChange(
    (send) => send(path, { brokers, replicationFactor: factor, throttle: throttle.trim(), dryRun: false }),
    onClose,
  );
  return (
    <DialogForm
      title={`Move the replicas of ${topic.name}`}
      action="Move"
      isIncomplete={(plan.data?.length ?? 0) === 0}
      work={work}
      onClose={onClose}
    >
      <fieldset className="checks">
        <legend>Spread over these brokers</legend>
        {known.map((id) => (
          <label className="check" key={id}>
            <input
              type="checkbox"
              checked={brokers.includes(id)}
              onChange={(event) =>
                setChosen(
                  event.target.checked ? [...brokers, id].sort((a, b) => a - b) : brokers.filter((each) => each !== id),
                )
              }
            />
            <BrokerTag id={id} />
          </label>
        ))}
      </fieldset>
      <label className="field">
        <span>Replicas</span>
        <input type="number" min={1} value={factor} onChange={(event) => setFactor(Number(event.target.value))} />
      </label>
      <ThrottleField value={throttle} onChange={setThrottle} />
      {canHold ? null : (
        <p className="warn" role="status">
          {factor} replicas need {factor} brokers. Choose more brokers or fewer replicas.
        </p>
      )}
      <ErrorNote error={plan.error} />
      {plan.data === undefined ? null : plan.data.length === 0 ? (
        <p role="status">All replicas are already on these brokers.</p>
      ) : (
        <>
          <p role="status">The brokers copy these partitions. Records stay available meanwhile.</p>
          <ul className="plans">
            {plan.data.map(({ partition, before, after }) => (
              <li key={partition}>
                <b>Partition {partition}</b> {before.join(", ")} → {after.join(", ")}
              </li>
            ))}
          </ul>
        </>
      )}
      <Equivalent
        words={[
          "topic",
          "reassign",
          topic.name,
          "--brokers",
          brokers.join(),
          "--replication-factor",
          String(factor),
          ...(throttle.trim() === "" ? [] : ["--throttle", throttle.trim()]),
        ]}
      />
    </DialogForm>
  );
}

/** Shows the progress of the topic's ongoing reassignments, with buttons that throttle and cancel them. */
export function MoveProgress({ topic, readOnly }: { topic: string; readOnly: boolean }) {
  const path = `/api/topics/${encodeURIComponent(topic)}/reassignments`;
  const open = useReassignments(topic);
  const [isAsking, setIsAsking] = useState(false);
  const cancel = useChange(
    (send) => send(path, { cancel: true }),
    () => setIsAsking(false),
  );
  const moving = open.data ?? [];
  const throttle = useQuery({
    queryKey: ["reassignments", topic, "throttle", moving.length > 0],
    queryFn: () => ask<TopicThrottle>(`/api/topics/${encodeURIComponent(topic)}/throttle`),
    refetchInterval: ({ state }) => (moving.length > 0 || state.data?.rate != null ? 2000 : false),
  });
  const rate = throttle.data?.rate ?? null;
  const [isThrottling, setIsThrottling] = useState(false);
  const throttleButton = (
    <ActionButton needs={onCluster("alter")} disabled={readOnly} onClick={() => setIsThrottling(true)}>
      {moving.length === 0 ? "Remove" : rate === null ? "Set" : "Change"} the throttle …
    </ActionButton>
  );
  return (
    <>
      {moving.length === 0 ? null : (
        <div className="note" role="status" data-moving={moving.length}>
          {count(moving.length)} {moving.length === 1 ? "partition is" : "partitions are"} being copied to other brokers
          {rate === null ? "" : `, throttled to ${formatBytes(rate)}/s`}.
          <div className="buttons">
            {throttleButton}
            <ActionButton needs={onCluster("alter")} disabled={readOnly} onClick={() => setIsAsking(true)}>
              Cancel the move …
            </ActionButton>
          </div>
        </div>
      )}
      {open.data?.length === 0 && rate !== null ? (
        <div className="note is-amber" role="status">
          Nothing is being moved, but replicas that fall behind are throttled to {formatBytes(rate)}/s. {throttleButton}
        </div>
      ) : null}
      {isThrottling ? <ThrottleDialog topic={topic} moving={moving} onClose={() => setIsThrottling(false)} /> : null}
      {isAsking ? (
        <DialogForm
          title={`Cancel the move of ${topic}`}
          action="Cancel it"
          isDanger
          isIncomplete={moving.length === 0}
          work={cancel}
          onClose={() => setIsAsking(false)}
        >
          <p>
            {moving.length === 0
              ? "The move has finished."
              : "Partitions that are still being moved keep their previous replicas, and their new copies are deleted. Partitions that have finished stay where they are."}
          </p>
          <Equivalent words={["topic", "reassign", topic, "--cancel"]} />
        </DialogForm>
      ) : null}
    </>
  );
}
