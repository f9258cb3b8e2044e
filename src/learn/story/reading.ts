import type { ConsoleEvent } from "../../console/event.ts";
import { formatCrc } from "./parts.ts";
import type { Story } from "./story.ts";

const DELIVERED_DESPITE_FAILURE = "Delivered although a broker is down";
const CRC_LABEL = "CRC of the value";

/**
 * Tracks whether the record was read, and shows the result in the table's fourth row and in the
 * last two stations.
 */
export class ReadTracker {
  /** Whether the record's CRC when read differs from its CRC when sent. */
  isDamaged = false;
  private readonly story: Story;
  private damagedNs = -1;
  /**
   * The event for the consumer's offset commit, which may arrive before the event for its fetch.
   */
  private commit: ConsoleEvent | null = null;

  constructor(story: Story) {
    this.story = story;
  }

  clear(): void {
    this.isDamaged = false;
    this.commit = null;
  }

  /** Prepares to read the record again. */
  prepareReread(): void {
    this.commit = null;
  }

  onFetched(event: ConsoleEvent): void {
    const { story } = this;
    const { run, board } = story;
    if (run === null || run.offset === null || event.peer !== undefined) return;
    const covers = (event.offset ?? 0) <= run.offset && Number(event.detail?.to ?? -1) > run.offset;
    if (!covers || event.detail?.client !== `holdfast-reader-${run.id}`) return;
    // The event from the broker that served this read may arrive after the consumer's result.
    if (event.tNs > this.damagedNs) this.isDamaged = false;
    board.setLight(5, this.isDamaged ? "red" : "lit", event, `from broker ${event.broker}`);
    const crcEvidence = board.rows[3].evidence.filter((each) => each.label === CRC_LABEL);
    story.progress.fillRow(
      3,
      "lit",
      event,
      "Message available",
      story.downBrokers.length > 0 ? DELIVERED_DESPITE_FAILURE : "Delivered",
      [
        { label: "Served by", value: `broker ${event.broker}` },
        { label: "Record", value: `${story.topic}-${story.partition}@${run.offset}` },
        ...(event.hw === undefined ? [] : [{ label: "High watermark", value: String(event.hw) }]),
        ...(event.detail?.via === "protocol" ? [{ label: "Known by", value: "the broker's response" }] : []),
        ...crcEvidence,
      ],
    );
    if (this.isDamaged) this.showDamage(event);
    story.progress.updateTracker(3);
    if (this.commit !== null) this.onCommitted(this.commit);
  }

  onRead(event: ConsoleEvent): void {
    const { story } = this;
    const { run, board } = story;
    if (run === null || event.detail?.run !== run.id) return;
    if (event.detail.failed === true) {
      const evidence = [{ label: "Response", value: event.cause ?? "" }];
      board.setLight(5, "red", event, "nothing was returned");
      story.progress.fillRow(3, "red", event, "Unavailable", "The consumer got nothing", evidence);
      story.progress.updateTracker(3);
      return;
    }
    const { crc, equal } = event.detail;
    board.addEvidence(
      3,
      CRC_LABEL,
      `${formatCrc(Number(crc))}, ${equal === true ? "equal to what was sent" : "NOT what was sent"}`,
    );
    if (equal !== false) return;
    this.isDamaged = true;
    this.damagedNs = event.tNs;
    if (board.rows[3].light === "dark") return;
    this.showDamage(event);
    story.progress.updateTracker(3);
  }

  onCommitted(event: ConsoleEvent): void {
    const { run, board } = this.story;
    if (run === null || run.offset === null || (event.offset ?? -1) <= run.offset) return;
    if (event.detail?.group !== "breakdown-reader") return;
    this.commit = event;
    if (board.rows[3].light === "dark") return;
    if (this.isDamaged) board.setLight(6, "red", event, "the bytes differ");
    else board.setLight(6, "lit", event, "the consumer confirmed it");
  }

  private showDamage(event: ConsoleEvent): void {
    const { rows, stations } = this.story.board;
    Object.assign(rows[3], { light: "red", message: "Damaged", result: "Delivered, but not what was sent" });
    for (const index of [5, 6])
      if (stations[index].light !== "dark") this.story.board.setLight(index, "red", event, "the bytes differ");
  }
}
