import type { ConsoleEvent } from "../../console/event.ts";
import {
  brokerNames,
  type Evidence,
  type Fault,
  formatBrokerIds,
  formatIds,
  type Lane,
  type Light,
  TRACKER_STEPS,
} from "./parts.ts";
import type { Story } from "./story.ts";

/** Updates a story's board with the completed steps, their results and the supporting evidence. */
export class Progress {
  private readonly story: Story;
  /** Whether the row of the failure still says that there is no leader. */
  private lacksLeader = false;

  constructor(story: Story) {
    this.story = story;
  }

  /** Updates the parts that any event can change. */
  update(event: ConsoleEvent): void {
    const { story } = this;
    const { run } = story;
    if (run === null) return;
    const { holders } = story;
    const { offset } = run;
    if (offset !== null && story.stations[1].light === "dark" && holders.some((lane) => lane.id !== story.leader)) {
      const follower = holders.find((lane) => lane.id !== story.leader);
      story.board.setLight(1, "lit", event, `first copy on broker ${follower?.id}`);
    }
    if (offset !== null && story.hw > offset) this.showReplication(event, holders);
    if (story.fault !== null && story.stations[4].light === "dark" && event.seq >= story.fault.seq)
      this.showSurvival(event);
    if (story.rows[2].light !== "dark" && event.seq > (story.fault?.seq ?? 0)) this.showRecovery(event);
  }

  private showReplication(event: ConsoleEvent, holders: readonly Lane[]): void {
    const { story } = this;
    const row = story.rows[1];
    const light: Light = holders.length >= 2 ? "lit" : "amber";
    if (row.light === light || row.light === "lit") return;
    if (light === "amber" && story.replicas.length > 1 && story.isr.length > 1) return;
    story.board.setLight(2, light, event, `on ${brokerNames(holders).toLowerCase()}`);
    if (light === "amber" && story.stations[1].light === "dark")
      story.board.setLight(1, "amber", event, "no other replica");
    const where = `${story.topic}-${story.partition}@${story.run?.offset}`;
    const result = light === "lit" ? `Stored on brokers ${formatIds(holders)}` : "Committed with one replica only";
    this.fillRow(1, light, event, light === "lit" ? "Message copied to brokers" : "On one replica only", result, [
      { label: "Record", value: where },
      { label: "Epoch", value: String(story.epoch) },
      { label: "ISR", value: formatBrokerIds(story.isr) },
      { label: "End offsets", value: holders.map((lane) => `${lane.id}: ${lane.end}`).join(", ") },
      { label: "High watermark", value: String(story.hw) },
    ]);
    this.updateTracker(1);
  }

  /**
   * Shows whether the record survived the failure, as soon as the outcome is known. A change of
   * leader or ISR shows which brokers remain, and their log end offsets show whether they have the
   * record.
   */
  private showSurvival(event: ConsoleEvent): void {
    const { story } = this;
    // The event that removed the broker from the ISR may have arrived before the event about its
    // failure.
    const isRemovedFromIsr = story.fault !== null && story.isr.length > 0 && !story.isr.includes(story.fault.broker);
    if (event.kind !== "leader" && event.kind !== "isr" && !isRemovedFromIsr) return;
    if (story.run?.offset === null || story.hw <= (story.run?.offset ?? 0) || story.loss !== null) return;
    const live = story.holders.filter((lane) => story.isUp(lane) && lane.id !== story.fault?.broker);
    if (live.length > 0) story.board.setLight(4, "lit", event, `on ${brokerNames(live).toLowerCase()}`);
    else story.board.setLight(4, "red", event, "no running broker has it");
    this.describeFault(event);
  }

  private showRecovery(event: ConsoleEvent): void {
    const { story } = this;
    const row = story.rows[4];
    if (row.light === "lit") {
      // Add facts that arrived after the row was filled.
      row.evidence = [...row.evidence.slice(0, 2), ...story.returnTracker.evidence];
      return;
    }
    if (story.downBrokers.length > 0 || story.replicas.length === 0 || story.isr.length < story.replicas.length) return;
    const isLost = story.loss !== null;
    const result = isLost ? "All brokers are up, but lack the record" : "Ready for the next message";
    this.fillRow(4, isLost ? "red" : "lit", event, isLost ? "Lost" : "Message stored", result, [
      { label: "ISR", value: `${formatBrokerIds(story.isr)}, full` },
      { label: "Epoch", value: String(story.epoch) },
      ...story.returnTracker.evidence,
    ]);
    this.updateTracker(4);
  }

