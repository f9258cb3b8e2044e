import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import type { ElectionKind, ElectionPlan, TopicDetail } from "../../shapes";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm, ErrorNote, Loading } from "../ui/parts";

/**
 * Returns the kinds of leader election that would currently affect any of the topic's partitions.
 */
export function availableElections(partitions: TopicDetail["partitions"]): readonly ElectionKind[] {
  const canElectPreferred = partitions.some(({ leader, replicas, isr }) => {
    return leader !== null && leader !== replicas[0] && isr.includes(replicas[0]);
  });
  const hasLeaderless = partitions.some(({ leader }) => leader === null);
  return [...(canElectPreferred ? ["preferred" as const] : []), ...(hasLeaderless ? ["unclean" as const] : [])];
}

const TITLES: Readonly<Record<ElectionKind, string>> = {
  preferred: "Elect the preferred leaders",
  unclean: "Force a leader",
};

export function ElectButton({ kind, disabled, onPress }: { kind: ElectionKind; disabled: boolean; onPress(): void }) {
  return (
    <button type="button" className={kind === "unclean" ? "danger" : ""} disabled={disabled} onClick={onPress}>
      {TITLES[kind]} …
    </button>
  );
}

/**
 * Renders a dialog that explains the effect of an election and then runs the election. If records
 * may be lost, the user must type the topic's name first.
 */
export function ElectDialog({ topic, kind, onClose }: { topic: string; kind: ElectionKind; onClose(): void }) {
  const [typed, setTyped] = useState("");
  const path = `/api/topics/${encodeURIComponent(topic)}/elections`;
  const plans = useQuery({
    queryKey: ["elections", topic, kind],
    queryFn: () => ask<readonly ElectionPlan[]>(`${path}?kind=${kind}`),
    gcTime: 0,
    refetchInterval: 2000,
  });
  const possible = (plans.data ?? []).filter(({ elects }) => elects !== null);
  const elect = useChange(
    (send) => send(path, { kind, typed, partitions: possible.map(({ partition }) => partition) }),
    onClose,
  );
  const isUnclean = kind === "unclean";
  return (
    <DialogForm
      title={TITLES[kind]}
      action={isUnclean ? "Force it" : "Elect"}
      isDanger={isUnclean}
      isIncomplete={possible.length === 0 || (isUnclean && typed !== topic)}
      work={elect}
      onClose={onClose}
    >
      {plans.isPending ? <Loading what="the effects" /> : null}
      <ErrorNote error={plans.error} />
      {plans.data?.length === 0 ? <p>No election is needed any longer.</p> : null}
      <ul className="plans">
        {(plans.data ?? []).map(({ partition, says }) => (
          <li key={partition}>
            <b>Partition {partition}</b> {says}
          </li>
        ))}
      </ul>
      {isUnclean && possible.length > 0 ? (
        <label className="field">
          <span>Type the topic's name to confirm</span>
          <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
        </label>
      ) : null}
      <Equivalent words={["topic", "elect", topic, ...(isUnclean ? ["--unclean"] : [])]} />
    </DialogForm>
  );
}
