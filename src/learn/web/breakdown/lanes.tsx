import { Copy, ErrorNote, Glyph } from "../../../console/web/ui/parts";
import { brokerColour } from "../../../console/web/ui/theme";
import { formatBrokerIds, type Lane } from "../../story/parts";
import type { Story } from "../../story/story";
import { Table } from "../parts/table";
import type { LoadedControls } from "./controls";
import { OffsetStrip } from "./offset-strip";
import { Predict } from "./predictions";

export function Lanes(props: LoadedControls) {
  const { store, story, base, predictions, errors } = props;
  const lanes = story.replicaBrokers;
  const leader = story.lanes.get(story.leader);
  const isLed = leader !== undefined && story.isUp(leader);
  return (
    <section className="lanes" aria-label="Brokers">
      <header className="lanes-head">
        <h2>
          {story.topic}-{story.partition}
        </h2>
        <dl className="inline-facts">
          <Fact
            label="leader"
            value={story.leader < 0 ? "none" : String(story.leader)}
            name="leader"
            note={story.leader >= 0 && !isLed ? "last leader, now down" : ""}
          />
          <Fact label="epoch" value={story.epoch < 0 ? "–" : String(story.epoch)} name="epoch" />
          <Fact label="ISR" value={story.isr.length === 0 ? "–" : formatBrokerIds(story.isr)} name="isr" />
          {story.elr.length === 0 ? null : <Fact label="ELR" value={formatBrokerIds(story.elr)} name="elr" />}
          <Fact label="high watermark" value={story.hw < 0 ? "–" : String(story.hw)} name="hw" />
        </dl>
        {store.slowdownText === "" ? null : <span className="slowed">{store.slowdownText}</span>}
      </header>
      {base.noFaults === null && (isLed || predictions.of("leader") !== null) ? (
        <Predict predictions={predictions} kind="leader" story={story} />
      ) : null}
      <ErrorNote error={errors.fault} />
      {lanes.map((lane) => (
        <LaneCard key={lane.id} {...props} lane={lane} />
      ))}
      {story.isClusterWiped ? (
        <p className="note is-red">
          All disks were wiped, and with them the cluster's metadata. The cluster starts as a new one, without this
          topic. The next message creates it again.
        </p>
      ) : story.leader < 0 && story.replicas.length > 0 ? (
        <p className="note is-red" data-offline>
          The partition is offline: no replica that could lead is running.{" "}
          {story.loss === null
            ? "Its records are unavailable, but not lost while a disk still has them."
            : `Its record is lost: ${story.loss}.`}
        </p>
      ) : null}
      {story.downBrokers.length * 2 > base.brokers.length ? (
        <p className="note is-red" data-quorum-lost>
          A majority of the brokers is gone, and with it the quorum of controllers: nobody can elect a leader or
          acknowledge with acks=all.{" "}
          {lanes.some((lane) => story.isUp(lane))
            ? "Committed records can still be read from a running broker."
            : "Nothing can be read until a broker that has the record returns."}
        </p>
      ) : null}
      {base.noFaults === null ? null : <p className="small muted">Faults cannot be injected here: {base.noFaults}</p>}
      <Table
        className="visually-hidden"
        caption="The brokers as a table"
        columns={["Broker", "Role", "State", "End offset", "High watermark", "Holds the message"]}
        rows={lanes.map((lane) => [
          lane.id,
          replicaRole(lane, story),
          describeBrokerState(lane),
          lane.end,
          lane.hw,
          story.holders.includes(lane) ? "yes" : "no",
        ])}
      />
    </section>
  );
}

function Fact({ label, value, name, note = "" }: { label: string; value: string; name: string; note?: string }) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>
        <span data-fact={name}>{value}</span>
        {note === "" ? null : <span className="bad"> {note}</span>}
      </dd>
    </div>
  );
}

function LaneCard({ lane, store, story, base, selected, onSelect, onFault }: LoadedControls & { lane: Lane }) {
  const isSelected = selected === lane.id;
  const role = replicaRole(lane, story);
  const isUp = lane.state === "running" || lane.state === "paused";
  const can = (verb: string): boolean => base.verbs.includes(verb) && !store.isPast;
  /** `object` completes the label for screen readers. */
  const button = (verb: string, label: string, object = "broker") => (
    <button
      type="button"
      className={verb === "kill" || verb === "wipe" ? "danger" : ""}
      disabled={store.isPast}
      onClick={() => onFault(verb, lane.id)}
    >
      {label}
      <span className="visually-hidden">{` ${object} ${lane.id}`}</span>
    </button>
  );
  return (
    <article
      className={`card lane is-${story.isUp(lane) ? "up" : "down"} ${isSelected ? "is-selected" : ""}`}
      data-lane={lane.id}
      data-state={lane.state}
      style={{ "--broker": brokerColour(lane.id) } as React.CSSProperties}
    >
      <div className="lane-head">
        <button type="button" className="lane-name" aria-pressed={isSelected} onClick={() => onSelect(lane.id)}>
          <Glyph id={lane.id} />
          Broker {lane.id}
        </button>
        <span className={`role is-${role} ${story.isUp(lane) ? "" : "is-past"}`}>
          {role === "leader" ? `${story.isUp(lane) ? "leader" : "last leader"} · epoch ${story.epoch}` : role}
        </span>
        <span className={`state is-${lane.state}`}>{describeBrokerState(lane)}</span>
        {lane.faultLabel === "" ? null : <span className="state is-paused">{lane.faultLabel}</span>}
        {lane.pid === null || base.inProcess ? null : <Copy text={`kill -9 ${lane.pid}`} />}
      </div>
      <OffsetStrip lane={lane} story={story} />
      <div className="lane-foot">
        <span className="ends">
          end <b data-end={lane.id}>{lane.end < 0 ? "–" : lane.end}</b>
          {lane.hw < 0 ? null : (
            <>
              {" "}
              · knows HW <b>{lane.hw}</b>
            </>
          )}
        </span>
        {base.noFaults === null ? (
          <span className="lane-buttons">
            {isUp && button("kill", "Kill")}
            {button("restart", isUp ? "Restart" : "Start")}
            {isUp && (lane.state === "paused" ? button("heal", "Resume") : button("pause", "Pause"))}
            {!isUp && base.ephemeral && can("wipe") && button("wipe", "Wipe", "the disk of broker")}
            {isUp && lane.faultLabel !== "" && button("heal", "Heal")}
            {isUp && lane.faultLabel === "" && can("partition") && button("partition", "Partition")}
            {isUp && lane.faultLabel === "" && can("slow-disk") && button("slow-disk", "Slow disk", "of broker")}
          </span>
        ) : null}
      </div>
    </article>
  );
}

type Role = "leader" | "follower" | "eligible" | "out of sync" | "no replica" | "no replica yet" | "not known";

function replicaRole(lane: Lane, story: Story): Role {
  if (lane.id === story.leader) return "leader";
  // Either the topic does not exist, or no broker is running to return its metadata.
  if (story.replicas.length === 0) return story.isUp(lane) ? "no replica yet" : "not known";
  if (!story.replicas.includes(lane.id)) return "no replica";
  if (story.isr.includes(lane.id)) return "follower";
  return story.elr.includes(lane.id) ? "eligible" : "out of sync";
}

function describeBrokerState(lane: Lane): string {
  const fenced = lane.fenced && lane.state === "running" ? "fenced" : lane.state;
  return { died: "process ended", killed: "killed", unknown: "by protocol" }[fenced] ?? fenced;
}