  /** Fills a row of the table. The row's text about the brokers describes their current state. */
  fillRow(
    index: number,
    light: Light,
    event: ConsoleEvent,
    message: string,
    result: string,
    evidence: Evidence[],
  ): void {
    const { story } = this;
    // When all brokers are up again, the failure row keeps its description of the brokers.
    const isOver = index === 2 && story.downBrokers.length === 0 && story.rows[2].brokers !== "";
    const brokers = isOver ? story.rows[2].brokers : story.brokerStatus;
    story.board.fillRow(index, light, event, { message, brokers, result }, evidence);
  }

  /** Fills a step of the tracker with the current state. */
  updateTracker(step: number): void {
    const { story } = this;
    const tracked = story.tracker[step];
    const [message, messageLight] = story.messageStatus;
    const brokers = story.brokerStatus;
    const isBad = messageLight === "red" || story.rows[step].light === "red";
    const isDegraded = messageLight === "amber" && step > 0;
    const light: Light = isBad ? "red" : isDegraded ? "amber" : "lit";
    const { length } = story.downBrokers;
    const isBroken = length > TRACKER_STEPS[step][3] || (length > 0 && length === story.lanes.size);
    Object.assign(tracked, { message, brokers, light, brokersLight: isBroken ? "red" : "lit" });
  }

  /** Describes the last failure and what it changed. Called again when later events add facts. */
  describeFault(event: ConsoleEvent): void {
    const { story } = this;
    const { fault } = story;
    if (fault === null) return;
    // The row is about the time of the failure. Afterwards it changes only if the record is lost, or to name the leader
    // that could not be elected meanwhile.
    if (story.loss === null && (fault.isOver || story.rows[4].light !== "dark" || story.rows[3].seq > fault.seq)) {
      if (event.kind === "leader" && this.lacksLeader)
        for (const { label, value } of this.describeElection(fault)) story.board.addEvidence(2, label, value);
      return;
    }
    const live = story.holders.filter((lane) => story.isUp(lane));
    const wasCommitted = story.run?.offset !== null && story.hw > (story.run?.offset ?? 0);
    const isBad = story.loss !== null || (wasCommitted && live.length === 0);
    const light: Light = isBad ? "red" : "lit";
    const survivors =
      live.length > 0
        ? `${brokerNames(live)} still ${live.length === 1 ? "has" : "have"} it`
        : "No running broker has it";
    const explanation =
      story.loss === null ? (wasCommitted ? survivors : "Not replicated before the failure") : `Lost: ${story.loss}`;
    const extra = story.rows[2].evidence.filter((each) => each.label === "Fenced");
    this.fillRow(2, light, event, story.messageState, explanation, [
      { label: "Broker", value: `${fault.broker}, ${fault.signal}` },
      { label: "ISR", value: `${formatBrokerIds(fault.isrBefore)} → ${formatBrokerIds(story.isr)}` },
      ...this.describeElection(fault),
      ...(story.isrCause === "" ? [] : [{ label: "Why the ISR changed", value: story.isrCause }]),
      ...extra,
    ]);
    this.updateTracker(2);
  }

  private describeElection({ leaderBefore, epochBefore }: Fault): Evidence[] {
    const { story } = this;
    this.lacksLeader = story.outage?.leaderNs === null;
    const hasChanged = story.epoch !== epochBefore && story.leaderCause !== "";
    return [
      { label: "Leader", value: `${leaderBefore} → ${story.leader < 0 ? "none" : story.leader}` },
      { label: "Epoch", value: `${epochBefore} → ${story.epoch}` },
      ...(hasChanged ? [{ label: "Why the leader changed", value: story.leaderCause }] : []),
      { label: "Without a leader", value: story.outageText },
    ];
  }
}
